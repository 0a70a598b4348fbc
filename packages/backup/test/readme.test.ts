import { fileURLToPath } from "node:url";
import { runReadmeExample } from "@quorate/testkit";
import { describe, expect, it } from "vitest";

describe("README", () => {
  it("has an example that compiles and runs", async () => {
    expect(await runReadmeExample(fileURLToPath(new URL("../README.md", import.meta.url)))).toBe("greetings/1 5\n");
  });
});
