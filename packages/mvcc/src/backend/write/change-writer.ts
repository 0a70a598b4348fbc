import type { DataFormat } from "../../mvcc.js";
import { keyEndOf, keyStartOf, type RecordMetadata } from "../../record/record.js";
import type { FlushBatchCursor } from "../../record/flush-batch.js";
import { BulkInsert } from "./bulk-insert.js";
import type { PartitionWriter } from "./partition-writer.js";
import { LatestRemover } from "./latest-remover.js";
import { RecordEncoder } from "../format/record-encoder.js";
import { historyChecksum, latestChecksum } from "../format/row-checksums.js";
import { noSavings, type CompressionSavings } from "../format/compression-savings.js";
import { type Connection, rowKind } from "../format/schema.js";
import { KeyList, type SortedKeys } from "./sorted-keys.js";

/**
 * With their index pages, this many bytes of records fill about one of the small steps in which pages go to the disk.
 */
const stepBytes = 768 * 1024;

/** A cursor over consecutive changes, indexed from 0, with what the indexes store of each. */
export type IndexedChanges = Pick<FlushBatchCursor, "moveTo" | "kind" | "main"> &
  Readonly<{
    /** Whether the key existed before the change. */
    supersedes: boolean;
    /** The numbers of a put. */
    metadata(): Omit<RecordMetadata, "modRevision">;
  }>;

/**
 * Writes the changes of a flush to the tables `history` (one row for each change), `latest` (the live keys) and
 * `versions` (a sparse index of old versions). Any failure rolls back the whole transaction, so the statements use `OR
 * FAIL`, which spares SQLite a statement journal.
 */
export class ChangeWriter {
  /** The stored size of all records written so far. */
  storedBytes = 0;
  readonly #partitions: PartitionWriter;
  readonly #history: BulkInsert;
  readonly #latest: BulkInsert;
  readonly #versions: BulkInsert;
  readonly #remover: LatestRemover;
  readonly #keys = new KeyList();
  /** Absent in format 1. */
  readonly #encoder: RecordEncoder | undefined;

  /** Call it outside a transaction. */
  constructor(db: Connection, partitions: PartitionWriter, format: DataFormat) {
    this.#partitions = partitions;
    this.#encoder = format === 1 ? undefined : new RecordEncoder(() => this.#history.finish());
    const [size, checksum] = format === 1 ? [[], []] : ([["optional"], ["count"]] as const);
    const columns = {
      history: ["count", "count", "count", "count", "optional", "bytes", ...size, ...checksum],
      latest: ["bytes", "count", "count", "count", "count", "identity", ...checksum],
      versions: ["bytes", "count", "count"],
    } as const;
    this.#history = new BulkInsert(db, "INSERT OR FAIL INTO history", columns.history);
    this.#latest = new BulkInsert(db, "INSERT OR REPLACE INTO latest", columns.latest);
    this.#versions = new BulkInsert(db, "INSERT OR FAIL INTO versions", columns.versions);
    this.#remover = new LatestRemover(db);
  }

  /**
   * Call it in a transaction.
   * @param firstRowId the row ID of the first change.
   * @param step is called before each `stepBytes` of stored records.
   * @returns what compression has saved.
   */
  write(changes: FlushBatchCursor, firstRowId: number, step?: () => void): CompressionSavings {
    this.#keys.clear();
    const savings = this.appendHistory(changes, firstRowId, step, this.#keys);
    this.writeKeys(changes, this.#keys.sorted(), firstRowId);
    return savings;
  }

  /** The first half of `write`. @param keys collects the key of each change. */
  appendHistory(changes: FlushBatchCursor, firstRowId: number, step?: () => void, keys?: KeyList): CompressionSavings {
    const [rows, encoder] = [this.#history, this.#encoder];
    for (let index = 0, untilStep = 0; index < changes.length; index++) {
      for (; untilStep <= 0; untilStep += stepBytes) step?.();
      changes.moveTo(index);
      const { batch, recordStart, recordEnd } = changes;
      keys?.add(batch, keyStartOf(batch, recordStart), keyEndOf(batch, recordStart));
      encoder?.encode(batch, recordStart, recordEnd);
      if (encoder === undefined) rows.beginRow(batch, recordStart, recordEnd);
      else rows.beginRow(encoder.bytes, encoder.start, encoder.end);
      const storedBytes = encoder === undefined ? recordEnd - recordStart : encoder.end - encoder.start;
      untilStep -= storedBytes;
      this.storedBytes += storedBytes;
      rows.count(firstRowId + index);
      rows.count(changes.main);
      rows.count(changes.sub);
      rows.count(changes.kind);
      rows.count(changes.previous);
      if (encoder === undefined) continue;
      rows.count(encoder.originalBytes);
      rows.count(historyChecksum(firstRowId + index, changes, encoder.originalBytes));
    }
    rows.finish();
    return encoder?.finish() ?? noSavings;
  }

  /**
   * The second half of `write`. It updates the indexes once for each key, in key order, so that the pages of `latest`
   * are visited sequentially.
   */
  writeKeys(changes: IndexedChanges, keys: SortedKeys, firstRowId: number): void {
    const { bytes, starts, originalIndexes } = keys;
    const removed: number[] = [];
    for (let first = 0, next = 0; first < originalIndexes.length; first = next) {
      next = keys.nextKey(first);
      const [start, end] = [starts[first] as number, starts[first + 1] as number];
      if (start === end) continue; // A blank record, which stands for an empty revision from etcd, has no key.
      changes.moveTo(originalIndexes[first] as number);
      const existed = changes.supersedes;
      for (let i = first; i < next; i++) {
        const index = originalIndexes[i] as number;
        changes.moveTo(index);
        if (changes.kind === rowKind.put) continue;
        this.#versions.beginRow(bytes, starts[i] as number, starts[i + 1] as number);
        this.#versions.count(changes.main);
        this.#versions.count(firstRowId + index);
      }
      const exists = changes.kind !== rowKind.deletion;
      if (exists) {
        const { createRevision, version, lease } = changes.metadata();
        const rowId = firstRowId + (originalIndexes[next - 1] as number);
        this.#latest.beginRow(bytes, start, end);
        this.#latest.count(rowId);
        this.#latest.count(changes.main);
        this.#latest.count(createRevision);
        this.#latest.count(version);
        this.#latest.identity(lease);
        if (this.#encoder !== undefined) {
          const numbers = { rowId, modRevision: changes.main, createRevision, version, lease };
          this.#latest.count(latestChecksum(bytes, start, end, numbers));
        }
      } else if (existed) removed.push(first);
      this.#partitions.recordWrite(bytes, start, end, existed === exists ? 0 : exists ? 1 : -1);
    }
    this.#remover.remove(keys, removed);
    this.#latest.finish();
    this.#versions.finish();
  }
}
