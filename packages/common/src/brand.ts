declare const brand: unique symbol;

/** A nominal type: a `Base` that cannot be confused with another `Base`. It has no cost at run time. */
export type Brand<Base, Name extends string> = Base & { readonly [brand]: Name };

/** A state of the store. A fresh store is at 1; each successful write transaction adds one. */
export type Revision = Brand<number, "Revision">;
/** A term of Raft: at most one leader each. Starts at 0. */
export type Term = Brand<number, "Term">;
/** The position of an entry in the replicated log. The first entry has index 1, and 0 precedes all entries. */
export type LogIndex = Brand<number, "LogIndex">;
/** A member of the cluster. All 64 bits count (unsigned); 0 is never a member. */
export type MemberId = Brand<bigint, "MemberId">;
/** A cluster. All 64 bits count (unsigned). */
export type ClusterId = Brand<bigint, "ClusterId">;
/** A lease. All 64 bits count (signed); 0 means "no lease" on the wire and is never a lease. */
export type LeaseId = Brand<bigint, "LeaseId">;
