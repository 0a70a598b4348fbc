/**
 * Calls `interrupt` when the consumer ends the generator, to end the wait that it is in. A generator
 * queues `return` and `throw` behind a pending `next`, which may never settle by itself.
 */
export function interruptible<T>(
  generator: AsyncGenerator<T, void, undefined>,
  interrupt: () => void,
): AsyncGenerator<T, void, undefined> {
  const finish = generator.return.bind(generator);
  const fail = generator.throw.bind(generator);
  generator.return = (value) => {
    interrupt();
    return finish(value);
  };
  generator.throw = (error) => {
    interrupt();
    return fail(error);
  };
  return generator;
}

/** A native signal that follows a caller's until `stop`. `AbortSignal.any` does not follow a polyfill. */
export function follow(given: AbortSignal | undefined): { readonly signal: AbortSignal; stop(): void } {
  const controller = new AbortController();
  const abort = () => controller.abort(given?.reason);
  if (given?.aborted === true) abort();
  else given?.addEventListener("abort", abort, { once: true });
  return { signal: controller.signal, stop: () => given?.removeEventListener("abort", abort) };
}
