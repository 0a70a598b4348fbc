import type { SnapshotSource } from "@quorate/common";
import type { SnapshotSink } from "@quorate/common/internal";

/** The network path of one snapshot transfer. */
export interface SnapshotRoute {
  isOpen(): boolean;
  /** Randomly decides whether the stream breaks at this chunk, although the path is open. */
  breaks(): boolean;
  /** Runs a function after the network delay of a chunk of this size. */
  afterTransit(run: () => void, bytes?: number): void;
  /** Runs a function in the sending process. */
  atSender(run: () => void): void;
  /** The process that listens at the other end now, or undefined when there is none. */
  receiver(): SnapshotRecipient | undefined;
  /** Counts a completed transfer. */
  delivered(): void;
}

/** One run of the receiving process. Chunks that were sent to it never reach the process after a restart. */
export interface SnapshotRecipient {
  isGone(): boolean;
  /** Runs a function in the receiving process. */
  run(run: () => void): void;
  /** Offers the snapshot to the receiver. @returns undefined if it declines. */
  begin(header: Uint8Array, sizeBytes: number): SnapshotSink | undefined;
}

type Attempt = Readonly<{ recipient: SnapshotRecipient; sink: SnapshotSink; chunks: AsyncIterator<Uint8Array> }>;

const attemptsMax = 3;

/** Transfers one snapshot chunk by chunk. If the stream breaks, a new attempt resumes at the sink's `receivedBytes`. */
export class SimulatedSnapshotTransfer {
  readonly #snapshot: SnapshotSource;
  readonly #route: SnapshotRoute;
  readonly #done: (isDelivered: boolean) => void;
  #attempts = 0;

  constructor(snapshot: SnapshotSource, route: SnapshotRoute, done: (isDelivered: boolean) => void) {
    this.#snapshot = snapshot;
    this.#route = route;
    this.#done = done;
  }

  start(): void {
    this.#route.afterTransit(() => this.#attempt());
  }

  #attempt(): void {
    this.#attempts += 1;
    const recipient = this.#route.receiver();
    if (recipient === undefined || !this.#route.isOpen()) return this.#retryOrFail();
    const { header, sizeBytes } = this.#snapshot;
    recipient.run(() => {
      const sink = recipient.begin(header, sizeBytes);
      if (sink === undefined) return this.#end(false);
      const chunks = this.#snapshot.chunks(sink.receivedBytes)[Symbol.asyncIterator]();
      this.#next({ recipient, sink, chunks });
    });
  }

  #next(attempt: Attempt): void {
    this.#route.atSender(() => {
      attempt.chunks.next().then(
        (result) => {
          const chunk = result.done === true ? undefined : result.value;
          this.#route.afterTransit(() => this.#arrive(attempt, chunk), chunk?.length);
        },
        () => this.#abort(attempt),
      );
    });
  }

  #arrive(attempt: Attempt, chunk: Uint8Array | undefined): void {
    const { recipient, sink } = attempt;
    if (recipient.isGone() || !this.#route.isOpen() || this.#route.breaks()) return this.#abort(attempt);
    recipient.run(() => {
      const work = chunk === undefined ? sink.finish() : sink.write(new Uint8Array(chunk));
      work.then(
        () => {
          if (chunk !== undefined) return this.#next(attempt);
          this.#route.delivered();
          this.#route.afterTransit(() => this.#end(this.#route.isOpen()));
        },
        () => this.#abort(attempt),
      );
    });
  }

  #abort({ recipient, sink, chunks }: Attempt): void {
    void chunks.return?.();
    recipient.run(() => sink.abort());
    this.#retryOrFail();
  }

  #retryOrFail(): void {
    if (this.#attempts >= attemptsMax) return this.#end(false);
    this.#route.afterTransit(() => this.#attempt());
  }

  #end(isDelivered: boolean): void {
    this.#route.afterTransit(() => {
      this.#route.atSender(() => {
        this.#snapshot.close();
        this.#done(isDelivered);
      });
    });
  }
}
