// Translates the reads and writes of a KeyValueStore into those of the underlying store.
import { checkBytes, checkInteger, checkType, type Revision } from "@quorate/common";
import { checkOptionNames, toBytes } from "@quorate/common/internal";
import { readKey, readRange } from "./decoded.js";
import type { KeyValueReader, KeyValueTransaction } from "./key-value-types.js";
import type { Mvcc, WriteTransaction } from "../mvcc.js";
import { prefixRange } from "./prefix-range.js";
import type { KeyRange } from "../record/key-range.js";

/** Converts values to and from stored bytes. `name` is what an error message calls the argument. */
export type Codec<Value> = Readonly<{
  encode(value: Value, name: string): Uint8Array;
  decode(bytes: Uint8Array): Value;
}>;

// Bytes that are not UTF-8 cause an error instead of being replaced, and a byte order mark is kept.
const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export const textCodec: Codec<string> = {
  encode(value, name) {
    checkType(value, name, "string");
    return toBytes(value, name);
  },
  decode: (bytes) => utf8.decode(bytes),
};

export const bytesCodec: Codec<Uint8Array> = {
  encode(value, name) {
    checkBytes(value, name);
    // The store keeps a reference to a large value, and the caller may reuse its buffer.
    return new Uint8Array(value);
  },
  decode: (bytes) => bytes,
};

export function rangeOfPrefix(prefix: string): KeyRange {
  return prefixRange(textCodec.encode(prefix, "prefix"));
}

/** The keys with the prefix that sort after `after`, which need not exist or have the prefix. */
function rangeAfter(prefix: string, after: string | undefined): KeyRange {
  const range = rangeOfPrefix(prefix);
  if (after === undefined || range.kind !== "span") return range;
  const start = Buffer.concat([textCodec.encode(after, "options.after"), new Uint8Array(1)]);
  return Buffer.compare(start, range.start) > 0 ? { ...range, start } : range;
}

export function readerOf<Value>(source: Pick<Mvcc, "range">, codec: Codec<Value>): KeyValueReader<Value> {
  return {
    get(key, options = {}) {
      checkOptionNames(options, ["revision"]);
      const entry = readKey(source, textCodec.encode(key, "key"), revisionOf(options));
      return entry && codec.decode(entry.value);
    },
    list(prefix = "", options = {}) {
      checkOptionNames(options, ["revision", "limit", "after"]);
      const [revision, limit] = [revisionOf(options), options.limit];
      if (limit !== undefined) checkInteger(limit, "options.limit", 1);
      const { entries } = readRange(source, { range: rangeAfter(prefix, options.after), revision, limit });
      return entries.map(({ key, value, createRevision, modRevision, version }) => ({
        key: textCodec.decode(key),
        value: codec.decode(value),
        createRevision,
        modRevision,
        version,
      }));
    },
  };
}

export function transactionOf<Value>(transaction: WriteTransaction, codec: Codec<Value>): KeyValueTransaction<Value> {
  const remove = (range: KeyRange): number => transaction.deleteRange(range, { wantPrevious: false }).deleted;
  return {
    ...readerOf(transaction, codec),
    put(key, value) {
      transaction.put({ key: textCodec.encode(key, "key"), value: codec.encode(value, "value"), lease: undefined });
    },
    delete: (key) => remove({ kind: "key", key: textCodec.encode(key, "key") }) > 0,
    deletePrefix: (prefix) => remove(rangeOfPrefix(prefix)),
  };
}

function revisionOf(options: Readonly<{ revision?: number }>): Revision | undefined {
  if (options.revision !== undefined) checkInteger(options.revision, "options.revision", 1);
  return options.revision as Revision | undefined;
}
