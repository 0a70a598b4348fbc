import { etcdCopy } from "@quorate/datadir";
import type { Mvcc, StoreCopy } from "@quorate/mvcc";

/** What a client gets as a snapshot: the file that etcd's tools read, or a copy of our own database. */
export type SnapshotFormat = "etcd" | "sqlite";

/** A streamed copy holds a thread and about 30 MB for as long as its client takes. */
const limitBytesPerStream = 256 * 1024 * 1024;
const streamsMax = 4;
const waitingMax = 64;

type Parts = Readonly<{ state: { readonly mvcc: Pick<Mvcc, "backup" | "copy" | "stream"> } }>;

/**
 * Bounds the memory of the copies for clients' snapshots. A few are streamed. The others are written
 * to files, one at a time, so that no thread waits for their clients.
 */
export class SnapshotCopies {
  readonly #parts: Parts;
  #freeStreams: number;
  /** The first one is writing its file. */
  readonly #queue: (() => void)[] = [];

  constructor(parts: Parts, options: Readonly<{ memory?: { limitBytes?: number } | undefined }>) {
    this.#parts = parts;
    const affordable = Math.floor((options.memory?.limitBytes ?? Number.POSITIVE_INFINITY) / limitBytesPerStream);
    this.#freeStreams = Math.min(Math.max(affordable, 1), streamsMax);
  }

  /** True when a further request has to be refused. */
  get isFull(): boolean {
    return this.#queue.length > waitingMax;
  }

  /** @throws the signal's reason, and what the store throws. */
  async open(format: SnapshotFormat, signal: AbortSignal): Promise<StoreCopy> {
    if (format === "etcd" && this.#freeStreams > 0) return this.#stream(signal);
    const { promise, resolve: begin } = Promise.withResolvers<void>();
    if (this.#queue.push(begin) === 1) begin();
    signal.addEventListener("abort", () => begin(), { once: true });
    try {
      await promise;
      signal.throwIfAborted();
      const { mvcc } = this.#parts.state;
      return await (format === "etcd" ? mvcc.copy(etcdCopy, signal) : mvcc.backup(signal, { mayWait: true }));
    } finally {
      this.#queue.splice(this.#queue.indexOf(begin), 1);
      this.#queue[0]?.();
    }
  }

  async #stream(signal: AbortSignal): Promise<StoreCopy> {
    this.#freeStreams--;
    try {
      const copy = await this.#parts.state.mvcc.stream(etcdCopy, signal);
      let isClosed = false;
      return {
        sizeBytes: copy.sizeBytes,
        chunks: (bytes, fromByte) => copy.chunks(bytes, fromByte),
        close: () => {
          if (!isClosed) this.#freeStreams++;
          isClosed = true;
          copy.close();
        },
      };
    } catch (error) {
      this.#freeStreams++;
      throw error;
    }
  }
}
