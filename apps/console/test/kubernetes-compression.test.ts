import { createHash } from "node:crypto";
import { deflateRawSync } from "node:zlib";
import { type ByteString, decompress, isCompressed } from "@quorate/proto/internal/values";
import { expect, it } from "vitest";

const plain = createHash("shake256", { outputLength: 10_000 }).digest("hex");
const length = "\xa0\x9c\x01"; // 20,000
const deflated = deflateRawSync(plain, { level: 1 }).toString("latin1");
const frame = (algorithm: number, body: string) => `\0k8s${String.fromCharCode(algorithm)}CRC.${body}` as ByteString;

it("reads stored and deflated objects", async () => {
  for (const value of [frame(0, plain), frame(1, length + deflated)]) {
    expect([isCompressed(value), await decompress(value)]).toEqual([true, plain]);
  }
  expect(["\0k8s", "k8s\0 and more"].map((value) => isCompressed(value as ByteString))).toEqual([false, false]);
});

it.each([
  ["an unknown algorithm", frame(2, length + deflated)],
  ["no body", frame(1, "")],
  ["a truncated body", frame(1, length + deflated.slice(0, -9))],
  ["more bytes than declared", frame(1, `\x05${deflated}`)],
  ["fewer bytes than declared", frame(1, `\xff\xff\x7f${deflated}`)],
])("only names a value with %s", async (_name, value) => {
  expect([isCompressed(value), await decompress(value)]).toEqual([true, undefined]);
});
