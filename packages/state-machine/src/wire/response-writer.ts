// `Steps` are generators that yield between slices of work, so that other work can run. One such slice is called a
// step.
import { assert, free, giveAway, type SpanContext, type Steps, type Wait } from "@quorate/common";
import { varintLength } from "@quorate/common/internal";
import type { RangePiece, Snapshot } from "@quorate/mvcc";
import type { Fault } from "../public-errors.js";
import { MessageBuilder } from "./message-builder.js";

/** A response that is produced later from a snapshot of the store. Its sender must close the snapshot. */
export type DeferredResponse = Readonly<{
  snapshot: Snapshot;
  /** The number of operations, if this is a transaction. Each holds about 500 bytes until `release`. */
  operations?: number;
  /** Frees the state that the next `write` can recompute. Must not be called during a `write`. */
  release?(): void;
  /** Writes the whole response, identically on each call. An error is returned before anything is written. */
  write(out: ResponseWriter): Steps<Fault | undefined>;
  /** For a transaction: traces the ranges of the next `write` as children of `parent`. */
  traceNext?(parent: SpanContext): void;
}>;

/** A larger record is a part of the response by itself: joining it with others would copy it twice. */
export const joinedRecordBytesMax = 16_384;

/** All writers share this builder, which is safe because each empties it at the end of its step. */
const builder = new MessageBuilder();
const placeholder = new Uint8Array(0);

/**
 * A nested message that is not closed yet. `number` is its index among all nested messages, and `start` its offset in
 * the response. `at` is its offset in the builder. Once the builder has been emptied, `part` is the index of the
 * placeholder for its length prefix.
 */
type OpenMessage = Readonly<{ field: number; number: number; start: number; at: number }> & {
  part: number | undefined;
};

/**
 * Writes a response whose size is not known in advance. A nested message begins with its length, so a
 * response that cannot stay in memory is written twice: first to be measured, then to be sent.
 * Field numbers are below 16.
 */
export class ResponseWriter {
  /** Bytes that have been written since the last `take`. */
  length = 0;
  /** Set by a step that needs data from a reader thread. The caller must wait on it before running the next step. */
  wait: Wait | undefined;
  /** The buffered output. Undefined while the writer only measures. */
  #parts: Uint8Array[] | undefined = [];
  /** The lengths of the nested messages, in the order in which they begin. */
  readonly #lengths: number[];
  readonly #isSecondPass: boolean;
  readonly #openMessages: OpenMessage[] = [];
  #openedCount = 0;
  #expectedLength = 0;

  /** @param firstPass the writer of the first pass over the same response, which knows the nested lengths. */
  constructor(firstPass?: ResponseWriter) {
    this.#isSecondPass = firstPass !== undefined;
    this.#lengths = firstPass === undefined ? [] : firstPass.#lengths;
  }

  /** True while nothing that was written has been dropped. */
  get isBuffering(): boolean {
    return this.#parts !== undefined;
  }

  /** The length that the response will probably reach; at least what has been written. */
  get expectedLength(): number {
    return Math.max(this.length, this.#expectedLength);
  }

  /** Announces that about this many more bytes will be written. */
  expect(bytes: number): void {
    this.#expectedLength = this.length + bytes;
  }

  /** Fields that are encoded already. */
  raw(bytes: Uint8Array): this {
    this.length += bytes.length;
    if (this.#parts !== undefined) builder.raw(bytes);
    return this;
  }

  /** A field of a whole number; zero is left out. */
  number(field: number, value: number): this {
    if (value !== 0) this.length += 1 + varintLength(value);
    if (this.#parts !== undefined) builder.number(field, value);
    return this;
  }

  /** Appends a field for each record. Records are immutable, so large ones are referenced instead of copied. */
  records(field: number, records: readonly Uint8Array[]): void {
    for (const record of records) {
      this.length += 1 + varintLength(record.length) + record.length;
      if (this.#parts === undefined) free(record);
      else if (record.length <= joinedRecordBytesMax) builder.bytes(field, record);
      else {
        builder.prefix(field, record.length);
        this.endStep();
        this.#parts.push(record);
      }
    }
  }

  /** Records that the store has encoded as fields. They are not copied. */
  chunk({ bytes, length }: RangePiece): void {
    this.length += length;
    if (this.#parts === undefined) return;
    assert(bytes !== undefined, "a response that is kept gets its values");
    this.endStep();
    // `giveAway` marks the buffer as used by this response alone, so that `free` can release it once it is sent.
    this.#parts.push(giveAway(bytes));
  }

  /** The tag and the length of a nested message whose length the caller knows. */
  prefix(field: number, length: number): this {
    this.length += 1 + varintLength(length);
    if (this.#parts !== undefined) builder.prefix(field, length);
    return this;
  }

  /** Begins a nested message, which lasts until `close`. */
  open(field: number): this {
    const number = this.#openedCount++;
    if (this.#isSecondPass) return this.prefix(field, this.#lengths[number] as number);
    this.#lengths.push(0);
    this.#openMessages.push({ field, number, start: this.length, at: builder.length, part: undefined });
    return this;
  }

  close(): this {
    if (this.#isSecondPass) return this;
    const { field, number, part, start, at } = this.#openMessages.pop() as OpenMessage;
    const length = this.length - start;
    this.#lengths[number] = length;
    this.length += 1 + varintLength(length);
    if (this.#parts === undefined) return this;
    if (part === undefined) builder.wrapInField(at, field);
    else {
      this.endStep();
      this.#parts[part] = builder.prefix(field, length).take();
    }
    return this;
  }

  /** Moves the shared builder's bytes into this response. Must be called before another response is written to. */
  endStep(): void {
    const parts = this.#parts;
    if (parts === undefined) return;
    const bytes = builder.length > 0 ? builder.take() : placeholder;
    // In the second pass each chunk is sent exactly once, so its memory can be freed right afterwards.
    if (this.#isSecondPass) giveAway(bytes);
    let from = 0;
    for (const openMessage of this.#openMessages) {
      if (openMessage.part !== undefined) continue;
      if (openMessage.at > from) parts.push(bytes.subarray(from, openMessage.at));
      openMessage.part = parts.push(placeholder) - 1;
      from = openMessage.at;
    }
    if (bytes.length > from) parts.push(from === 0 ? bytes : bytes.subarray(from));
  }

  /** What has been written since the last call. */
  take(): Uint8Array[] {
    const parts = this.#parts;
    assert(parts !== undefined && this.#openMessages.length === 0, "only bytes that are final are sent");
    this.length = 0;
    this.#parts = [];
    return parts;
  }

  /** Drops what has been written, and only measures from here on. */
  stopBuffering(): void {
    for (const part of this.#parts ?? []) free(part);
    this.#parts = undefined;
  }
}
