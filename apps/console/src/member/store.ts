import type { ReadonlySignal } from "@preact/signals";
import type { FirstKeys, RangeRead } from "@quorate/proto/internal/keys";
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

/**
 * The key-value API. Listings and counts cover only the keys that the user may read, because a member rejects any wider
 * range.
 */
export class Store {
  readonly #connection: Connection;
  readonly #permissionSet: ReadonlySignal<PermissionSet>;
  /** The default of `--max-txn-ops`, until a member rejects that many operations. */
  #operationsMax = 128;

  constructor(connection: Connection, permissionSet: ReadonlySignal<PermissionSet>) {
    this.#connection = connection;
    this.#permissionSet = permissionSet;
  }

  /** Reads the first `limit` keys of a range without values, and the total number of keys. */
  async keys(range: KeyRange, limit: number, options: RequestOptions = {}): Promise<FirstKeys> {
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

  /** As `keys` for several ranges, in one round trip. */
  async keysOfRanges(reads: readonly RangeRead[], options: RequestOptions = {}): Promise<readonly FirstKeys[]> {
    const [only] = reads;
    if (only !== undefined && reads.length === 1) return [await this.keys(only.range, only.limit, options)];
    const requests = reads.map(({ range, limit }) =>
      readableParts(this.#permissionSet.peek(), range).map((part) => ({ ...wireRange(part), limit, keys_only: true })),
    );
    const results = await this.#readAll(requests.flat(), options);
    return reads.map(({ limit }, at) => {
      const parts = results.splice(0, requests[at]?.length ?? 0);
      const count = parts.reduce((sum, part) => sum + part.count, 0);
      return { keys: parts.flatMap(({ keys }) => keys).slice(0, limit), count };
    });
  }

  /** Counts the keys in each range. */
  async counts(ranges: readonly KeyRange[], options: RequestOptions = {}): Promise<readonly number[]> {
    const parts = ranges.map((range) => readableParts(this.#permissionSet.peek(), range));
    const counts = await this.#count(parts.flat(), options);
    return parts.map(({ length }) => counts.splice(0, length).reduce((sum, count) => sum + count, 0));
  }

  async #count(ranges: readonly KeyRange[], options: RequestOptions): Promise<number[]> {
    const requests = ranges.map((range) => ({ ...wireRange(range), count_only: true }));
    return (await this.#readAll(requests, options)).map(({ count }) => count);
  }

  /** Executes range requests in as few transactions as the member allows. */
  async #readAll(requests: readonly object[], options: RequestOptions): Promise<FirstKeys[]> {
    const results: FirstKeys[] = [];
    while (results.length < requests.length) {
      const success = requests
        .slice(results.length, results.length + this.#operationsMax)
        .map((request) => ({ request_range: request }));
      try {
        const { responses = [] } = await this.#connection.call<TxnResponse>("kv/txn", { success }, options);
        for (const at of success.keys()) {
          const { kvs = [], count = 0 } = responses[at]?.response_range ?? {};
          results.push({ keys: kvs.map(({ key }) => fromBase64(key)), count: Number(count) });
        }
      } catch (error) {
        const isTooMany = error instanceof RejectionError && error.message.includes("too many operations");
        if (success.length === 1 || !isTooMany) throw error;
        this.#operationsMax = Math.ceil(success.length / 2);
      }
    }
    return results;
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
