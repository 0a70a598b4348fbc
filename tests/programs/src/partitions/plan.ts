/** "member": the leader loses both peers. "link": a follower loses the leader. Clients reach all members throughout. */
export const faults = ["member", "link"] as const;
export type Fault = (typeof faults)[number];

export const programs = ["kubernetes", "patroni", "sessions"] as const;

/** What main.ts passes into the namespaces. */
export type Plan = Readonly<{
  peer: string;
  seconds: number;
  faults: readonly Fault[];
  programs: readonly (typeof programs)[number][];
  /** Of the session clients, by name. */
  commands: Readonly<Record<string, readonly string[]>>;
}>;

export type Outcome = Readonly<{
  claim: string;
  /** Undefined if the claim holds. */
  violation: string | undefined;
  /** Quorate may violate the claim if etcd violates one of these. */
  excusedBy?: readonly string[];
}>;

/** A running program. It is called as the fault begins, and `healed` resolves when the fault ends. */
export type Observer = (healed: Promise<void>) => Promise<Outcome[]>;
