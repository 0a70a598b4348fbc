import process from "node:process";
import { expect, it, onTestFinished } from "vitest";
import { createClient } from "../src/index.js";

function createOn(versions: Record<string, string>) {
  const real = Object.getOwnPropertyDescriptor(process, "versions") as PropertyDescriptor;
  onTestFinished(() => void Object.defineProperty(process, "versions", real));
  Object.defineProperty(process, "versions", { value: versions });
  createClient({ endpoints: "http://127.0.0.1:1" }).close();
}

it("refuses a Node that is too old", () => {
  expect(() => createOn({ node: "20.19.0" })).toThrow("@quorate/client needs Node 26.15 or later; this is v20.19.0");
});

it.each(["bun", "deno"])("accepts %s, whatever Node it reports", (runtime) => {
  expect(() => createOn({ node: "24.3.0", [runtime]: "2.0.0" })).not.toThrow();
});
