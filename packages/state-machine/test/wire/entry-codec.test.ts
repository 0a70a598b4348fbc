import { varintLength, writeVarint } from "@quorate/common/internal";
import type { AuthRevision } from "@quorate/auth";
import { InternalRaftRequest, PutRequest } from "@quorate/proto";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { EntryField, encodeEntry, addIdentity, identityOfEntry, viewEntry } from "../../src/wire/entry-codec.js";

const serials = fc.oneof(fc.integer({ min: 0, max: 2 ** 48 - 1 }), fc.integer({ min: 0, max: 300 }));
const members = fc.integer({ min: 0, max: 0xffff });

describe("encodeEntry", () => {
  it("writes what the protobuf codec of the internal request writes, for any id", async () => {
    await fc.assert(
      fc.property(members, serials, fc.uint8Array({ maxLength: 400 }), (proposer, serial, value) => {
        const put = PutRequest.create({ key: new Uint8Array([1]), value });
        const ID = (BigInt(proposer) << 48n) | BigInt(serial);
        const entry = encodeEntry(EntryField.put, PutRequest.encode(put), { proposer, serial });
        const header = { ID, username: "", authRevision: 0n };
        expect(Buffer.from(entry)).toEqual(
          Buffer.from(InternalRaftRequest.encode({ put, header: ID === 0n ? { ...header, ID: 0n } : header })),
        );
      }),
      {
        examples: [
          [1, 0, new Uint8Array(0)],
          [0xffff, 2 ** 48 - 1, new Uint8Array(3)],
          [0, 1, new Uint8Array(0)],
        ],
      },
    );
  });

  it("copies the request, so that the caller may use its buffer again", () => {
    const body = new Uint8Array([10, 1, 97]);
    const entry = encodeEntry(EntryField.put, body, { proposer: 1, serial: 1 });
    body.fill(0);
    expect(entry.subarray(2, 5)).toEqual(new Uint8Array([10, 1, 97]));
  });
});

describe("encodeEntry with room around the request", () => {
  it("writes the same bytes without moving the request, for any field and id", async () => {
    const fields = fc.constantFrom(...Object.values(EntryField));
    await fc.assert(
      fc.property(fields, members, serials, fc.uint8Array({ maxLength: 300 }), (field, proposer, serial, body) => {
        const memory = new Uint8Array(body.length + 64).fill(255);
        memory.set(body, 32);
        const entry = encodeEntry(field, memory.subarray(32, 32 + body.length), { proposer, serial }, 32);
        expect(entry.buffer).toBe(memory.buffer);
        expect(entry).toEqual(encodeEntry(field, body, { proposer, serial }));
      }),
    );
  });
});

describe("viewEntry", () => {
  it("finds the request and the id of every entry", async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom(...Object.values(EntryField)),
        members,
        serials,
        fc.uint8Array(),
        (field, proposer, serial, body) => {
          const data = encodeEntry(field, body, { proposer, serial });
          const view = viewEntry(data);
          expect(view).toMatchObject({ field, proposer, serial });
          expect(data.subarray(view.start, view.end)).toEqual(body);
        },
      ),
    );
  });

  it("knows a leader's empty entry", () => {
    expect(viewEntry(new Uint8Array(0)).field).toBe(0);
  });

  it("stops at an entry whose request goes beyond its end", () => {
    const data = encodeEntry(EntryField.put, new Uint8Array(10), { proposer: 1, serial: 1 });
    expect(() => viewEntry(data.subarray(0, 5))).toThrow("broken invariant: a request ends inside its entry");
  });
});

describe("writeVarint", () => {
  it("writes whole numbers up to 2^53 as long as varintLength says", async () => {
    await fc.assert(
      fc.property(fc.maxSafeNat(), (value) => {
        const out = new Uint8Array(10);
        const end = writeVarint(out, 0, value);
        expect(end).toBe(varintLength(value));
        let read = 0n;
        for (let i = end - 1; i >= 0; i--) read = (read << 7n) | BigInt((out[i] as number) & 0x7f);
        expect(read).toBe(BigInt(value));
      }),
    );
  });
});

describe("addIdentity", () => {
  it("writes what a protobuf encoder would, for names of any length and ids of any size", async () => {
    const name = fc.oneof(fc.string({ unit: "grapheme", maxLength: 20 }), fc.constant("n".repeat(200)));
    await fc.assert(
      fc.property(name, members, serials, fc.integer({ min: 1 }), (user, proposer, serial, revision) => {
        const put = PutRequest.create({ key: new Uint8Array([1]) });
        const identity = { user, revision: revision as AuthRevision };
        const signed = addIdentity(encodeEntry(EntryField.put, PutRequest.encode(put), { proposer, serial }), identity);
        const view = viewEntry(signed);
        expect([view.proposer, view.serial, identityOfEntry(signed, view)]).toEqual([proposer, serial, identity]);
        const header = {
          ID: (BigInt(proposer) << 48n) | BigInt(serial),
          username: user,
          authRevision: BigInt(revision),
        };
        if (header.ID === 0n) return; // left out by the encoder, never given away
        expect(Buffer.from(signed)).toEqual(Buffer.from(InternalRaftRequest.encode({ put, header })));
      }),
      { numRuns: 500 },
    );
  });

  it("reads a revision of 64 bits as a safe integer", () => {
    const header = { ID: 1n, username: "ann", authRevision: 2n ** 63n };
    const entry = InternalRaftRequest.encode({ put: PutRequest.create({ key: Uint8Array.of(1) }), header });
    expect(viewEntry(entry).authRevision).toBe(Number.MAX_SAFE_INTEGER);
  });
});
