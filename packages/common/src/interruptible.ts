/**
 * An async generator queues `return` and `throw` behind a pending `next`, so they hang while it waits for input.
 * This makes both call `interrupt` first, which must end that wait.
 */
export function interruptible<T>(generator: AsyncGenerator<T>, interrupt: () => void): AsyncGenerator<T> {
  for (const name of ["return", "throw"] as const) {
    const original = generator[name].bind(generator);
    generator[name] = (value: unknown) => {
      interrupt();
      return original(value);
    };
  }
  return generator;
}
