import type { Clock } from "@quorate/common";
import { withCode } from "@quorate/common/internal";

/** A pending read of the next chunk. `abort` fails the read, unless the chunk has already arrived. */
export type BodyWait = Readonly<{ sinceMs: number; abort(): void }>;

/**
 * Yields the chunks of a body.
 * @param waiting is called before each read, and may abort it.
 * @throws if no chunk arrives for `stallMs`.
 */
export async function* withStallTimeout(
  body: AsyncIterable<Uint8Array> | undefined,
  stallMs: number,
  clock: Clock,
  waiting?: (wait: BodyWait) => void,
): AsyncGenerator<Uint8Array, void> {
  const chunks = body?.[Symbol.asyncIterator]();
  if (chunks === undefined) return;
  for (;;) {
    const { promise, resolve, reject } = deferred<IteratorResult<Uint8Array>>();
    const timer = clock.after(stallMs, () =>
      reject(withCode("transport/timeout", new Error(`no data within ${stallMs} ms`))),
    );
    waiting?.({
      sinceMs: clock.monotonicMs(),
      abort: () => reject(withCode("transport/timeout", new Error("the sender is silent, and another one waits"))),
    });
    chunks.next().then(resolve, reject);
    const next = await promise.finally(() => timer.cancel());
    if (next.done === true) return;
    yield next.value;
  }
}

/**
 * Reads a body into one buffer.
 * @param admit is called with each chunk's size, and may throw.
 * @throws RangeError above `bytesMax`.
 */
export async function readAll(
  body: AsyncIterable<Uint8Array>,
  bytesMax: number,
  admit?: (bytes: number) => void,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > bytesMax)
      throw withCode("transport/too-large", new RangeError(`the body exceeds the limit of ${bytesMax} bytes`));
    admit?.(chunk.length);
    chunks.push(chunk);
  }
  // The buffer is not from Buffer's pool, because log entries remain views of it and would keep a pooled slab alive.
  const joined = new Uint8Array(bytes);
  let at = 0;
  for (const chunk of chunks) {
    joined.set(chunk, at);
    at += chunk.length;
  }
  return joined;
}

function deferred<T>(): { promise: Promise<T>; resolve: (value: T) => void; reject: (error: unknown) => void } {
  let resolve: (value: T) => void = () => {};
  let reject: (error: unknown) => void = () => {};
  const promise = new Promise<T>((onValue, onError) => {
    resolve = onValue;
    reject = onError;
  });
  return { promise, resolve, reject };
}
