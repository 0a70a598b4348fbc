import { deserialize, serialize } from "node:v8";
import type { Revision } from "@quorate/common";
import type { FenceEdits } from "../body/format/fences.js";

/** A flush that a mirror has to follow. */
export type FlushNews = Readonly<{ fromSeq: number; lastSeq: number; revision: number; fenceEdits: FenceEdits }>;

/** What has happened to a store since a mirror has last asked. */
export type StoreNews = Readonly<{
  file: number;
  revision: Revision;
  compacted: Revision | undefined;
  /** True when nothing is left out: there may be too much for one message. */
  isWhole: boolean;
  averageRecordBytes: number;
  /** Place of the first of the changes. */
  firstSeq: number;
  /** Places of changes with which layers of the head end. */
  layerEnds: readonly number[];
  /** Undefined: nobody knows any more what has happened to the file. */
  flushes: readonly FlushNews[] | undefined;
  /** Packed changes. */
  run: Uint8Array;
}>;

type Details = Pick<StoreNews, "layerEnds" | "flushes">;

const numbersCount = 7;
const noDetails: Details = { layerEnds: [], flushes: [] };

/** Encodes news, in parts that follow each other. */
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

/** Reads what `encodeNews` has made, joined. The changes stay where they lie. */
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
