import { ClientError, type Clock } from "@quorate/client";

/** Opens a server-streaming call to a member. */
export type OpenStream<T> = (options: { readonly signal: AbortSignal; readonly timeoutMs: number }) => AsyncIterable<T>;

/** The timeouts of a server-streaming call. */
export type StreamTimeouts = {
  /** The timeout of the whole stream. If undefined, the stream has no limit after its first message. */
  readonly timeoutMs: number | undefined;
  /** The timeout for the first message, which applies if `timeoutMs` is undefined. */
  readonly fallbackTimeoutMs: number;
  /** Set if the member may need long to prepare the response. `fallbackTimeoutMs` then limits only the attempts to connect. */
  readonly allowsSlowStart: boolean;
  readonly signal: AbortSignal | undefined;
};

/** The delay before the stream is opened again after a member was unreachable. */
const retryAfterMs = 200;

/**
 * Yields the messages of a stream. It retries while the member is unreachable, but not after the first message.
 * @throws ClientError, with the code "client/deadline" after a timeout.
 */
export async function* retryingStream<T>(
  open: OpenStream<T>,
  timeouts: StreamTimeouts,
  clock: Clock,
): AsyncGenerator<T, void> {
  const { timeoutMs, fallbackTimeoutMs } = timeouts;
  const startMs = clock.nowMs();
  let unreachableError: ClientError | undefined;
  for (;;) {
    const elapsedMs = clock.nowMs() - startMs;
    let hasReceived = false;
    try {
      for await (const message of openOnce(open, { ...timeouts, elapsedMs }, clock)) {
        hasReceived = true;
        yield message;
      }
      return;
    } catch (error) {
      if (hasReceived || !(error instanceof ClientError)) throw error;
      if (error.code === "client/unreachable") unreachableError = error;
      else
        throw error.code === "client/deadline" && unreachableError !== undefined
          ? deadlineError(unreachableError)
          : error;
      if (clock.nowMs() - startMs + retryAfterMs >= (timeoutMs ?? fallbackTimeoutMs)) throw deadlineError(error);
    }
    await new Promise<void>((resolve) => clock.after(retryAfterMs, resolve));
  }
}

/** Makes one attempt, and aborts it if the first message does not arrive in time. */
async function* openOnce<T>(
  open: OpenStream<T>,
  { timeoutMs, fallbackTimeoutMs, allowsSlowStart, signal, elapsedMs }: StreamTimeouts & { readonly elapsedMs: number },
  clock: Clock,
): AsyncGenerator<T, void> {
  const firstMessageTimeout = new AbortController();
  const isBounded = timeoutMs === undefined && !allowsSlowStart;
  const timer = isBounded ? clock.after(fallbackTimeoutMs - elapsedMs, () => firstMessageTimeout.abort()) : undefined;
  const combinedSignal =
    signal === undefined ? firstMessageTimeout.signal : AbortSignal.any([firstMessageTimeout.signal, signal]);
  try {
    const remainingMs = timeoutMs === undefined ? Number.POSITIVE_INFINITY : timeoutMs - elapsedMs;
    for await (const message of open({ signal: combinedSignal, timeoutMs: remainingMs })) {
      timer?.cancel();
      yield message;
    }
  } catch (error) {
    throw firstMessageTimeout.signal.aborted ? deadlineError() : error;
  } finally {
    timer?.cancel();
  }
}

function deadlineError(cause?: ClientError): ClientError {
  return new ClientError({ code: "client/deadline", message: "the answer did not begin in time", cause });
}
