/**
 * The signals that destroy the sockets of one channel. Node keeps a closed socket reachable from the signal that
 * `net.connect` was given, so each socket gets its own signal, which lives only as long as the socket does.
 */
export class SocketSignals {
  readonly #signals = new Set<WeakRef<AbortSignal>>();
  readonly #controllers = new WeakMap<AbortSignal, AbortController>();
  readonly #collected = new FinalizationRegistry<WeakRef<AbortSignal>>((reference) => this.#signals.delete(reference));
  #isAborted = false;

  get isAborted(): boolean {
    return this.#isAborted;
  }

  create(): AbortSignal {
    if (this.#isAborted) return AbortSignal.abort();
    const controller = new AbortController();
    this.#controllers.set(controller.signal, controller);
    const reference = new WeakRef(controller.signal);
    this.#signals.add(reference);
    this.#collected.register(controller.signal, reference);
    return controller.signal;
  }

  abort(): void {
    this.#isAborted = true;
    for (const reference of this.#signals) {
      const signal = reference.deref();
      if (signal !== undefined) this.#controllers.get(signal)?.abort();
    }
  }
}
