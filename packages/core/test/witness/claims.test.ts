import { describe, expect, it } from "vitest";
import { breaches } from "./support/breaches.js";
import { type Bounds, witnessModel } from "./support/model.js";
import { search } from "./support/search.js";

const timeout = 600_000;
const hasPromptWitness = true;

describe("no reachable state violates an invariant", { timeout }, () => {
  /** Each search must reach the step, or its bounds would be too small. */
  const searches: [Bounds, step: string][] = [
    [{ terms: 3, writes: 0 }, "a late creation lands"],
    [{ terms: 3, writes: 1, hasPromptWitness }, "B commits alone with V"],
    [{ terms: 2, writes: 1, hasDetails: true }, "the lease ends"],
    [{ terms: 2, writes: 1, restores: true }, "B is restored"],
    [{ terms: 2, writes: 0, changes: ["-V"], restores: true, hasPromptWitness }, "A writes the final record"],
    [{ terms: 2, writes: 0, changes: ["-V", "+W"], hasPromptWitness }, "B commits alone with W"],
    [{ terms: 2, writes: 1, changes: ["-A"], hasPromptWitness }, "A proposes -A"],
    [{ terms: 2, writes: 1, changes: ["-B"], hasPromptWitness }, "A proposes -B"],
    [{ terms: 2, writes: 0, changes: ["+C"], hasPromptWitness }, "A proposes +C"],
    [{ terms: 1, writes: 1, changes: ["-B", "+C"], hasPromptWitness }, "A proposes +C"],
  ];

  it.each(searches)("within %j", (bounds, step) => {
    const { harm, trace, steps } = search(witnessModel(bounds));
    expect([harm, trace]).toEqual([undefined, undefined]);
    expect(steps).toContain(step);
  });
});

describe("the search finds a violation when", { timeout }, () => {
  it.each(Object.entries(breaches))("%s", (_, [bounds, breach]) => {
    expect(search(witnessModel(bounds, breach)).harm).toBeDefined();
  });
});
