import { fileURLToPath } from "node:url";
import { runReadmeExamples } from "@quorate/testkit/internal";
import { describe, expect, it } from "vitest";

describe("README", () => {
  it("has examples that compile and run", async () => {
    expect(await runReadmeExamples(fileURLToPath(new URL("../README.md", import.meta.url)))).toEqual([
      "snapshot: 1 order\n2 order 2\n3 order 3\n",
      "1 2 3 term 1\n",
    ]);
  });
});
