import { fileURLToPath } from "node:url";
import { runReadmeExample } from "@quorate/testkit";
import { expect, it } from "vitest";

it("has an example in README.md that compiles and runs", async () => {
  expect(await runReadmeExample(fileURLToPath(new URL("../README.md", import.meta.url)))).toBe("5\n7\n7\n");
});
