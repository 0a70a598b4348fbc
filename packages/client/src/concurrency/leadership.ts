import type { CallOptions } from "../call-options.js";
import type { Bytes } from "../codec.js";

/** The leadership of an election. Disposing of it resigns. */
export type Leadership = AsyncDisposable & {
  /**
   * Aborted when the lead is lost: with its lease, or because somebody has deleted its key. If it is never read, the loss goes to
   * the lease's `signal` and `onLost`, and is otherwise an unhandled rejection.
   */
  readonly signal: AbortSignal;
  /** The leader's key in the store. */
  readonly key: Uint8Array;
  /**
   * The create revision of that key, which is a fencing token: it increases from leader to leader. `client.transact`
   * compares it if the leadership is its `lock`.
   */
  readonly revision: bigint;
  /** @internal The prefix of all candidates' keys. */
  readonly queuePrefix: Uint8Array;
  /** Publishes a new value to observers. @throws ClientError "client/not-leader" */
  proclaim(value: Bytes, options?: CallOptions): Promise<void>;
  /** Lets the next one lead. @throws ClientError */
  resign(): Promise<void>;
};

/** The options of `Election.lead`. */
export type LeadOptions = Pick<CallOptions, "signal"> & {
  /** How long a leader that has died holds up its successor. Default 15. */
  readonly ttlSeconds?: number | undefined;
};
