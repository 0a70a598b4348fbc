import type { Revision } from "@quorate/common";
import type { Change, RevisionReader } from "../mvcc.js";
import { WatchEvent } from "./event-list.js";
import type { LargeBatch } from "./watch-types.js";
import { containsKey, WatcherIndex } from "./watcher-index.js";
import type { EventExtent, WatcherState } from "./watcher-state.js";

/** The cost of examining a change, in bytes of work. */
const changeBytes = 128;
/** Changes that one step looks at, at most. */
const stepChanges = 1024;

/**
 * A separate index entry for a watcher, so that `WatchHub` can remove the watcher itself at any time. `Handle` is the
 * caller's own value for identifying a watcher.
 */
type Entry<Handle> = Pick<WatcherState<Handle>, "watchedRange" | "groupPosition"> & {
  readonly watcher: WatcherState<Handle>;
  /** The position and size of the watcher's events so far. Undefined before its first one. */
  measured: EventExtent | undefined;
};

/**
 * The first of two passes over a revision that does not fit into memory. All events of a revision form one batch, whose
 * size the watcher's sink (its consumer) needs in advance. This pass reads the revision once for all watchers, and
 * measures the position and size of each one's events. `MeasuredBatch` is the second pass.
 */
export class RevisionMeasurement<Handle> {
  readonly revision: Revision;
  readonly reader: RevisionReader;
  readonly entries: readonly Entry<Handle>[];
  readonly #index = new WatcherIndex<Entry<Handle>>();
  #nextRowId = 0;

  constructor(revision: Revision, reader: RevisionReader, watchers: Iterable<WatcherState<Handle>>) {
    this.revision = revision;
    this.reader = reader;
    this.entries = Array.from(watchers, (watcher) => ({
      watcher,
      watchedRange: watcher.watchedRange,
      groupPosition: undefined,
      measured: undefined,
    }));
    for (const entry of this.entries) this.#index.add(entry);
  }

  /** Reads about `bytesMax` more. @returns true when the whole revision has been read. */
  advance(bytesMax: number): boolean {
    const { hasPrevious } = this.reader;
    let [bytes, changes] = [0, 0];
    const count = (encoded: number): void => {
      bytes += encoded;
    };
    for (const change of this.reader.changes(this.#nextRowId, Number.POSITIVE_INFINITY)) {
      const { rowId } = change;
      const event = new WatchEvent(change, count);
      this.#index.match(change.keyLatin1, (members) => {
        for (const entry of members) {
          if (isFiltered(entry.watcher, change)) continue;
          entry.measured ??= { hasPrevious, firstRowId: rowId, lastRowId: rowId, count: 0, byteLength: 0 };
          entry.measured.lastRowId = rowId;
          entry.measured.count += 1;
          entry.measured.byteLength += event.bytes(entry.watcher.previous).length;
        }
        bytes += members.length;
      });
      this.#nextRowId = rowId + 1;
      bytes += change.record.length + changeBytes;
      if (bytes >= bytesMax || ++changes === stepChanges) return false;
    }
    return true;
  }
}

/** The events of one watcher in a large revision, read again as its consumer takes them. */
export class MeasuredBatch<Handle> implements LargeBatch {
  readonly revision: Revision;
  readonly firstRevision: Revision;
  readonly count: number;
  readonly byteLength: number;
  readonly #reader: RevisionReader;
  readonly #watcher: WatcherState<Handle>;
  readonly #lastRowId: number;
  #nextRowId: number;

  /** @param revision for the response's header. */
  constructor(reader: RevisionReader, watcher: WatcherState<Handle>, measured: EventExtent, revision: Revision) {
    this.revision = revision;
    this.firstRevision = watcher.next;
    this.count = measured.count;
    this.byteLength = measured.byteLength;
    this.#reader = reader;
    this.#watcher = watcher;
    this.#nextRowId = measured.firstRowId;
    this.#lastRowId = measured.lastRowId;
  }

  next(bytesMax: number): { parts: Uint8Array[]; isLast: boolean } {
    const watcher = this.#watcher;
    const parts: Uint8Array[] = [];
    let [bytes, changes] = [0, 0];
    for (const change of this.#reader.changes(this.#nextRowId, this.#lastRowId)) {
      if (containsKey(watcher.watchedRange, change.keyLatin1) && !isFiltered(watcher, change)) {
        const part = new WatchEvent(change, () => {}).bytes(watcher.previous);
        parts.push(part);
        bytes += part.length + changeBytes;
      } else bytes += change.record.length + changeBytes;
      this.#nextRowId = change.rowId + 1;
      if (bytes >= bytesMax || ++changes === stepChanges) return { parts, isLast: change.rowId === this.#lastRowId };
    }
    return { parts, isLast: true };
  }

  close(): void {
    this.#reader.close();
  }
}

function isFiltered(watcher: Pick<WatcherState<unknown>, "noPut" | "noDelete">, { kind }: Change): boolean {
  return kind === "put" ? watcher.noPut : watcher.noDelete;
}
