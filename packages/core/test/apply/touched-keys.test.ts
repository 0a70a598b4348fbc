import { Compare, PutRequest, TxnRequest } from "@quorate/proto";
import type { Entry } from "@quorate/raft";
import { EntryField, encodeEntry } from "@quorate/state-machine";
import { expect, it } from "vitest";
import { touchedKeys } from "../../src/apply/touched-keys.js";

const entry = (field: number, body: Uint8Array) =>
  ({ kind: "normal", data: encodeEntry(field, body, { proposer: 1, serial: 1 }) }) as Entry;
const put = (key: string, bytes = 1) =>
  entry(EntryField.put, PutRequest.encode({ key: Buffer.from(key), value: new Uint8Array(bytes) }));

it("finds the keys of puts and comparisons, skips a malformed entry, and decodes a bounded amount", () => {
  const txn = entry(EntryField.txn, TxnRequest.encode({ compare: [Compare.create({ key: Buffer.from("b") })] }));
  const entries = [put("a"), entry(EntryField.txn, Uint8Array.of(10, 99)), txn, put("c", 300_000), put("d")];
  expect(Array.from(touchedKeys(entries), (key) => Buffer.from(key).toString())).toEqual(["a", "b"]);
});
