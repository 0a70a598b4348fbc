// In JavaScript, because a compiler would refuse these calls.
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, it, onTestFinished } from "vitest";
import { openObjectStore } from "../src/index.js";

it("refuses a missing URL, and a string in place of bytes", async () => {
  const directory = mkdtempSync(`${tmpdir()}/archive-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  expect(() => openObjectStore()).toThrow("url must be a string");
  await expect(openObjectStore(`file://${directory}`).put("a", "text")).rejects.toThrow("body must be a Uint8Array");
  expect(readdirSync(directory)).toEqual([]);
});
