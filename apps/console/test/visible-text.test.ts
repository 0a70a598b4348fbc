import { type ByteString, fromArray, fromText, toText } from "@quorate/proto/internal/values";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { charactersOf, parseTypedBytes, visibleText } from "../src/bytes/visible-text.js";

/** Random bytes hardly ever look like an escape, so pieces of escapes are mixed in. */
const anyBytes = fc
  .array(
    fc.oneof(
      fc.uint8Array({ maxLength: 4 }).map(fromArray),
      fc.string({ unit: "binary", maxLength: 2 }).map(fromText),
      fc.constantFrom("\\", "\\x", "x", "5c", "4", "Ff", "\\u{", "202e", "d800", "110000", "}", "n", "t", "\n", " "),
    ),
    { maxLength: 12 },
  )
  .map((chunks) => chunks.join("") as ByteString);

describe("visibleText", () => {
  it.each([
    ["\x1b[31mred\x07\nline\ttab\r", "\\x1b[31mred\\x07\\x0aline\\x09tab\\x0d"],
    [fromText("\u202egpj.exe"), "\\u{202e}gpj.exe"],
    [fromText("no\u00a0break 键"), "no\\u{a0}break 键"],
    ["x\xe9\x94y\xf0\x9f", "x\\xe9\\x94y\\xf0\\x9f"],
    ["D:\\temp\\new", "D:\\temp\\new"],
    ["C:\\x64\\u{41}", "C:\\x5cx64\\x5cu{41}"],
  ])("shows %j as %j", (bytes, text) => {
    expect(visibleText(bytes as ByteString)).toBe(text);
  });

  it("leaves the backslashes, tabs and line breaks of a value as they are", () => {
    expect(visibleText(fromText("\\x41\t\n\r"), "block")).toBe("\\x41\t\n\\x0d");
  });

  it("shows any bytes as a visible text that parseTypedBytes reads back", async () => {
    const property = fc.property(anyBytes, (bytes) => {
      const text = visibleText(bytes);
      expect(text).not.toMatch(/[\p{C}\p{Zl}\p{Zp}]/u);
      expect(parseTypedBytes(text)).toBe(bytes);
    });
    await fc.assert(property, { numRuns: 5000 });
  });
});

describe("charactersOf", () => {
  it("finds the characters that the platform's decoder finds", async () => {
    const property = fc.property(anyBytes, (bytes) => {
      const parts = [...charactersOf(bytes)];
      const decoded = Buffer.from(bytes, "latin1").toString();
      const found = parts.filter((one) => typeof one === "string").join("");
      expect(found.replaceAll("\ufffd", "")).toBe(decoded.replaceAll("\ufffd", ""));
      expect(parts.every((one) => typeof one === "string")).toBe(toText(bytes) !== undefined);
    });
    await fc.assert(property, { numRuns: 2000 });
  });
});
