import { etcdCopy } from "@quorate/datadir";
import type { Mvcc, StoreCopy } from "@quorate/mvcc";
import type { PeerCopies } from "@quorate/mvcc/internal";

/** What a client gets as a snapshot: the file that etcd's tools read, or a copy of our own database. */
export type SnapshotFormat = "etcd" | "sqlite";

/**
 * One streamed copy is allowed per this much of the memory limit. Each holds a thread and about 30 MB until its client
 * has read it.
 */
const limitBytesPerStream = 256 * 1024 * 1024;
const streamsMax = 4;
/** The most requests that wait for their turn to be written to a file. */
const waitingMax = 64;

type Dependencies = Readonly<{ state: { readonly mvcc: Pick<Mvcc, "stream" | "copy"> & Pick<PeerCopies, "backup"> } }>;

/**
 * Bounds the memory of the copies for clients' snapshots. A few are streamed. The others are written
 * to files, one at a time, so that no thread waits for their clients.
 */
export class SnapshotCopies {
  readonly #dependencies: Dependencies;
  #freeStreams: number;
  #pendingFiles = 0;

  constructor(dependencies: Dependencies, options: Readonly<{ memory?: { limitBytes?: number } | undefined }>) {
    this.#dependencies = dependencies;
    const affordable = Math.floor((options.memory?.limitBytes ?? Number.POSITIVE_INFINITY) / limitBytesPerStream);
    this.#freeStreams = Math.min(Math.max(affordable, 1), streamsMax);
  }

  /** True when a further request has to be refused. */
  get isFull(): boolean {
    return this.#pendingFiles > waitingMax;
  }

  /**
   * Opens a copy of the database. `client` describes the caller for reports on slow clients. @throws the signal's
   * reason, and what the store throws.
   */
  async open(format: SnapshotFormat, signal: AbortSignal, client?: string): Promise<StoreCopy> {
    if (format === "etcd" && this.#freeStreams > 0) return this.#stream(signal, client);
    const { mvcc } = this.#dependencies.state;
    this.#pendingFiles++;
    const copy =
      format === "etcd" ? mvcc.copy(etcdCopy, signal, client) : mvcc.backup(signal, { purpose: "client", client });
    return copy.finally(() => this.#pendingFiles--);
  }

  async #stream(signal: AbortSignal, client: string | undefined): Promise<StoreCopy> {
    this.#freeStreams--;
    try {
      const copy = await this.#dependencies.state.mvcc.stream(etcdCopy, signal, client);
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
