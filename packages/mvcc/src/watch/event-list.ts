import type { Revision } from "@quorate/common";
import { varintLength, writeVarint } from "@quorate/common/internal";
import type { Change } from "../mvcc.js";
import { keyEndOf } from "../record/record.js";
import type { WatchBatch } from "./watch-types.js";

// Tags of etcdserverpb.WatchResponse.events (11) and of mvccpb.Event.
const eventsTag = 0x5a;
export const typeTag = 0x08;
export const kvTag = 0x12;
export const prevKvTag = 0x1a;
const deleteType = 1;

/** A change as a watch event. It is encoded lazily, at most once with and once without the previous record. */
export class WatchEvent {
  readonly change: Change;
  readonly #onEncode: (bytes: number) => void;
  #plain: Uint8Array | undefined;
  #withPrevious: Uint8Array | undefined;

  constructor(change: Change, onEncode: (bytes: number) => void) {
    this.change = change;
    this.#onEncode = onEncode;
  }

  /** The `events` field with this event alone. */
  bytes(withPrevious: boolean): Uint8Array {
    if (withPrevious) {
      this.#withPrevious ??= this.#encodeWithPrevious();
      return this.#withPrevious;
    }
    this.#plain ??= this.#encode(undefined);
    return this.#plain;
  }

  /** Valid after `bytes(true)`. */
  get hasPrevious(): boolean {
    return this.#withPrevious !== this.#plain;
  }

  #encodeWithPrevious(): Uint8Array {
    const { change } = this;
    const previous = change.kind === "put" && isCreation(change.record) ? undefined : change.previous;
    return previous === undefined ? this.bytes(false) : this.#encode(previous);
  }

  #encode(previous: Uint8Array | undefined): Uint8Array {
    const { kind, record } = this.change;
    let size = 1 + varintLength(record.length) + record.length;
    if (kind === "delete") size += 2;
    if (previous !== undefined) size += 1 + varintLength(previous.length) + previous.length;
    this.#onEncode(size);
    const bytes = Buffer.allocUnsafe(1 + varintLength(size) + size);
    bytes[0] = eventsTag;
    let at = writeVarint(bytes, 1, size);
    if (kind === "delete") {
      bytes[at++] = typeTag;
      bytes[at++] = deleteType;
    }
    at = writeRecord(bytes, at, kvTag, record);
    if (previous !== undefined) writeRecord(bytes, at, prevKvTag, previous);
    return bytes;
  }
}

function writeRecord(bytes: Uint8Array, position: number, tag: number, record: Uint8Array): number {
  bytes[position] = tag;
  const at = writeVarint(bytes, position + 1, record.length);
  bytes.set(record, at);
  return at + record.length;
}

/** True if a put created its key. It compares the two fields after the key: create_revision and mod_revision. */
export function isCreation(record: Uint8Array): boolean {
  const create = keyEndOf(record) + 1;
  let length = 1;
  while ((record[create + length - 1] as number) > 127) length += 1;
  const mod = create + length + 1;
  for (let i = 0; i < length; i++) if (record[create + i] !== record[mod + i]) return false;
  return true;
}

/**
 * An immutable linked list of events that many watchers share. `with` appends one event, and returns the same list
 * object to all watchers that append the same event to the same list. Watchers that receive the same events thus end up
 * with one batch, which is encoded once, without any lists being compared.
 */
export class EventList implements WatchBatch {
  readonly revision: Revision;
  readonly count: number;
  /** How many of the events carry the key's previous record. */
  readonly previousValues: number;
  readonly byteLength: number;
  readonly firstRevision: Revision;
  readonly lastRevision: Revision;
  readonly #withPrevious: boolean;
  readonly #before: EventList | undefined;
  /** The encoding of this list's last event. `#before` has the earlier events. */
  readonly #part: Uint8Array;
  #parts: readonly Uint8Array[] | undefined;
  #bytes: Uint8Array | undefined;
  /** The argument and the result of the last call of `with`. */
  #nextEvent: WatchEvent | undefined;
  #next: EventList | undefined;

  private constructor(list: { revision: Revision; withPrevious: boolean; before?: EventList; event?: WatchEvent }) {
    const { before, event } = list;
    this.revision = list.revision;
    this.#withPrevious = list.withPrevious;
    this.#before = before !== undefined && before.count > 0 ? before : undefined;
    this.#part = event === undefined ? nothing : event.bytes(list.withPrevious);
    this.count = before === undefined ? 0 : before.count + 1;
    this.previousValues = (before?.previousValues ?? 0) + (list.withPrevious && event?.hasPrevious ? 1 : 0);
    this.byteLength = (before?.byteLength ?? 0) + this.#part.length;
    this.lastRevision = event?.change.revision ?? list.revision;
    this.firstRevision = this.#before?.firstRevision ?? this.lastRevision;
  }

  /** The empty list that others start from. `revision` is for the header. */
  static root(revision: Revision, options: { withPrevious: boolean }): EventList {
    return new EventList({ revision, withPrevious: options.withPrevious });
  }

  /**
   * This list with `event` appended. Only the last result is cached, so all calls for one event must be consecutive.
   */
  with(event: WatchEvent): EventList {
    if (this.#next !== undefined && this.#nextEvent === event) return this.#next;
    const next = new EventList({ revision: this.revision, withPrevious: this.#withPrevious, before: this, event });
    this.#nextEvent = event;
    this.#next = next;
    return next;
  }

  /** This list without the events of `revision`, which is its last one; undefined when there are no others. */
  before(revision: Revision): EventList | undefined {
    let list: EventList | undefined = this;
    while (list !== undefined && list.lastRevision >= revision) list = list.#before;
    return list;
  }

  /**
   * The events in consecutive groups of whole revisions. Only a group of one revision exceeds `bytesMax`.
   * @param eventBytes is counted for each event, in addition to its size.
   * @returns views of `bytes`.
   */
  split(bytesMax: number, eventBytes: number): Uint8Array[] {
    const weigh = (list: EventList | undefined): number => (list ? list.byteLength + list.count * eventBytes : 0);
    const groups: Uint8Array[] = [];
    for (let end: EventList | undefined = this; end !== undefined;) {
      let start: EventList | undefined = end.before(end.lastRevision);
      while (start !== undefined) {
        const earlier = start.before(start.lastRevision);
        if (weigh(end) - weigh(earlier) > bytesMax) break;
        start = earlier;
      }
      groups.unshift(this.bytes.subarray(start?.byteLength ?? 0, end.byteLength));
      end = start;
    }
    return groups;
  }

  get parts(): readonly Uint8Array[] {
    if (this.#parts !== undefined) return this.#parts;
    const parts = new Array<Uint8Array>(this.count);
    let list: EventList | undefined = this;
    for (let i = this.count - 1; list !== undefined; i--, list = list.#before) parts[i] = list.#part;
    this.#parts = parts;
    return parts;
  }

  get bytes(): Uint8Array {
    this.#bytes ??= this.count === 1 ? this.#part : Buffer.concat(this.parts, this.byteLength);
    return this.#bytes;
  }
}

/** `EventList.split` for a batch that a `WatchHub` has delivered. */
export function splitBatch(batch: WatchBatch, limit: Readonly<{ bytesMax: number; eventBytes: number }>): Uint8Array[] {
  const { bytesMax, eventBytes } = limit;
  const fits = batch.byteLength + batch.count * eventBytes <= bytesMax;
  return fits || batch.firstRevision === batch.lastRevision
    ? [batch.bytes]
    : (batch as EventList).split(bytesMax, eventBytes);
}

const nothing = new Uint8Array(0);
