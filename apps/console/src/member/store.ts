import type { ReadonlySignal } from "@preact/signals";
import { type ByteString, fromBase64, toBase64 } from "../bytes/byte-string.js";
import type { KeyRange } from "../bytes/key-range.js";
import type { AskOptions, Connection } from "./connection.js";
import { Refusal } from "./gateway.js";
import type { RangeAnswer, TxnAnswer, WatchAnswer, WireKey } from "./messages.js";
import { type Rights, readableParts } from "./rights.js";

/** A key with what is known of it at one revision. */
export type Entry = Readonly<{
  key: ByteString;
  value: ByteString;
  createRevision: string;
  modRevision: string;
  version: string;
  /** In decimal; undefined without a lease. */
  lease: string | undefined;
}>;

export type Keys = Readonly<{ keys: readonly ByteString[]; count: number }>;

/** What came of a change that depends on what a key was: the change is made, or somebody else was faster. */
export type Change =
  | Readonly<{ kind: "done"; revision: string }>
  | Readonly<{ kind: "overtaken"; current: Entry | undefined }>;

export function entryOf(wire: WireKey): Entry {
  return {
    key: fromBase64(wire.key),
    value: fromBase64(wire.value),
    createRevision: wire.create_revision ?? "0",
    modRevision: wire.mod_revision ?? "0",
    version: wire.version ?? "0",
    lease: wire.lease === undefined || wire.lease === "0" ? undefined : wire.lease,
  };
}

/** The default of `--max-txn-ops`. */
const operationsMax = 128;

/** The keys of a cluster. Listings and counts cover the keys that the user may read, since a member refuses any wider range. */
export class Store {
  readonly #connection: Connection;
  readonly #rights: ReadonlySignal<Rights>;

  constructor(connection: Connection, rights: ReadonlySignal<Rights>) {
    this.#connection = connection;
    this.#rights = rights;
  }

  /** The first keys of a range without their values, and how many it has in all. */
  async keys(range: KeyRange, limit: number, options: AskOptions = {}): Promise<Keys> {
    const parts = readableParts(this.#rights.peek(), range);
    const counts = parts.length > 1 ? await this.#count(parts, options) : [];
    const keys: ByteString[] = [];
    let total = 0;
    for (const [at, part] of parts.entries()) {
      if (counts[at] === 0 || keys.length >= limit) total += counts[at] ?? 0;
      else {
        const request = { ...wireRange(part), limit: limit - keys.length, keys_only: true };
        const { kvs = [], count } = await this.#connection.ask<RangeAnswer>("kv/range", request, options);
        keys.push(...kvs.map(({ key }) => fromBase64(key)));
        total += Number(count ?? 0);
      }
    }
    return { keys, count: total };
  }

  /** How many keys each range has. */
  async counts(ranges: readonly KeyRange[], options: AskOptions = {}): Promise<readonly number[]> {
    const parts = ranges.map((range) => readableParts(this.#rights.peek(), range));
    const counts = await this.#count(parts.flat(), options);
    return parts.map(({ length }) => counts.splice(0, length).reduce((sum, count) => sum + count, 0));
  }

  /** Counts in as few transactions as the member allows. */
  async #count(ranges: readonly KeyRange[], options: AskOptions): Promise<number[]> {
    const counts: number[] = [];
    for (let size = operationsMax; counts.length < ranges.length; ) {
      const success = ranges
        .slice(counts.length, counts.length + size)
        .map((range) => ({ request_range: { ...wireRange(range), count_only: true } }));
      try {
        const { responses = [] } = await this.#connection.ask<TxnAnswer>("kv/txn", { success }, options);
        counts.push(...success.map((_, at) => Number(responses[at]?.response_range?.count ?? 0)));
      } catch (error) {
        if (size === 1 || !(error instanceof Refusal && error.message.includes("too many operations"))) throw error;
        size /= 2;
      }
    }
    return counts;
  }

  /** @param revision of the store at which the key is read; the present one when absent. */
  async read(key: ByteString, revision?: number, options: AskOptions = {}): Promise<Entry | undefined> {
    const request = { key: toBase64(key), ...(revision === undefined ? {} : { revision }) };
    const { kvs = [] } = await this.#connection.ask<RangeAnswer>("kv/range", request, options);
    return kvs[0] === undefined ? undefined : entryOf(kvs[0]);
  }

  /**
   * What has happened to a key from a revision on, with the value before each change. A response without events follows once the
   * watch has reached the present. It never ends by itself.
   */
  watch(key: ByteString, from: number, stop: AbortSignal): AsyncIterable<WatchAnswer> {
    const create = { create_request: { key: toBase64(key), start_revision: from, prev_kv: true } };
    return this.#connection.stream<WatchAnswer>("watch", [create, { progress_request: {} }], stop);
  }

  /** Writes a key whatever it holds. Unlike a comparison, this needs no permission to read it. */
  async overwrite(key: ByteString, value: ByteString): Promise<void> {
    await this.#connection.ask("kv/put", { key: toBase64(key), value: toBase64(value) }, { repeat: "once" });
  }

  /**
   * Writes a key if it is as it was read: `seen` is its last revision then, or "0" when it was absent. When the answer to the
   * first try was lost with its member, the second one finds the key changed by the first, which counts as done.
   */
  async put(
    { key, value, lease }: { key: ByteString; value: ByteString; lease?: "keep" | "none" },
    seen: string,
  ): Promise<Change> {
    const put = { key: toBase64(key), value: toBase64(value), ...(lease === "keep" ? { ignore_lease: true } : {}) };
    const change = await this.#changeIfSame(key, seen, { request_put: put });
    const isOurs = change.kind === "overtaken" && change.current?.value === value;
    return isOurs ? { kind: "done", revision: change.current?.modRevision ?? "0" } : change;
  }

  /** Deletes a key if it is as it was read. */
  async delete(key: ByteString, seen: string): Promise<Change> {
    const change = await this.#changeIfSame(key, seen, { request_delete_range: { key: toBase64(key) } });
    return change.kind === "overtaken" && change.current === undefined ? { kind: "done", revision: "0" } : change;
  }

  async #changeIfSame(key: ByteString, seen: string, request: unknown): Promise<Change> {
    const compare = [{ key: toBase64(key), target: "MOD", result: "EQUAL", mod_revision: seen }];
    const failure = [{ request_range: { key: toBase64(key) } }];
    const answer = await this.#connection.ask<TxnAnswer>("kv/txn", { compare, success: [request], failure });
    if (answer.succeeded === true) return { kind: "done", revision: answer.header.revision ?? "0" };
    const current = answer.responses?.[0]?.response_range?.kvs?.[0];
    return { kind: "overtaken", current: current === undefined ? undefined : entryOf(current) };
  }
}

function wireRange({ from, to }: KeyRange): { key: string; range_end: string } {
  return { key: toBase64(from), range_end: toBase64(to) };
}
