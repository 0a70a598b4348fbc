// Derives the key prefix to which a request's load is attributed. Prefixes are Latin-1 strings: one character for each
// byte.
import { VarintReader } from "@quorate/common/internal";
import type { ToCore } from "@quorate/core/contract";
import type { KeyRange } from "@quorate/mvcc";
import { EntryField, fieldOf } from "@quorate/state-machine";

const prefixBytesMax = 128;
const levelsMax = 2;
/** A number, a hash or a UUID. */
const identifier = /^(?:\d+|[\da-f-]{16,})$/i;
/** Letters, and the separator that follows them. */
const firstWord = /^\/?_*[a-z]*[-:_.|#]?/i;

/**
 * The prefix that a key counts toward: its first two directories, as in `/registry/pods/` and Patroni's
 * `/service/cluster/`. A directory with a dot in its name is not counted, so Kubernetes custom resources get
 * `/registry/cilium.io/ciliumnodes/`. An `identifier` ends the prefix. A key without directories counts toward its
 * first word, such as `user:`.
 */
export function prefixOf(key: Uint8Array): string {
  // `Buffer` is avoided, because reading `key.buffer` would make V8 allocate an ArrayBuffer for a small array.
  const text: string = Reflect.apply(
    String.fromCharCode,
    undefined,
    key.length > prefixBytesMax ? key.subarray(0, prefixBytesMax) : key,
  );
  let end = 0;
  for (let level = 0, start = text.startsWith("/") ? 1 : 0; level < levelsMax; start = end) {
    const slash = text.indexOf("/", start);
    if (slash < 0) break;
    const name = text.slice(start, slash);
    if (end > 0 && identifier.test(name)) break;
    if (!name.includes(".")) level++;
    end = slash + 1;
  }
  return end > 0 ? text.slice(0, end) : (firstWord.exec(text)?.[0] ?? "");
}

export function parentOfPrefix(prefix: string): string {
  return prefix.slice(0, prefix.slice(0, -1).lastIndexOf("/") + 1);
}

export function startOf(range: KeyRange): Uint8Array {
  return range.kind === "key" ? range.key : range.start;
}

/** The first key that a request names, if any. The rest of the request is not decoded. */
export function firstKeyOf(request: ToCore): Uint8Array | undefined {
  switch (request.kind) {
    case "range":
    case "range-stream":
      return startOf(request.query.range);
    case "read-txn":
      return keyOfTxn(request.request);
    case "watch-request":
      return bytesField(bytesField(request.request, 1), 1);
    case "propose": {
      const field = fieldOf(request.entry);
      const body = bytesField(request.entry, field);
      if (field === EntryField.txn) return keyOfTxn(body);
      return field === EntryField.put || field === EntryField.deleteRange ? bytesField(body, 1) : undefined;
    }
    default:
      return undefined;
  }
}

const txnField = { compare: 1, success: 2, failure: 3 } as const;
const operationField = { range: 1, put: 2, deleteRange: 3, txn: 4 } as const;
const compareKeyField = 3;

/** Prefers the key of an operation to that of a comparison, which often tests a lock under an unrelated prefix. */
function keyOfTxn(outermost: Uint8Array | undefined): Uint8Array | undefined {
  for (let txn = outermost; txn !== undefined;) {
    const operation = bytesField(txn, txnField.success) ?? bytesField(txn, txnField.failure);
    if (operation === undefined) return bytesField(bytesField(txn, txnField.compare), compareKeyField);
    const { range, put, deleteRange } = operationField;
    const simple = bytesField(operation, put) ?? bytesField(operation, range) ?? bytesField(operation, deleteRange);
    if (simple !== undefined) return bytesField(simple, 1);
    txn = bytesField(operation, operationField.txn);
  }
  return undefined;
}

/** The first length-delimited field of a protobuf message with this number. It accepts any bytes. */
function bytesField(message: Uint8Array | undefined, field: number): Uint8Array | undefined {
  if (message === undefined) return undefined;
  const reader = new VarintReader(message);
  while (reader.at < message.length) {
    const tag = reader.next();
    const value = reader.next();
    if (tag === field * 8 + 2) return message.subarray(reader.at, reader.at + value);
    if (tag % 8 === 2) reader.at += value;
    else if (tag % 8 !== 0) break;
  }
  return undefined;
}
