import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { jsonCodecOf, ProtoError, toJson } from "../../src/index.js";
import { messageArbitrary } from "../message-arbitrary.js";

const numRuns = Number(process.env.RUNS ?? 300);
const name = "etcdserverpb.TxnRequest";
const codec = jsonCodecOf(name);

/** True, false when it is refused as it should be; anything else thrown is a failure. */
function isTaken(json: string): boolean {
  try {
    codec.parse(json);
    return true;
  } catch (error) {
    if (error instanceof ProtoError && error.fault.code === "proto/json") return false;
    throw error;
  }
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** What JSON is made of, so that broken texts are nearly right. */
const chunk = fc.constantFrom("{", "}", "[", "]", ",", ":", '"', "\\", "\\u12", "0", "-", ".", "e", "null", "tru", " ");

describe("random texts", () => {
  it("refuses a broken text, or takes a part of it that is JSON", async () => {
    const broken = fc.tuple(messageArbitrary(name), fc.array(fc.tuple(fc.nat(), fc.nat(3), chunk), { maxLength: 3 }));
    await fc.assert(
      fc.property(broken, ([message, edits]) => {
        let json = JSON.stringify(toJson(name, message, { fieldNames: "proto" }));
        for (const [place, removed, inserted] of edits) {
          const at = place % (json.length + 1);
          json = json.slice(0, at) + inserted + json.slice(at + removed);
        }
        if (!isTaken(json)) return;
        const ends = [...json.matchAll(/\}/g)].map(({ index }) => json.slice(0, index + 1));
        expect(ends.some(isJson)).toBe(true);
      }),
      { numRuns },
    );
  });

  it("takes any JSON where nobody looks at it", async () => {
    await fc.assert(
      fc.property(fc.jsonValue({ maxDepth: 8 }), (value) => {
        expect(isTaken(JSON.stringify({ unknown: value }, undefined, 1))).toBe(true);
      }),
      { numRuns },
    );
  });
});
