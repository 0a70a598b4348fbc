// Text keys and values with history and watches.
import type { LogIndex, Revision, Term } from "@quorate/common";
import {
  type DecodedEvent,
  decodeEvents,
  type Mvcc,
  openMvcc,
  prefixRange,
  readKey,
  readRange,
  WatchHub,
  type WriteTransaction,
} from "@quorate/mvcc";

export const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

export type Listener = Readonly<{
  event(event: DecodedEvent): void;
  /** The watch has ended, because it needs revisions before `oldest`. */
  compacted(oldest: Revision): void;
}>;

export class VersionedStore {
  readonly #store: Mvcc;
  readonly #hub: WatchHub<undefined>;

  constructor(path: string) {
    this.#store = openMvcc({ path });
    this.#hub = new WatchHub(this.#store);
  }

  get(key: string, revision?: Revision): string | undefined {
    const entry = readKey(this.#store, Buffer.from(key), revision);
    return entry && text(entry.value);
  }

  list(prefix: string): string[] {
    const { entries } = readRange(this.#store, { range: prefixRange(prefix) });
    return entries.map(({ key, value }) => `${text(key)}=${text(value)}`);
  }

  put(key: string, value: string): Promise<Revision> {
    return this.#write((txn) => txn.put({ key: Buffer.from(key), value: Buffer.from(value), lease: undefined }));
  }

  delete(key: string): Promise<Revision> {
    return this.#write((txn) => txn.deleteRange({ kind: "key", key: Buffer.from(key) }, { wantPrevious: false }));
  }

  compact(revision: Revision): Promise<Revision> {
    return this.#write((txn) => txn.compact(revision));
  }

  /** @returns a function that ends the watch. */
  watch(prefix: string, startRevision: Revision | undefined, listener: Listener): () => void {
    const watcher = this.#hub.add({
      handle: undefined,
      range: prefixRange(prefix),
      startRevision,
      filters: { noPut: false, noDelete: false },
      previous: true,
      sink: {
        isFull: false,
        deliver: (_, batch) => {
          for (const event of decodeEvents(batch)) listener.event(event);
          return true;
        },
        compacted: (_, oldest) => listener.compacted(oldest),
      },
    });
    this.#catchUp();
    return () => this.#hub.remove(watcher);
  }

  close(): Promise<void> {
    return this.#store.close();
  }

  /** Reads the history for watchers that are behind, one slice per event loop iteration. */
  #catchUp(): void {
    if (this.#hub.advance() === "more") setImmediate(() => this.#catchUp());
  }

  async #write(change: (txn: WriteTransaction) => void): Promise<Revision> {
    // A transaction stands for a log entry. There is no log here, so the index only counts.
    const txn = this.#store.begin({ index: (this.#store.applied.index + 1) as LogIndex, term: 1 as Term });
    try {
      change(txn);
    } catch (error) {
      txn.abort();
      throw error;
    }
    const committed = txn.commit();
    this.#hub.publish(committed);
    // Without a log, only a checkpoint makes the change durable. Readers and watchers see it earlier.
    await this.#store.checkpoint();
    return committed.revision;
  }
}
