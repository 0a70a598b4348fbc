import { rmSync } from "node:fs";
import { dirname } from "node:path";
import type { Revision } from "@quorate/common";
import { type Change, type KeyRange, type Mvcc, openMvcc } from "@quorate/mvcc";
import { keyRangeFromWire } from "@quorate/mvcc/internal";
import { KeyValue } from "@quorate/proto";
import type { KeyState, Log, LogQuery } from "../../commands/history/key-history.js";
import type { KeySelection } from "../../commands/history/key-selection.js";
import { RecentChanges, type Row, rowOfDeletion, rowOfPut } from "../../commands/history/log-rows.js";
import { newestKeys } from "../../commands/history/newest-keys.js";
import { latin1 } from "../../commands/history/remembered-keys.js";
import { compactedFailure, futureFailure } from "../../commands/history/revisions.js";
import type { Workspace } from "./workspace.js";

const mebibyte = 1024 * 1024;
/** The limits of one read. The command checks for an interrupt between two reads. */
const stepKeys = 1_000;
const stepBytes = 2 * mebibyte;

const asRevision = (revision: bigint): Revision => Number(revision) as Revision;

/** Reads the selected keys and their history from a local database, in bounded memory. */
export class StoredHistory {
  readonly #store: Mvcc;
  readonly #workspace: Workspace;
  readonly #range: KeyRange;

  constructor(store: Mvcc, workspace: Workspace) {
    const { key, rangeEnd } = workspace.selection.cover;
    this.#store = store;
    this.#workspace = workspace;
    this.#range = keyRangeFromWire(key, rangeEnd);
  }

  get revision(): bigint {
    return BigInt(this.#store.revision);
  }

  /** The compaction revision, or 0n. */
  get compacted(): bigint {
    return BigInt(this.#store.compactedRevision ?? 0);
  }

  /** @throws CommandFailure if the revision is compacted or does not exist. */
  stateAt(revision: bigint): KeyState {
    this.#requireRevision(revision);
    const at = asRevision(revision);
    const keys = (selection = this.#workspace.selection) => this.#keysAt(at, selection);
    return { revision, isLive: false, keys, read: (keys) => this.#pairsAt(keys, at) };
  }

  /** Gives the same log as a running cluster with this database, without authors. @throws CommandFailure */
  async readLog({ first, isFirstFromTime, limit, ...query }: LogQuery): Promise<Log> {
    const last = query.last === undefined || query.last > this.revision ? this.revision : query.last;
    if (first !== undefined && !(isFirstFromTime && first > last)) this.#requireRevision(first);
    const compacted = first === undefined && this.compacted > 1n ? this.compacted : 0n;
    if (compacted > last) throw compactedFailure(last, compacted);
    const recent = new RecentChanges(limit);
    await this.collectChanges({ first: first ?? compacted + 1n, last }, (row) => recent.add(row));
    const rows = recent.newestFirst();
    if (compacted === 0n || rows.length === limit) return { rows, compacted };
    return { rows: rows.concat(await this.#lastChanges(asRevision(compacted), limit - rows.length)), compacted };
  }

  /** Passes the changes of a range of revisions to `take`, oldest first. */
  async collectChanges(revisions: { first: bigint; last: bigint }, take: (row: Row) => void): Promise<void> {
    const limits = { range: this.#range, revisionsMax: stepKeys, bytesMax: stepBytes, revisionBytesMax: stepBytes };
    const takeAll = async (changes: readonly Change[]): Promise<void> => {
      for (const { kind, key, revision, record } of changes) {
        if (revision > revisions.last) return;
        if (!this.#workspace.selection.includes(latin1(key))) continue;
        take(kind === "delete" ? rowOfDeletion(key, BigInt(revision)) : await rowOfPut(key, KeyValue.decode(record)));
      }
    };
    for (let from = asRevision(revisions.first); from <= revisions.last;) {
      const { changes, next } = this.#store.history(from, limits);
      await (next === from ? this.#readLargeRevision(from, takeAll) : takeAll(changes));
      from = Math.max(next, from + 1) as Revision;
      if (from <= revisions.last) await this.#workspace.throwIfInterrupted();
    }
  }

  /** Reads a revision in parts, because one request can delete any number of keys. */
  async #readLargeRevision(revision: Revision, take: (changes: readonly Change[]) => Promise<void>): Promise<void> {
    const reader = this.#store.openRevision(revision);
    try {
      for (let nextRowId = 0, isDone = false; !isDone;) {
        const part: Change[] = [];
        let [count, bytes] = [0, 0];
        isDone = true;
        for (const change of reader.changes(nextRowId, Number.POSITIVE_INFINITY)) {
          nextRowId = change.rowId + 1;
          if (this.#workspace.selection.includes(change.keyLatin1)) {
            part.push(change);
            bytes += change.record.length;
          }
          isDone = ++count < stepKeys && bytes < stepBytes;
          if (!isDone) break;
        }
        await take(part);
        await this.#workspace.throwIfInterrupted();
      }
    } finally {
      reader.close();
    }
  }

  #requireRevision(revision: bigint): void {
    if (revision > this.revision) throw futureFailure(revision, this.revision, "last");
    if (revision < this.compacted) throw compactedFailure(revision, this.compacted);
  }

  /** Does not use `openRange`, which ignores `keysOnly` and cannot pause among keys that did not exist yet. */
  async *#keysAt(revision: Revision, selection: KeySelection): AsyncGenerator<KeyValue, undefined> {
    const snapshot = this.#store.openSnapshot({ oldest: revision });
    try {
      for (const { range: wire } of selection.ranges) {
        const found: KeyValue[] = [];
        const range = keyRangeFromWire(wire.key, wire.rangeEnd);
        const steps = snapshot.range({ range, revision, keysOnly: true }, (records) => {
          for (const record of records) found.push(KeyValue.decode(record));
        });
        for (;;) {
          const { done } = steps.next();
          yield* found.splice(0).filter(({ key }) => selection.namespace?.includes(latin1(key)) ?? true);
          if (done === true) break;
          await this.#workspace.throwIfInterrupted();
        }
      }
      return undefined;
    } finally {
      snapshot.close();
    }
  }

  async *#pairsAt(keys: readonly Uint8Array[], revision: Revision): AsyncGenerator<KeyValue, undefined> {
    let bytes = 0;
    for (const key of keys) {
      const record = this.#store.recordAt(key, revision) as Uint8Array;
      yield KeyValue.decode(record);
      bytes += record.length;
      if (bytes < stepBytes) continue;
      bytes = 0;
      await this.#workspace.throwIfInterrupted();
    }
    return undefined;
  }

  /** Reads the last change of each key that existed at the compaction revision, newest first. */
  async #lastChanges(revision: Revision, limit: number): Promise<Row[]> {
    const keys = await newestKeys(this.#keysAt(revision, this.#workspace.selection), limit);
    const rows: Row[] = [];
    for await (const pair of this.#pairsAt(keys, revision)) rows.push(await rowOfPut(pair.key, pair));
    return rows;
  }
}

/** The history in a temporary database, which stays open until the end of the command unless it is discarded. */
export type TemporaryHistory = StoredHistory & Readonly<{ discard(): Promise<void> }>;

/** @param path a database that has its directory to itself. */
export function openTemporary(path: string, workspace: Workspace): TemporaryHistory {
  const options = { path, lock: false, checks: false, storeThread: false, cacheBytes: 8 * mebibyte };
  // Each key is read once, so cached blocks would be useless. A failure of the store also fails the read that meets it.
  const store = openMvcc({ ...options, caches: { blockBytes: 0 }, blockFile: { bytesMax: 0 } }, { fatal: () => {} });
  const discard = async (): Promise<void> => {
    await store.close().catch(() => {}); // The file is not needed any more.
    rmSync(dirname(path), { recursive: true, force: true });
  };
  workspace.defer(discard);
  return Object.assign(new StoredHistory(store, workspace), { discard });
}
