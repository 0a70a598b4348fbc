import type { Revision } from "@quorate/common";
import type { HistoryBatch, HistoryLimits, HistoryReader, RevisionReader } from "../mvcc.js";
import { type HistorySource, readHistory, type StoredChange } from "./history.js";
import { PinnedChange, PinnedRevision, type RevisionHost } from "./pinned-revision.js";
import { checkReadable } from "./range.js";

/**
 * The history without the effect of compactions that come after it was opened. Its pin keeps them from removing rows.
 */
export class PinnedHistory implements HistoryReader {
  readonly compactedRevision: Revision | undefined;
  readonly #host: RevisionHost;
  readonly #current: () => Revision;
  #unpin: (() => void) | undefined;

  /** @param current returns the store's current revision. */
  constructor(host: RevisionHost, current: () => Revision) {
    this.#host = host;
    this.#current = current;
    this.compactedRevision = host.source.compactedRevision;
    this.#unpin = host.pin(this.compactedRevision ?? (0 as Revision));
  }

  get revision(): Revision {
    return this.#current();
  }

  get isOpen(): boolean {
    try {
      this.#host.check();
      return this.#unpin !== undefined;
    } catch {
      return false;
    }
  }

  history(from: Revision, limits: HistoryLimits): HistoryBatch {
    const { changes, next } = readHistory({ ...this.#host, bounds: this.#bounds() }, from, limits);
    const pinned = (change: StoredChange) => new PinnedChange(change, () => this.#previousOf(change));
    return { changes: (changes as readonly StoredChange[]).map(pinned), next };
  }

  openRevision(revision: Revision): RevisionReader {
    checkReadable(revision, this.#bounds());
    return new PinnedRevision(this.#host, revision, this.#hasPrevious(revision));
  }

  close(): void {
    this.#unpin?.();
    this.#unpin = undefined;
  }

  #bounds(): HistorySource["bounds"] {
    this.#host.check();
    const { compactedRevision } = this.#unpin === undefined ? this.#host.source : this;
    return { current: this.revision, compacted: compactedRevision };
  }

  #hasPrevious(revision: Revision): boolean {
    return revision > (this.#bounds().compacted ?? 1);
  }

  #previousOf({ key, keyLatin1, revision }: StoredChange): Uint8Array | undefined {
    if (!this.#hasPrevious(revision)) return undefined;
    return this.#host.view.recordAt(key, keyLatin1, (revision - 1) as Revision);
  }
}
