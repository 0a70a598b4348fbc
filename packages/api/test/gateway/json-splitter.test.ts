import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { JsonSplitter } from "../../src/gateway/json-splitter.js";

const numRuns = Number(process.env.RUNS ?? 300);
const text = (messages: readonly Uint8Array[]): string[] => messages.map((one) => Buffer.from(one).toString());

/** Pushes bytes in pieces, and writes over each piece afterwards. */
function pushCut(messages: JsonSplitter, bytes: Buffer, cuts: readonly number[]): string[] {
  const places = [0, ...cuts.map((cut) => cut % (bytes.length + 1)).sort((a, b) => a - b), bytes.length];
  return places.slice(1).flatMap((end, index) => {
    const chunk = Buffer.from(bytes.subarray(places[index], end));
    const whole = text(messages.push(chunk));
    chunk.fill(0);
    return whole;
  });
}

describe("JsonSplitter", () => {
  it("finds the same objects wherever the bytes are cut", async () => {
    const objects = fc.array(fc.dictionary(fc.string({ unit: "binary" }), fc.jsonValue()), { maxLength: 5 });
    await fc.assert(
      fc.property(
        objects,
        fc.array(fc.nat(), { maxLength: 6 }),
        fc.constantFrom("", " ", "\r\n"),
        (given, cuts, space) => {
          const sent = given.map((one) => JSON.stringify(one));
          const messages = new JsonSplitter({ bytesMax: 1_000_000 });
          expect(pushCut(messages, Buffer.from(sent.join(space) + space), cuts)).toEqual(sent);
          expect([messages.isBroken, messages.heldBytes]).toEqual([false, 0]);
        },
      ),
      { numRuns },
    );
  });

  it("buffers no more than its limit for any input", async () => {
    const noise = fc.array(fc.constantFrom("{", "}", "[", "]", '"', "\\", "a", " ", "{}"), { maxLength: 200 });
    await fc.assert(
      fc.property(noise, fc.array(fc.nat(), { maxLength: 6 }), (parts, cuts) => {
        const messages = new JsonSplitter({ bytesMax: 20 });
        for (const one of pushCut(messages, Buffer.from(parts.join("")), cuts))
          expect(one.length).toBeLessThanOrEqual(20);
        expect(messages.heldBytes).toBeLessThanOrEqual(20);
        if (messages.isBroken) expect(messages.push(Buffer.from("{}"))).toEqual([]);
      }),
      { numRuns },
    );
  });
});
