/** Whether a write is retried after a failure. */
export type WriteRetry =
  /** Retries only a write that was certainly not sent, or was rejected without effect. The default. */
  | "unsent"
  /** Also retries a write that may have been executed. Use it for idempotent writes. */
  | "always"
  /** Nothing is repeated. */
  | "never";

/** What every call takes. */
export type CallOptions = {
  /** Ends the call as soon as it is aborted; the error is "client/aborted" with the signal's reason as its cause. */
  readonly signal?: AbortSignal | undefined;
  /** For the whole call, repetitions included. `Infinity` waits for ever. Default: the client's. */
  readonly timeoutMs?: number | undefined;
  /** Sends the call only to this endpoint, which must be one of the client's. */
  readonly endpoint?: string | undefined;
  /** Fails at once with "etcd/no-leader" if the member has no leader. */
  readonly hasLeader?: boolean | undefined;
  /** Default: the client's. */
  readonly retryWrites?: WriteRetry | undefined;
  /** More metadata for this call. Names in lower case. */
  readonly metadata?: Readonly<Record<string, string>> | undefined;
};

/** The options of calls that the library makes itself. */
export type InternalCallOptions = CallOptions & {
  /** Called for each failed attempt that may have been executed, or may still be. It may change the request for the next attempt. */
  readonly onUncertain?: (() => void) | undefined;
};

/** The options of a stream. They are those of a call, but a stream has no timeout unless one is given. */
export type StreamOptions = Omit<CallOptions, "retryWrites">;

/** Picks the options of every call from those of a method that has more. */
export function callOptionsOf({
  signal,
  timeoutMs,
  endpoint,
  hasLeader,
  retryWrites,
  metadata,
}: CallOptions): CallOptions {
  return { signal, timeoutMs, endpoint, hasLeader, retryWrites, metadata };
}
