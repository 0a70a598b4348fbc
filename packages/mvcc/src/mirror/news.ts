import { deserialize, serialize } from "node:v8";
import type { Revision } from "@quorate/common";
import type { FenceEdits } from "../body/format/fences.js";

/** A flush that a read replica must apply to its own state. */
export type FlushNews = Readonly<{ fromSeq: number; lastSeq: number; revision: number; fenceEdits: FenceEdits }>;

/** An update for a read replica: the store's changes and flushes since the state that the replica reported. */
export type StoreNews = Readonly<{
  file: number;
  revision: Revision;
  compacted: Revision | undefined;
  /** False if there were too many changes for one message, so the replica must request another update. */
  isWhole: boolean;
  averageRecordBytes: number;
  /** The row ID of the first change in `run`. */
  firstSeq: number;
  /** The row IDs at which the store's memtables end. */
  layerEnds: readonly number[];
  /** Undefined if the store no longer remembers the flushes that the replica has missed. */
  flushes: readonly FlushNews[] | undefined;
  /** The changes, encoded as a flush batch. */
  run: Uint8Array;
}>;

type Details = Pick<StoreNews, "layerEnds" | "flushes">;

const numbersCount = 7;
const noDetails: Details = { layerEnds: [], flushes: [] };

/** Encodes an update as parts that the caller concatenates. */
export function encodeNews(news: StoreNews): Uint8Array[] {
  const { layerEnds, flushes, run } = news;
  const hasDetails = layerEnds.length > 0 || flushes?.length !== 0;
  const details = hasDetails ? serialize({ layerEnds, flushes } satisfies Details) : undefined;
  const numbers = Float64Array.of(
    news.file,
    news.revision,
    news.compacted ?? -1,
    news.isWhole ? 1 : 0,
    news.averageRecordBytes,
    news.firstSeq,
    details?.length ?? 0,
  );
  const parts: Uint8Array[] = [new Uint8Array(numbers.buffer)];
  if (details !== undefined) parts.push(details);
  if (run.length > 0) parts.push(run);
  return parts;
}

/** Decodes the concatenated output of `encodeNews`. The changes are not copied. */
export function readNews(bytes: Uint8Array): StoreNews {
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
    isWhole: number(3) === 1,
    averageRecordBytes: number(4),
    firstSeq: number(5),
    ...details,
    run: bytes.subarray(detailsEnd),
  };
}
