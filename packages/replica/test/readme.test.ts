import { fileURLToPath } from "node:url";
import { runReadmeExample } from "@quorate/testkit";
import { findFreePort } from "@quorate/tests-harness";
import { expect, it } from "vitest";

it("has an example in README.md that compiles and runs", async () => {
  const port = await findFreePort();
  const readme = fileURLToPath(new URL("../README.md", import.meta.url));
  expect(await runReadmeExample(readme, (example) => example.replace(":7391", `:${port}`))).toBe("5\n7\n7\n");
});
