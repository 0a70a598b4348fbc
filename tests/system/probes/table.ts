// What each probe says in each state of a member. `main.ts` checks both columns, and docs/reference/probes-and-alerts.md shows them.

export const probes = ["/livez", "gRPC", "/readyz", "gRPC readiness", "/health", "READY=1"] as const;
export type Probe = (typeof probes)[number];

/** The probes that pass. `READY=1` passes if it was the last notification to systemd. */
type Passing = readonly Probe[];
/** etcd does not know the service name `readiness`, and lacks some states. */
export type Row = Readonly<{ quorate: Passing; etcd: Passing | undefined }>;

const live: Passing = ["/livez", "gRPC"];
const except = (...failing: Probe[]): Passing => probes.filter((probe) => !failing.includes(probe));
const same = (passing: Passing): Row => ({ quorate: passing, etcd: passing.filter((one) => one !== "gRPC readiness") });

export const table = {
  "serving, also on slow links": same(probes),
  "opening its data": same([]),
  "new, without a quorum": same(["/livez"]),
  "restarted without a quorum": { quorate: live, etcd: ["/livez"] },
  "catching up": { quorate: live, etcd: ["/livez"] },
  "quorum lost": same([...live, "READY=1"]),
  learner: { quorate: except("/readyz", "gRPC readiness"), etcd: ["/livez", "/health", "READY=1"] },
  "stalled disk": same([...live, "READY=1"]),
  "full disk (etcd exits)": { quorate: [...live, "READY=1"], etcd: ["READY=1"] },
  "`NOSPACE` alarm": same(except("/health")),
  "`CORRUPT` alarm": same([...live, "READY=1"]),
  "corrupt, not applying": { quorate: [...live, "READY=1"], etcd: undefined },
  repairing: { quorate: live, etcd: undefined },
  stopping: { quorate: ["/livez"], etcd: except("gRPC", "gRPC readiness") },
} as const satisfies Record<string, Row>;
export type State = keyof typeof table;
