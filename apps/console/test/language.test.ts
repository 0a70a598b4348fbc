import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { chinese } from "../src/language/chinese.js";

const sources = join(import.meta.dirname, "../src");

/** Every text that the page can show. */
function textsInSources(): readonly string[] {
  const files = readdirSync(sources, { recursive: true, encoding: "utf8" }).filter((name) => /\.tsx?$/.test(name));
  const texts = files.flatMap((name) =>
    [...readFileSync(join(sources, name), "utf8").matchAll(/\btranslate\(\s*("(?:[^"\\]|\\.)*")/g)].map(
      ([, text = ""]) => text,
    ),
  );
  return [...new Set(texts)].map((text) => JSON.parse(text) as string).sort();
}

const namesIn = (text: string) => [...new Set(text.match(/\{\w+/g))].sort();

describe("Chinese", () => {
  it("has every text of the sources, and no other", () => {
    expect(Object.keys(chinese).sort()).toEqual(textsInSources());
  });

  it("names the same values", () => {
    const different = Object.entries(chinese).filter(([english, text]) => `${namesIn(english)}` !== `${namesIn(text)}`);
    expect(different).toEqual([]);
  });
});
