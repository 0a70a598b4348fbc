import { ClientError, type Clock } from "@quorate/client";

/** Opens a server-streaming call to a member. */
export type OpenStream<T> = (options: { readonly signal: AbortSignal; readonly timeoutMs: number }) => AsyncIterable<T>;

/** The timeouts of a server-streaming call. */
export type StreamPatience = {
  /** The timeout of the whole stream. If undefined, the stream has no limit after its first message. */
  readonly timeoutMs: number | undefined;
  /** The timeout for the first message, which applies if `timeoutMs` is undefined. */
  readonly patienceMs: number;
  /** Set if the member may need long to prepare the response. `patienceMs` then limits only the attempts to connect. */
  readonly mayBeSilent: boolean;
  readonly signal: AbortSignal | undefined;
};

/** The delay before the stream is opened again after a member was unreachable. */
const retryAfterMs = 200;

/**
 * Yields the messages of a stream. It retries while the member is unreachable, but not after the first message.
 * @throws ClientError, with the code "client/deadline" after a timeout.
 */
export async function* patientStream<T>(
  open: OpenStream<T>,
  patience: StreamPatience,
  clock: Clock,
): AsyncGenerator<T, void> {
  const { timeoutMs, patienceMs } = patience;
  const startMs = clock.nowMs();
  let unreached: ClientError | undefined;
  for (;;) {
    const passedMs = clock.nowMs() - startMs;
    let isBegun = false;
    try {
      for await (const message of openOnce(open, { ...patience, passedMs }, clock)) {
        isBegun = true;
        yield message;
      }
      return;
    } catch (error) {
      if (isBegun || !(error instanceof ClientError)) throw error;
      if (error.code === "client/unreachable") unreached = error;
      else throw error.code === "client/deadline" && unreached !== undefined ? late(unreached) : error;
      if (clock.nowMs() - startMs + retryAfterMs >= (timeoutMs ?? patienceMs)) throw late(error);
    }
    await new Promise<void>((resolve) => clock.after(retryAfterMs, resolve));
  }
}

/** Makes one attempt, and aborts it if the first message does not arrive in time. */
async function* openOnce<T>(
  open: OpenStream<T>,
  { timeoutMs, patienceMs, mayBeSilent, signal, passedMs }: StreamPatience & { readonly passedMs: number },
  clock: Clock,
): AsyncGenerator<T, void> {
  const silence = new AbortController();
  const isBounded = timeoutMs === undefined && !mayBeSilent;
  const timer = isBounded ? clock.after(patienceMs - passedMs, () => silence.abort()) : undefined;
  const either = signal === undefined ? silence.signal : AbortSignal.any([silence.signal, signal]);
  try {
    const leftMs = timeoutMs === undefined ? Number.POSITIVE_INFINITY : timeoutMs - passedMs;
    for await (const message of open({ signal: either, timeoutMs: leftMs })) {
      timer?.cancel();
      yield message;
    }
  } catch (error) {
    throw silence.signal.aborted ? late() : error;
  } finally {
    timer?.cancel();
  }
}

function late(cause?: ClientError): ClientError {
  return new ClientError({ code: "client/deadline", message: "the answer did not begin in time", cause });
}
