import type { KeyValue } from "@quorate/proto";
import type { ChangeNote } from "@quorate/proto/internal";
import { printableText, truncated } from "../../output/printable-text.js";
import { byteStringOf, digestOf, exactText } from "./values/exact-text.js";
import { objectSummary } from "./values/value-text.js";

/** The number of bytes of each value that are kept for printing. */
const keptBytes = 1_024;
const shownCharacters = 60;
const shownHashDigits = 8;

/** The part of a change that is kept for printing. Its bytes are copies, because views would keep whole responses. */
export type Row = {
  readonly revision: bigint;
  readonly what: "created" | "changed" | "deleted";
  readonly key: Uint8Array;
  readonly size: number;
  /** The beginning of the value. */
  readonly start: Uint8Array;
  /** The hash of the whole value. */
  readonly sha256?: string;
  /** The type and name of a Kubernetes object. */
  readonly summary?: string | undefined;
  /** The time and the client, as far as they are known. */
  readonly author?: ChangeNote | undefined;
};

export function rowOfDeletion(key: Uint8Array, revision: bigint): Row {
  return { revision, what: "deleted", key: Uint8Array.from(key), size: 0, start: new Uint8Array() };
}

export async function rowOfPut(
  key: Uint8Array,
  { value, version, modRevision }: Pick<KeyValue, "value" | "version" | "modRevision">,
): Promise<Row> {
  return {
    revision: modRevision,
    what: version === 1n ? "created" : "changed",
    key: Uint8Array.from(key),
    size: value.length,
    start: Uint8Array.from(value.subarray(0, keptBytes)),
    summary: await objectSummary(value),
    sha256: digestOf(value),
  };
}

/** One line for a value. Unless that is the whole value, it begins with a short hash, so that no two look the same. */
export function valuePreview({ size, start, summary, sha256 }: Row): string {
  const printable = printableText(start.subarray(0, 4 * shownCharacters));
  const text = truncated(summary ?? printable, shownCharacters);
  // A backslash of the value could be taken for an escape.
  const isClear = !start.includes(0x5c) && !/^ |^#[0-9a-f]+ /.test(text) && isExact(text.replaceAll("\\", "/"));
  const isWhole = size <= 4 * shownCharacters && text === printable && isClear;
  return isWhole ? text : `#${sha256?.slice(0, shownHashDigits)} ${text}`;
}

const isExact = (text: string): boolean => exactText(byteStringOf(Buffer.from(text))) === text;

/** A ring buffer that keeps the newest `max` changes. They are added oldest first. */
export class RecentChanges {
  readonly #max: number;
  readonly #rows: Row[] = [];
  /** Where the next change goes. Once the buffer is full, that is the position of the oldest one. */
  #next = 0;

  /** @param max at least 1. */
  constructor(max: number) {
    this.#max = max;
  }

  get isEmpty(): boolean {
    return this.#rows.length === 0;
  }

  add(row: Row): void {
    this.#rows[this.#next] = row;
    this.#next = (this.#next + 1) % this.#max;
  }

  newestFirst(): Row[] {
    return this.#rows.slice(this.#next).concat(this.#rows.slice(0, this.#next)).reverse();
  }
}
