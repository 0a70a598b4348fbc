import type { KeyValue } from "@quorate/proto";
import type { ChangeNote } from "@quorate/proto/internal";
import { kubernetesSummary } from "./kubernetes-text.js";

/** The number of bytes of each value that are kept for printing. */
const keptBytes = 1_024;

/** The part of a change that is kept for printing. Its bytes are copies, because views would keep whole responses. */
export type Row = {
  readonly revision: bigint;
  readonly what: "created" | "changed" | "deleted";
  readonly key: Uint8Array;
  readonly size: number;
  /** The beginning of the value. */
  readonly start: Uint8Array;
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
    summary: await kubernetesSummary(value),
  };
}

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
