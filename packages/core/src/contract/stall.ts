/** The disk operation that is stalled: a WAL write, or the flush that committed entries wait for. */
export type StallCause = "log" | "database";

/** Whether this member can persist and apply, as of the last tick. */
export type Stall = Readonly<{
  /** Undefined while the member is not stalled. */
  cause: StallCause | undefined;
  isStalled: boolean;
  /** How long the present wait has lasted, also when it is too short to be a stall. */
  waitMs: number;
  /** The longest recent wait. */
  longestWaitMs: number;
}>;
