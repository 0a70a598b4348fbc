/** A lease that has expired or was revoked, with the keys that were attached to it. */
export type EndedLease = Readonly<{ id: bigint; reason: "expired" | "revoked"; keys: readonly string[] }>;

/** Options of `createLeases`. */
export type LeasesOptions = Readonly<{
  /** Called once for each lease that ends; delete its keys here. An exception or a rejection is logged. */
  onEnd?: ((lease: EndedLease) => unknown) | undefined;
  /** The result of an earlier `save`. Each of its leases starts again with its full TTL. */
  saved?: string | undefined;
}>;

/** One lease. Once it has ended, `renew` and `attach` throw the LeaseError "lease/not-found". */
export interface LeaseHandle {
  /** A random positive 63-bit integer. */
  readonly id: bigint;
  readonly ttlSeconds: number;
  /** Aborts when the lease ends or the table is closed. */
  readonly signal: AbortSignal;
  /** The time until the lease expires, or 0 if it has ended. */
  remainingMs(): number;
  /** Gives the lease its full TTL again, counted from now. */
  renew(): void;
  /** A key belongs to one lease at most, so this takes it from any other. */
  attach(key: string): void;
  detach(key: string): void;
  /** The attached keys, in the order of their UTF-8 bytes. */
  keys(): string[];
  /** Ends the lease now. Does nothing if it has ended. */
  revoke(): void;
}

/** The leases of one process. They expire by themselves, and keep the process alive until then. */
export interface Leases extends Disposable {
  /** @param options `ttlSeconds` is at least 0.001, and may have a fraction. */
  grant(options: Readonly<{ ttlSeconds: number }>): LeaseHandle;
  /** The lease with this ID, or undefined if it has ended. */
  get(id: bigint): LeaseHandle | undefined;
  /** The lease to which a key is attached. */
  leaseOf(key: string): LeaseHandle | undefined;
  /** All leases, the next to expire first. */
  list(): LeaseHandle[];
  /** IDs, TTLs and keys as JSON text, for the option `saved`. It also works after `close`. */
  save(): string;
  /** Stops the timer and aborts all signals, without calling `onEnd`. Later grants and lookups throw "lease/closed". */
  close(): void;
}
