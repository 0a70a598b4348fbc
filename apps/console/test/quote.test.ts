import { execFileSync } from "node:child_process";
import { type ByteString, fromArray, fromText } from "@quorate/proto/internal/values";
import { describe, expect, it } from "vitest";
import { quoteGo, quoteWord } from "../src/commands/quote.js";

const strange = [
  "plain/key",
  "",
  "two words",
  "it's; $(rm -rf x) `id` !! \\",
  "=1+1",
  "<img src=x onerror=alert(1)>",
  "\u001b[31mred\u0007\nline\ttab\r",
  "键/值",
  "\u202egpj.exe",
  "'quoted' twice",
].map(fromText);
const halves = ["\xff\xfe", "a\xe9", "\xe9\x94", "x\xe9\x94y\xf0\x9f"].map((text) => text as ByteString);

describe("quoteWord", () => {
  for (const bytes of [...strange, ...halves]) {
    it(`gives a shell ${JSON.stringify(bytes)} as one word`, () => {
      const output = execFileSync("bash", ["-c", `printf %s ${quoteWord(bytes)}`]);
      expect(fromArray(output)).toBe(bytes);
    });
  }
});

it("quotes what only zsh would change", () => {
  expect([quoteWord(fromText("=1+1")), quoteWord(fromText("a=1"))]).toEqual(["'=1+1'", "a=1"]);
});

describe("quoteGo", () => {
  it("escapes what is no text, and nothing else", () => {
    expect(quoteGo('a"\\\n\x00\xff键'.replace("键", fromText("键")) as ByteString)).toBe('"a\\"\\\\\\n\\x00\\xff键"');
  });
});
