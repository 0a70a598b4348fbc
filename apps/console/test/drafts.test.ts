import { fromText } from "@quorate/proto/internal/values";
import { describe, expect, it } from "vitest";
import { type Draft, Drafts } from "../src/keys/drafts.js";

const draft = (name: string, text: string): Draft => ({
  key: fromText(name),
  kind: "text",
  text,
  seen: "7",
  lineEnd: "\n",
});

/** What a browser keeps for a tab. */
function buildStorage() {
  const items = new Map<string, string>();
  return {
    getItem: (name: string) => items.get(name) ?? null,
    setItem: (name: string, text: string) => items.set(name, text),
  };
}

describe("Drafts", () => {
  it("outlive the page, also beside one that is too large for it", () => {
    const storage = buildStorage();
    const drafts = new Drafts(storage);
    drafts.save(draft("saved", "x"));
    drafts.save(draft("large", "x".repeat(2_000_000)));
    drafts.save(draft("small", "last word"));
    drafts.discard(fromText("saved"));
    expect(drafts.all.value.map(({ key }) => key)).toEqual(["large", "small"]);
    expect(new Drafts(storage).all.value).toEqual([draft("small", "last word")]);
  });
});
