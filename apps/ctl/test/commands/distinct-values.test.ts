// The rule: two different values never look the same. Each run shows a family of similar values, because two that are
// drawn independently would hardly ever collide.
import { deflateRawSync } from "node:zlib";
import { KeyValue } from "@quorate/proto";
import { encode } from "cborg";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { rowOfPut, valuePreview } from "../../src/commands/history/log-rows.js";
import { diffPairs } from "../../src/commands/history/text-diff.js";
import { valueLines } from "../../src/commands/history/values/value-text.js";
import { envelope, message, varint } from "./protobuf-values.js";

const numRuns = process.env.QUORATE_TESTS === "quick" ? 8 : 60;
const key = Buffer.from("/registry/a");
const pair = (value: Uint8Array) => KeyValue.create({ key, value, version: 1n });
const latin1 = (text: string): Buffer => Buffer.from(text, "latin1");

/** Pieces that look like each other, like an escape, or like a part of the decoders' own notation. */
const pieces = ["1", "a", " ", "\n", "\r", "\x1b", "\\x1b", "\\n", "\\", '"', "=", "\u200b", "é", "2: 1", "type: "];
const text = fc.array(fc.constantFrom(...pieces), { maxLength: 2 }).map((parts) => parts.join(""));

function protobuf(depth: number, numbers = [1, 2]): fc.Arbitrary<Buffer> {
  const scalar = fc.oneof(fc.constantFrom(0, 1, ""), text);
  const value = depth === 0 ? scalar : fc.oneof(scalar, { arbitrary: protobuf(depth - 1), weight: 2 });
  return fc.array(fc.tuple(fc.constantFrom(...numbers), value), { maxLength: 2 }).map((fields) => message(...fields));
}
const object = (metadata: Buffer, spec: Buffer): Buffer => envelope("v1", "Pod", message([1, metadata], [2, spec]));

const { document } = fc.letrec((tie) => ({
  document: fc.oneof(
    { maxDepth: 2 },
    fc.oneof(text, fc.constantFrom(1, 1.5, 2 ** 53, null, true, "true", "null")),
    fc.array(tie("document"), { maxLength: 2 }),
    fc.dictionary(text, tie("document"), { maxKeys: 2, noNullPrototype: true }),
  ),
}));

/** Values whose difference must be readable, so their hashes do not count. */
const readable: Record<string, fc.Arbitrary<Buffer>> = {
  "protobuf fields": protobuf(2).map((spec) => object(message([1, "a"]), spec)),
  "protobuf lists": fc
    .array(fc.array(fc.constantFrom(1, 2), { maxLength: 2 }), { maxLength: 3 })
    .map((entries) =>
      entries.map((numbers) => [2, message(...numbers.map((number) => [number, "a"] as const))] as const),
    )
    .map((entries) => object(message([1, "a"]), message(...entries))),
  "protobuf metadata": protobuf(1, [1, 2, 3, 8, 11, 12]).map((metadata) => object(metadata, message([1, 1]))),
  JSON: fc
    .tuple(document, fc.constantFrom(0, 1, 2), fc.constantFrom("", "\n"))
    .map(([spec, indent, end]) => Buffer.from(JSON.stringify({ spec }, null, indent) + end)),
  CBOR: document.map((spec) => Buffer.concat([latin1("\xd9\xd9\xf7"), encode({ spec })])),
  text: text.map((value) => Buffer.from(value)),
};

const compressed = (plain: Buffer): Buffer =>
  Buffer.concat([latin1("\0k8s\x01...."), Buffer.from(varint(plain.length)), deflateRawSync(plain)]);

/** A value in other wrappings and encodings, with damage at each byte, and its own text as a value. */
async function relativesOf(value: Buffer, byte: number): Promise<Buffer[]> {
  const wrapped = [value, compressed(value), Buffer.concat([latin1("k8s:enc:aescbc:v1:a:"), value])];
  const shown = await Promise.all(wrapped.map(async (one) => Buffer.from((await valueLines(pair(one))).join("\n"))));
  const splice = (at: number, removed: number, ...added: number[]) =>
    Buffer.from([...value].toSpliced(at, removed, ...added));
  const damaged = [...value].flatMap((old, at) => [splice(at, 1, byte), splice(at, 1, old | 0x80, 0), splice(at, 1)]);
  const long = ["a", "b"].map((end) => Buffer.concat([value, Buffer.from(" ".repeat(1100) + end)]));
  return [...wrapped, ...shown, ...damaged, ...long];
}

const views: Record<string, (value: Buffer) => Promise<string>> = {
  "get --decode": async (value) => (await valueLines(pair(value))).join("\n"),
  "diff of a new key": async (value) => (await diffPairs(undefined, pair(value))).join("\n"),
  log: async (value) => valuePreview(await rowOfPut(key, pair(value))),
};

async function expectDistinct(values: readonly Buffer[], show: (value: Buffer) => Promise<string>): Promise<void> {
  const seen = new Map<string, string>();
  for (const value of values) {
    // Nobody sees white space at the end of a line.
    const shown = (await show(value)).replace(/[ \t]+$/gm, "");
    const hex = value.toString("hex");
    if (/[^\P{C}\n\t]/u.test(shown)) throw new Error(`${hex} is shown with a control character`);
    if ((seen.get(shown) ?? hex) !== hex) throw new Error(`${seen.get(shown)} and ${hex} are both shown as:\n${shown}`);
    seen.set(shown, hex);
  }
}

it.each(Object.entries(views))("%s tells apart texts that a terminal draws alike", async (_, show) => {
  const invisible = ["a", "a\ufe0f", "a\u3164", "a\u2800"];
  const equivalent = ["\u00e9", "e\u0301", "\u00c5", "\u212b", "\uac00", "\u1100\u1161"];
  const values = [...invisible, ...equivalent].map((text) => Buffer.from(text));
  await expectDistinct(values, async (value) => (await show(value)).normalize().replace(/\p{DI}|\u2800/gu, ""));
  const ordinary = "Grüße, 가, 日本語, हिन्दी";
  expect(await show(Buffer.from(ordinary))).toMatch(new RegExp(`^\\+?${ordinary}$`, "m"));
});

describe.each(Object.entries(readable))("different values of %s", (kind, values) => {
  it("differ in what can be read", async () => {
    const property = fc.asyncProperty(fc.array(values, { minLength: 100, maxLength: 100 }), async (family) => {
      for (const [name, show] of Object.entries(views)) {
        await expectDistinct(family, async (value) => {
          const shown = await show(value);
          return name === "log" ? shown : shown.replace(/^.?\(CBOR, .*/m, "");
        });
      }
    });
    await fc.assert(property, { numRuns });
  });

  it("give a diff whose sides differ", async () => {
    const property = fc.asyncProperty(values, values, async (from, to) => {
      const lines = (await diffPairs(pair(from), pair(to))).filter((line) => !line.includes("(CBOR, "));
      const side = (other: string) =>
        lines.filter((line) => !line.startsWith(other)).map((line) => line.slice(1).trimEnd());
      // The note about a final line break follows the line of its side.
      const hasNote = lines.some((line) => line.startsWith("\\"));
      expect(!hasNote && side("+").join("\n") === side("-").join("\n"), kind).toBe(from.equals(to));
    });
    await fc.assert(property, { numRuns: 10 * numRuns });
  });

  it("differ from their damaged, compressed, encrypted and decoded forms", async () => {
    const property = fc.asyncProperty(values, fc.nat(255), async (value, byte) => {
      const family = await relativesOf(value, byte);
      for (const show of Object.values(views)) await expectDistinct(family, show);
    });
    await fc.assert(property, { numRuns });
  });
});
