import { randomBytes } from "node:crypto";
import type { LeaseId, Revision } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import { crc32c } from "@quorate/common/internal/crc32c";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { closingChecksum, combineCrc } from "../../src/backend/format/crc.js";
import { RecordDecoder } from "../../src/backend/format/record-decoder.js";
import { RecordEncoder } from "../../src/backend/format/record-encoder.js";
import { blankRecord, encodeRecord, keyOf } from "../../src/record/record.js";

const recordOf = (value: Uint8Array, lease?: bigint) =>
  Buffer.from(
    encodeRecord(new ByteSlab(), Buffer.from("key"), value, {
      createRevision: 2 as Revision,
      modRevision: 300 as Revision,
      version: 7,
      lease: lease as LeaseId | undefined,
    }),
  );

function encoded(record: Uint8Array): Buffer {
  const encoder = new RecordEncoder();
  encoder.encode(record, 0, record.length);
  return Buffer.from(encoder.bytes.subarray(encoder.start, encoder.end));
}

const strict = new RecordDecoder("db", { acceptsUnchecked: false });
const lenient = new RecordDecoder("db", { acceptsUnchecked: true });

describe("records of format 2", () => {
  it("come back as they were, around every length at which a varint grows", () => {
    const lengths = [0, 1, 127, 128, 2047, 2048, 16_382, 16_383, 16_384, 16_385, 2 ** 21 - 1, 2 ** 21];
    for (const length of lengths) {
      for (const lease of [undefined, -1n]) {
        const record = recordOf(Buffer.alloc(length, "pod"), lease);
        const stored = encoded(record);
        expect(stored.length < record.length, `${length} bytes`).toBe(length >= 2048);
        expect(record.equals(strict.decode(stored))).toBe(true);
        const outline = strict.decode(stored, { lengthsOnly: true });
        expect([outline.length, Buffer.from(keyOf(outline)).toString()]).toEqual([record.length, "key"]);
      }
    }
  });

  it("keep the lease that follows a compressed value, alone and in a join", () => {
    const endpoints = (seed: number) =>
      Array.from({ length: 60 }, (_, n) => ({
        host: `10.0.${(n * 37) % 251}.${(n * seed) % 241}`,
        zone: "eu-west-1a",
      }));
    const records = Array.from({ length: 420 }, (_, seed) => {
      const note = "qwertyuiopasdfghjklzxcvbnm0987654321QWERTY".slice(0, seed % 42);
      return recordOf(Buffer.from(JSON.stringify({ endpoints: endpoints(seed), note })), 1n << BigInt(seed % 63));
    });
    const stored = records.map(encoded);
    expect(stored.filter((bytes, i) => bytes.length >= (records[i] as Buffer).length)).toEqual([]);
    const joined = strict.decodeAll(Buffer.concat(stored)).records(0, records.length);
    for (const [i, record] of records.entries()) {
      expect([record.equals(strict.decode(stored[i] as Buffer)), record.equals(joined[i] as Buffer)]).toEqual([
        true,
        true,
      ]);
    }
  });

  it("are still decoded after a frame that zstd could not finish", () => {
    const record = recordOf(Buffer.from(JSON.stringify(Array.from({ length: 2000 }, (_, n) => n * n))), 5n);
    const stored = encoded(record);
    for (const offset of [stored.indexOf("28b52ffd", 0, "hex"), stored.length - 12]) {
      const wrong = Buffer.from(stored);
      wrong[offset] = (wrong[offset] as number) - 1; // the frame's magic number, or the original length
      wrong.writeUInt32LE(closingChecksum(wrong.subarray(0, -4)), wrong.length - 4);
      expect(() => strict.decode(wrong)).toThrow("mvcc/corrupt");
      expect(record.equals(strict.decode(stored))).toBe(true);
    }
  });

  it("are not compressed when the value is random", () => {
    const record = recordOf(randomBytes(14_000));
    expect(encoded(record).length).toBe(record.length + 5);
  });

  it("are told apart in a join, also from records of format 1", async () => {
    const value = fc.oneof(
      fc.uint8Array({ maxLength: 200 }),
      fc.nat(9000).map((length) => Buffer.alloc(length, "\n}q")),
    );
    const item = fc.tuple(fc.oneof(value.map(recordOf), fc.constant(Buffer.from(blankRecord))), fc.boolean());
    await fc.assert(
      fc.property(fc.array(item, { minLength: 1, maxLength: 12 }), (items) => {
        const join = () => Buffer.concat(items.map(([record, isOld]) => (isOld ? record : encoded(record))));
        const records = lenient.decodeAll(join()).records(0, 99);
        expect(records.map((record, i) => items[i]?.[0].equals(record))).toEqual(items.map(() => true));
        if (items.some(([, isOld]) => isOld)) expect(() => strict.decodeAll(join())).toThrow("mvcc/corrupt");
        else expect(strict.decodeAll(join()).length).toBe(items.length);
      }),
    );
  });

  it("are refused after any single bit has flipped, alone and in a join", () => {
    for (const value of [Buffer.from("small"), Buffer.alloc(5000, "compressible")]) {
      const stored = encoded(recordOf(value, 5n));
      for (let bit = 0; bit < stored.length * 8; bit++) {
        const flipped = Buffer.from(stored);
        flipped[bit >> 3] = (flipped[bit >> 3] as number) ^ (1 << (bit & 7));
        expect(() => strict.decode(flipped)).toThrow("mvcc/corrupt");
        expect(() => strict.decodeAll(Buffer.concat([stored, flipped, stored]))).toThrow("mvcc/corrupt");
      }
    }
  });
});

it("combines the CRCs of two pieces", async () => {
  await fc.assert(
    fc.property(fc.uint8Array(), fc.nat(100_000), (first, length) => {
      const second = Buffer.alloc(length, "second");
      expect(combineCrc(crc32c(first), crc32c(second), length)).toBe(crc32c(Buffer.concat([first, second])));
    }),
  );
});
