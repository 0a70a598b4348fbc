import type { Revision } from "@quorate/common";
import type { WriteBuffer } from "../write-buffer/write-buffer.js";
import type { Change, RevisionReader } from "../mvcc.js";
import { backendChanges, type HistorySource, type StoredChange } from "./history.js";

/** Reads the changes of one revision by their row IDs, which remain valid across a flush. */
export class PinnedRevision implements RevisionReader {
  readonly hasPrevious: boolean;
  readonly close: () => void;
  readonly #store: RevisionHost;
  readonly #revision: Revision;
  readonly #firstRowId: number;

  constructor(store: RevisionHost, revision: Revision, hasPrevious: boolean) {
    this.#store = store;
    this.#revision = revision;
    this.hasPrevious = hasPrevious;
    this.close = store.pin((revision - 1) as Revision);
    this.#firstRowId = store.view.rowIdOf(revision);
  }

  *changes(first: number, last: number): Generator<Change & { rowId: number }> {
    const store = this.#store;
    store.check();
    const from = Math.max(first, this.#firstRowId);
    const changes =
      from <= store.view.backend.lastRowId
        ? backendChanges(store, from, last)
        : bufferedChanges(store.writeBuffer, from);
    for (const change of changes) {
      if (change.rowId > last || change.revision !== this.#revision) return;
      yield new PinnedChange(change, () => this.#previousOf(change));
    }
  }

  copy(): RevisionReader {
    return new PinnedRevision(this.#store, this.#revision, this.hasPrevious);
  }

  #previousOf({ key, keyLatin1, previousRowId }: StoredChange): Uint8Array | undefined {
    const { view } = this.#store;
    if (!this.hasPrevious) return undefined;
    // The row that a change supersedes is its previous value, unless the key has changed twice in the revision.
    if (previousRowId > 0 && previousRowId < this.#firstRowId) return view.recordOf({ rowId: previousRowId });
    return view.recordAt(key, keyLatin1, (this.#revision - 1) as Revision);
  }
}

/**
 * What the reader of a revision needs. `pin` keeps compactions beyond a revision from removing rows, until its result
 * is called. `check` throws when the store cannot be read any more.
 */
export type RevisionHost = Omit<HistorySource, "bounds"> &
  Readonly<{ pin(revision: Revision): () => void; check(): void }>;

/** A change whose previous value does not depend on compactions that come while it is pinned. */
export class PinnedChange implements Change {
  readonly kind: Change["kind"];
  readonly key: Uint8Array;
  readonly keyLatin1: string;
  readonly revision: Revision;
  readonly sub: number;
  readonly rowId: number;
  readonly #change: Change;
  readonly #previous: () => Uint8Array | undefined;

  constructor(change: StoredChange, previous: () => Uint8Array | undefined) {
    this.kind = change.kind;
    this.key = change.key;
    this.keyLatin1 = change.keyLatin1;
    this.revision = change.revision;
    this.sub = change.sub;
    this.rowId = change.rowId;
    this.#change = change;
    this.#previous = previous;
  }

  get record(): Uint8Array {
    return this.#change.record;
  }

  get previous(): Uint8Array | undefined {
    return this.#previous();
  }
}

function* bufferedChanges(writeBuffer: WriteBuffer, firstRowId: number): Generator<StoredChange> {
  for (let change = writeBuffer.change(firstRowId); change !== undefined; change = writeBuffer.change(change.rowId + 1))
    yield change;
}
