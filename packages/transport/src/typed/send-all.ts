import { AsyncResource } from "node:async_hooks";
import { Readable } from "node:stream";
import { setImmediate as nextIteration } from "node:timers/promises";
import { invalidArgument } from "@quorate/common/internal";

/** The messages of a stream, such as an array or an async generator. */
export type Messages<T> = (AsyncIterable<T> | Iterable<T>) & object;

/** A source that never waits would otherwise keep timers and other calls from running. */
const messagesPerIteration = 256;

/**
 * Sends messages at the receiver's pace. When the signal aborts, the source is closed even if it is waiting for its next message.
 * @param send returns false to wait until it calls `resume`.
 */
export async function sendAll<T>(
  messages: Messages<T>,
  signal: AbortSignal,
  send: (message: T, resume: () => void) => boolean,
): Promise<void> {
  const iterator = iteratorOf(messages);
  let resume: (() => void) | undefined;
  let closing: Promise<unknown> | undefined;
  // A generator's `finally` must run in its own call's async context, such as its user and span, whoever aborts it.
  const scope = new AsyncResource("GrpcMessages");
  const close = (): void => {
    closing ??= scope.runInAsyncScope(async () => iterator.return?.());
    // `closing` is awaited only after the pending `next` has settled, and must not be an unhandled rejection until
    // then.
    closing.catch(() => {});
    resume?.();
  };
  // This is a separate function, so that the message is not kept alive during the wait that follows.
  const sendNext = async (onWritable: () => void): Promise<boolean> => {
    const { done, value } = await iterator.next();
    if (done === true || signal.aborted) return false;
    if (send(value, onWritable)) onWritable();
    return true;
  };
  signal.addEventListener("abort", close);
  try {
    for (let count = 1; !signal.aborted; count++) {
      const writable = Promise.withResolvers<void>();
      resume = writable.resolve;
      if (!(await sendNext(writable.resolve))) return;
      await writable.promise;
      if (count % messagesPerIteration === 0) await nextIteration();
    }
  } finally {
    signal.removeEventListener("abort", close);
    close();
    await closing;
  }
}

function iteratorOf<T>(messages: Messages<T>): AsyncIterator<T> | Iterator<T> {
  if (messages instanceof ReadableStream) return streamIterator(Readable.fromWeb(messages, { objectMode: true }));
  if (isNodeStream(messages)) return streamIterator(messages);
  if (typeof messages === "object" && messages !== null) {
    if (Symbol.asyncIterator in messages) return messages[Symbol.asyncIterator]();
    if (Symbol.iterator in messages) return messages[Symbol.iterator]();
  }
  return invalidArgument("a stream of messages", "an iterable or an async iterable", messages);
}

/** Also recognizes the streams of packages such as `readable-stream`. */
function isNodeStream(value: object): value is Readable {
  return ["on", "destroy", "pipe", Symbol.asyncIterator].every((name) => typeof Object(value)[name] === "function");
}

/** A stream's own iterator queues `return` behind a pending `next`, so an idle stream would stay open. */
function streamIterator<T>(stream: Readable): AsyncIterator<T> {
  // The iterator listens only from its first `next`, which a call that has already ended never reaches.
  stream.on("error", () => {});
  const iterator = stream[Symbol.asyncIterator]();
  const done = { done: true, value: undefined } as const;
  let isReturned = false;
  return {
    next: () => iterator.next().catch((error) => (isReturned ? done : Promise.reject(error))),
    async return() {
      isReturned = true;
      stream.destroy();
      return done;
    },
  };
}
