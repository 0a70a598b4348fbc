import type { ReadonlySignal } from "@preact/signals";
import { type ByteString, fromBase64, toBase64 } from "@quorate/proto/internal/values";
import type { KeyRange } from "../bytes/key-range.js";
import type { RequestOptions, Connection } from "./connection.js";
import { RejectionError } from "./gateway.js";
import type { RangeResponse, TxnResponse, WatchResponse, WireKey } from "./messages.js";
import { type PermissionSet, readableParts } from "./permissions.js";

/** A key-value pair with its metadata, like etcd's `KeyValue`. */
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

/** The result of a compare-and-swap. "overtaken" means that another client modified the key first. */
export type WriteResult =
  Readonly<{ kind: "done"; revision: string }> | Readonly<{ kind: "overtaken"; current: Entry | undefined }>;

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

/**
 * The key-value API. Listings and counts cover only the keys that the user may read, because a member rejects any wider
 * range.
 */
export class Store {
  readonly #connection: Connection;
  readonly #permissionSet: ReadonlySignal<PermissionSet>;

  constructor(connection: Connection, permissionSet: ReadonlySignal<PermissionSet>) {
    this.#connection = connection;
    this.#permissionSet = permissionSet;
  }

  /** Reads the first `limit` keys of a range without values, and the total number of keys. */
  async keys(range: KeyRange, limit: number, options: RequestOptions = {}): Promise<Keys> {
    const parts = readableParts(this.#permissionSet.peek(), range);
    const counts = parts.length > 1 ? await this.#count(parts, options) : [];
    const keys: ByteString[] = [];
    let total = 0;
    for (const [at, part] of parts.entries()) {
      if (counts[at] === 0 || keys.length >= limit) total += counts[at] ?? 0;
      else {
        const request = { ...wireRange(part), limit: limit - keys.length, keys_only: true };
        const { kvs = [], count } = await this.#connection.call<RangeResponse>("kv/range", request, options);
        keys.push(...kvs.map(({ key }) => fromBase64(key)));
        total += Number(count ?? 0);
      }
    }
    return { keys, count: total };
  }

  /** Counts the keys in each range. */
  async counts(ranges: readonly KeyRange[], options: RequestOptions = {}): Promise<readonly number[]> {
    const parts = ranges.map((range) => readableParts(this.#permissionSet.peek(), range));
    const counts = await this.#count(parts.flat(), options);
    return parts.map(({ length }) => counts.splice(0, length).reduce((sum, count) => sum + count, 0));
  }

  /** Counts in as few transactions as the member allows. */
  async #count(ranges: readonly KeyRange[], options: RequestOptions): Promise<number[]> {
    const counts: number[] = [];
    for (let size = operationsMax; counts.length < ranges.length;) {
      const success = ranges
        .slice(counts.length, counts.length + size)
        .map((range) => ({ request_range: { ...wireRange(range), count_only: true } }));
      try {
        const { responses = [] } = await this.#connection.call<TxnResponse>("kv/txn", { success }, options);
        counts.push(...success.map((_, at) => Number(responses[at]?.response_range?.count ?? 0)));
      } catch (error) {
        if (size === 1 || !(error instanceof RejectionError && error.message.includes("too many operations")))
          throw error;
        size /= 2;
      }
    }
    return counts;
  }

  /** @param revision the revision to read at. Default: the current one. */
  async read(key: ByteString, revision?: number, options: RequestOptions = {}): Promise<Entry | undefined> {
    const request = { key: toBase64(key), ...(revision === undefined ? {} : { revision }) };
    const { kvs = [] } = await this.#connection.call<RangeResponse>("kv/range", request, options);
    return kvs[0] === undefined ? undefined : entryOf(kvs[0]);
  }

  /**
   * Watches a key from a revision, with previous values. A response without events signals that the watch has caught
   * up. The stream runs until `stop` is aborted.
   */
  watch(key: ByteString, from: number, stop: AbortSignal): AsyncIterable<WatchResponse> {
    const create = { create_request: { key: toBase64(key), start_revision: from, prev_kv: true } };
    return this.#connection.stream<WatchResponse>("watch", [create, { progress_request: {} }], stop);
  }

  /** Writes a key unconditionally. Unlike a compare-and-swap, this needs no read permission. */
  async overwrite(key: ByteString, value: ByteString): Promise<void> {
    await this.#connection.call("kv/put", { key: toBase64(key), value: toBase64(value) }, { repeat: "once" });
  }

  /**
   * Writes a key if its `modRevision` is still `expectedRevision`, which is "0" for an absent key. If a response is
   * lost, the retry finds the key changed by the first attempt. Only then does a key that is already as requested count
   * as success.
   */
  async put(
    { key, value, lease }: { key: ByteString; value: ByteString; lease?: "keep" | "none" },
    expectedRevision: string,
  ): Promise<WriteResult> {
    const put = { key: toBase64(key), value: toBase64(value), ...(lease === "keep" ? { ignore_lease: true } : {}) };
    let wasRetried = false;
    const onRetry = (): void => {
      wasRetried = true;
    };
    const change = await this.#compareAndSwap(key, expectedRevision, { request_put: put }, { onRetry });
    const current = wasRetried && change.kind === "overtaken" ? change.current : undefined;
    const isAsRequested = current?.value === value && (lease === "keep" || current.lease === undefined);
    return isAsRequested ? { kind: "done", revision: current.modRevision } : change;
  }

  /** Deletes a key if its `modRevision` is still `expectedRevision`. */
  async delete(key: ByteString, expectedRevision: string): Promise<WriteResult> {
    const change = await this.#compareAndSwap(key, expectedRevision, { request_delete_range: { key: toBase64(key) } });
    return change.kind === "overtaken" && change.current === undefined ? { kind: "done", revision: "0" } : change;
  }

  async #compareAndSwap(
    key: ByteString,
    expectedRevision: string,
    request: unknown,
    options: RequestOptions = {},
  ): Promise<WriteResult> {
    const compare = [{ key: toBase64(key), target: "MOD", result: "EQUAL", mod_revision: expectedRevision }];
    const failure = [{ request_range: { key: toBase64(key) } }];
    const response = await this.#connection.call<TxnResponse>(
      "kv/txn",
      { compare, success: [request], failure },
      options,
    );
    if (response.succeeded === true) return { kind: "done", revision: response.header.revision ?? "0" };
    const current = response.responses?.[0]?.response_range?.kvs?.[0];
    return { kind: "overtaken", current: current === undefined ? undefined : entryOf(current) };
  }
}

function wireRange({ from, to }: KeyRange): { key: string; range_end: string } {
  return { key: toBase64(from), range_end: toBase64(to) };
}
