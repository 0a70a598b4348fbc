import { PutRequest, TxnRequest } from "@quorate/proto";
import type { Entry } from "@quorate/raft";
import { EntryField, viewEntry } from "@quorate/state-machine";

/** The most bytes of a batch of entries that are decoded. */
const decodedBytesMax = 262_144;

/** The keys that the first entries of a batch put or compare. It decodes them only as far as it is iterated. */
export function* touchedKeys(entries: readonly Entry[]): Generator<Uint8Array> {
  let bytes = 0;
  for (const { kind, data } of entries) {
    bytes += data.length;
    if (bytes > decodedBytesMax) return;
    if (kind === "normal" && data.length > 0) yield* keysOf(data);
  }
}

function keysOf(data: Uint8Array): Uint8Array[] {
  try {
    const { field, start, end } = viewEntry(data);
    if (field === EntryField.put) return [PutRequest.decode(data, start, end).key];
    if (field === EntryField.txn) return TxnRequest.decode(data, start, end).compare.map(({ key }) => key);
  } catch {
    // Apply decides what a malformed entry means.
  }
  return [];
}
