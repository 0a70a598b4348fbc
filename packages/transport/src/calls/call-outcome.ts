/** The request of a unary call, with its message already encoded. */
export type CallRequest = Readonly<{
  /** `/package.Service/Method`. */
  path: string;
  /** Names in lower case; values in ASCII. */
  metadata: ReadonlyMap<string, string>;
  message: Uint8Array;
  /** Undefined means no deadline. */
  timeoutMs: number | undefined;
  signal: AbortSignal | undefined;
}>;

/** The parameters of a streaming call. */
export type StreamRequest = Pick<CallRequest, "path" | "metadata"> &
  Readonly<{
    /** Sent to the server as `grpc-timeout`. The channel does not enforce it: the caller must cancel the stream. */
    timeoutMs?: number | undefined;
  }>;

/** Describes a failed call. */
export type CallFailure = Readonly<{
  /** The gRPC status code from the server, or one that describes the transport failure. */
  status: number;
  message: string;
  /** False only if the server has certainly not processed the call, so that a retry is safe. */
  wasSent: boolean;
}>;

/** The result of a unary call. */
export type CallOutcome =
  Readonly<{ kind: "answer"; message: Uint8Array }> | Readonly<{ kind: "failed"; failure: CallFailure }>;
