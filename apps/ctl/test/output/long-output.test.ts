import { createHash } from "node:crypto";
import { rpcs } from "@quorate/client";
import { quoteGoBytes } from "@quorate/common/internal";
import { KeyValue, RangeResponse, RangeStreamResponse, ResponseHeader } from "@quorate/proto";
import { expect, it } from "vitest";
import { getForms } from "../../src/commands/get.js";
import { lazyRangeCodec } from "../../src/commands/lazy-range-response.js";
import { type OutputFormat, printInFormat } from "../../src/output/forms.js";
import { OutputWriter } from "../../src/output/output-writer.js";
import { runFake } from "../fake-process-io.js";

const noise = (outputLength: number): Buffer => createHash("shake128", { outputLength }).update("seed").digest();
/** Characters of one to four bytes, so that some lie across the slices of a value. */
const text = Buffer.from(Array.from(noise(60_000), (byte) => ["a", "é", "€", "😀"][byte % 4]).join(""));
const values = [text, noise(70_001), ...Array.from({ length: 3000 }, (_, i) => noise(1 + (i % 50)))];
const kvs = values.map((value, i) => KeyValue.create({ key: Buffer.from(`k${i}`), version: 1n, value }));
const summary = { header: ResponseHeader.create({ revision: 3n }), more: true, count: 5000n };
const encoded = RangeResponse.encode({ ...summary, kvs });

const hex = (bytes: Uint8Array) => Array.from(bytes, (byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join("");
const base64 = (bytes: Uint8Array) => Buffer.from(bytes).toString("base64");
const fields = ({ key, value }: KeyValue) =>
  `"Key" : ${quoteGoBytes(key)}\n"CreateRevision" : 0\n"ModRevision" : 0\n"Version" : 1\n"Value" : ${quoteGoBytes(value)}\n"Lease" : 0\n`;
const pairs = kvs.map(({ key, value }) => ({ key: base64(key), version: 1, value: base64(value) }));

it.each<[OutputFormat, boolean, string | Uint8Array]>([
  ["simple", false, Buffer.concat(kvs.flatMap(({ key, value }) => [key, Buffer.of(10), value, Buffer.of(10)]))],
  ["simple", true, kvs.map(({ key, value }) => `${hex(key)}\n${hex(value)}\n`).join("")],
  ["json", false, `${JSON.stringify({ header: { revision: 3 }, kvs: pairs, more: true, count: 5000 })}\n`],
  ["protobuf", false, encoded],
  [
    "fields",
    false,
    `"ClusterID" : 0\n"MemberID" : 0\n"Revision" : 3\n"RaftTerm" : 0\n${kvs.map(fields).join("")}"More" : true\n"Count" : 5000\n`,
  ],
])("prints a long listing in short writes: %s, hex %s", (form, isHex, expected) => {
  const writes: Uint8Array[] = [];
  const page = new OutputWriter((bytes) => writes.push(bytes));
  printInFormat(page, getForms(lazyRangeCodec.decode(encoded), { valuesOnly: false }), form, { isHex });
  page.flush();
  expect(Buffer.concat(writes).equals(Buffer.from(expected))).toBe(true);
  expect(Math.max(...writes.map(({ length }) => length))).toBeLessThan(140_000);
});

it("prints the chunks of a stream as one response", async () => {
  const run = await runFake(["get", "k", "--prefix", "--stream", "-w", "protobuf"], {
    onStream(stream, message) {
      if (message === undefined) return;
      for (const chunk of [{ kvs: kvs.slice(0, 2) }, { kvs: kvs.slice(2) }, summary])
        stream.respond(RangeStreamResponse.encode({ rangeResponse: RangeResponse.create(chunk) }));
      stream.end();
    },
  });
  expect(Buffer.from(encoded).equals(run.stdoutBytes)).toBe(true);
});

it("prints nothing of a response that is cut short", async () => {
  const run = await runFake(["get", "k"], { answers: { [rpcs.range.path]: () => encoded.subarray(0, -20) } });
  expect([run.exitCode, run.stdout, run.stderr]).toEqual([1, "", expect.stringContaining("is not a")]);
});

it.each([false, true])("keeps texts and bytes of any length in order, flushing: %s", (flushes) => {
  const writes: Uint8Array[] = [];
  const page = new OutputWriter(flushes ? (bytes) => writes.push(bytes) : undefined);
  const characters = Array.from(text.toString());
  const lengths = [...Array.from({ length: 300 }, (_, i) => i), 30_000, 1, 60_000, 2];
  const parts = lengths.flatMap((length) => {
    const mixed = characters.slice(0, length).join("");
    return [`${"ascii".repeat(length % 5)}${mixed}`, noise(3 * length + 1), "€".repeat(length), "\n"];
  });
  for (const part of parts) {
    if (typeof part === "string") page.text(part);
    else page.bytes(part);
  }
  const expected = Buffer.concat(parts.map((part) => Buffer.from(part)));
  expect(Buffer.concat([...writes, page.toBytes()]).equals(expected)).toBe(true);
});
