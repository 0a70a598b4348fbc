/** An object that buffers output. */
type Flushable = { flush(): void };

/** Flushes buffered output once at the end of the event loop iteration, or earlier if `flush` is called. */
export class FlushScheduler {
  private pending: Flushable[] = [];
  private immediate: NodeJS.Immediate | undefined;

  add(flushable: Flushable): void {
    if (this.pending.length === 0) this.immediate = setImmediate(this.flush);
    this.pending.push(flushable);
  }

  readonly flush = (): void => {
    const { pending } = this;
    if (pending.length === 0) return;
    clearImmediate(this.immediate); // Avoids a needless event loop iteration.
    this.pending = [];
    for (const flushable of pending) flushable.flush();
  };
}
