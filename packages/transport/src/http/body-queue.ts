/** The producer of a `BodyQueue`. */
export interface BodySource {
  /** Called each time the reader asks for data while the queue is empty. */
  onDemand(): void;
  /** The reader has taken, or thrown away, a chunk of `bytes`. */
  onConsumed(bytes: number): void;
}

/**
 * Exposes a request body as a `ReadableStream`. Chunks are queued here instead of in the stream, so that the source
 * learns when the handler has really read them and can apply backpressure.
 */
export class BodyQueue {
  readonly stream: ReadableStream<Uint8Array>;
  private readonly source: BodySource;
  private readonly chunks: Uint8Array[] = [];
  private controller: ReadableStreamDefaultController<Uint8Array> | undefined;
  /** True while the reader waits for a chunk. */
  private isWanted = false;
  private isEnded = false;
  private isCancelled = false;

  constructor(source: BodySource) {
    this.source = source;
    this.stream = new ReadableStream<Uint8Array>(
      {
        start: (controller) => {
          this.controller = controller;
        },
        pull: () => this.pull(),
        cancel: () => this.cancel(),
      },
      { highWaterMark: 0 },
    );
  }

  /** Queues a chunk. The source must account for its memory until `onConsumed` is called. */
  push(chunk: Uint8Array): void {
    if (this.isEnded) return;
    if (this.isCancelled) return this.source.onConsumed(chunk.length);
    this.chunks.push(chunk);
    if (this.isWanted) this.deliver();
  }

  end(): void {
    if (this.isEnded) return;
    this.isEnded = true;
    if (this.chunks.length === 0 && !this.isCancelled) this.controller?.close();
  }

  fail(error: Error): void {
    if (this.isCancelled || (this.isEnded && this.chunks.length === 0)) return;
    this.isEnded = true;
    this.isCancelled = true;
    this.discard();
    this.controller?.error(error);
  }

  private pull(): void {
    this.isWanted = true;
    if (this.chunks.length > 0) this.deliver();
    else this.source.onDemand();
  }

  private deliver(): void {
    this.isWanted = false;
    const chunk = this.chunks.shift() as Uint8Array;
    this.controller?.enqueue(chunk);
    if (this.isEnded && this.chunks.length === 0) this.controller?.close();
    this.source.onConsumed(chunk.length);
  }

  private cancel(): void {
    this.isCancelled = true;
    this.discard();
  }

  private discard(): void {
    for (const chunk of this.chunks.splice(0)) this.source.onConsumed(chunk.length);
  }
}
