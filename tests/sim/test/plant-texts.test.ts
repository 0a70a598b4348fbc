import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { plants } from "../src/plants.js";

// The search for each planted bug is a long test. This one notices at once that a change has removed a plant's text.
it.each(Object.entries(plants))("finds the text of %s exactly once in its built file", (_, { file, from }) => {
  const source = readFileSync(join(import.meta.dirname, "../../..", file), "utf8");
  expect(source.split(from).length - 1).toBe(1);
});
