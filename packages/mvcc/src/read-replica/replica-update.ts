import { deserialize, serialize } from "node:v8";
import type { Revision } from "@quorate/common";
import type { PartitionEdits } from "../backend/format/partitions.js";

/**
 * A flush that a read replica must apply to its own state. It wrote the changes after `fromRowId` up to `lastRowId`,
 * and `partitionEdits` are its effects on the key counts.
 */
export type FlushUpdate = Readonly<{
  fromRowId: number;
  lastRowId: number;
  revision: number;
  partitionEdits: PartitionEdits;
}>;

/**
 * An update for a read replica, which serves ranges in another thread: the store's changes and flushes since the state
 * that the replica reported.
 */
export type ReplicaUpdate = Readonly<{
  /** The generation of the database file, which increases whenever the file is replaced. */
  file: number;
  revision: Revision;
  compacted: Revision | undefined;
  /** False if there were too many changes for one message, so the replica must request another update. */
  isComplete: boolean;
  averageRecordBytes: number;
  /** The row ID of the first change in `batch`. */
  firstRowId: number;
  /** The row IDs at which the store's memtables end. */
  memtableEnds: readonly number[];
  /** Undefined if the store no longer remembers the flushes that the replica has missed. */
  flushes: readonly FlushUpdate[] | undefined;
  /** The changes, encoded as a flush batch. */
  batch: Uint8Array;
}>;

/** The fields of variable length. They are usually empty, and are then left out of the encoding. */
type Details = Pick<ReplicaUpdate, "memtableEnds" | "flushes">;

const numbersCount = 7;
const noDetails: Details = { memtableEnds: [], flushes: [] };

/** Encodes an update as parts that the caller concatenates. */
export function encodeUpdate(update: ReplicaUpdate): Uint8Array[] {
  const { memtableEnds, flushes, batch } = update;
  const hasDetails = memtableEnds.length > 0 || flushes?.length !== 0;
  const details = hasDetails ? serialize({ memtableEnds, flushes } satisfies Details) : undefined;
  const numbers = Float64Array.of(
    update.file,
    update.revision,
    update.compacted ?? -1,
    update.isComplete ? 1 : 0,
    update.averageRecordBytes,
    update.firstRowId,
    details?.length ?? 0,
  );
  const parts: Uint8Array[] = [new Uint8Array(numbers.buffer)];
  if (details !== undefined) parts.push(details);
  if (batch.length > 0) parts.push(batch);
  return parts;
}

/** Decodes the concatenated output of `encodeUpdate`. The changes are not copied. */
export function decodeUpdate(bytes: Uint8Array): ReplicaUpdate {
  const numbers = new Float64Array(numbersCount);
  const numbersEnd = numbers.byteLength;
  new Uint8Array(numbers.buffer).set(bytes.subarray(0, numbersEnd));
  const number = (at: number): number => numbers[at] as number;
  const detailsEnd = numbersEnd + number(6);
  const details =
    detailsEnd === numbersEnd ? noDetails : (deserialize(bytes.subarray(numbersEnd, detailsEnd)) as Details);
  return {
    file: number(0),
    revision: number(1) as Revision,
    compacted: number(2) < 0 ? undefined : (number(2) as Revision),
    isComplete: number(3) === 1,
    averageRecordBytes: number(4),
    firstRowId: number(5),
    ...details,
    batch: bytes.subarray(detailsEnd),
  };
}
