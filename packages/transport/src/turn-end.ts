/** An object that buffers output. */
type Gatherer = { flush(): void };

/** Flushes buffered output once at the end of the event loop iteration, or earlier if `flush` is called. */
export class TurnEnd {
  private gatherers: Gatherer[] = [];
  private planned: NodeJS.Immediate | undefined;

  add(gatherer: Gatherer): void {
    if (this.gatherers.length === 0) this.planned = setImmediate(this.flush);
    this.gatherers.push(gatherer);
  }

  readonly flush = (): void => {
    const { gatherers } = this;
    if (gatherers.length === 0) return;
    clearImmediate(this.planned); // Avoids a needless event loop iteration.
    this.gatherers = [];
    for (const gatherer of gatherers) gatherer.flush();
  };
}
