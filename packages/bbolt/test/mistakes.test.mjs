// In JavaScript, because a compiler would refuse these calls.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, it, onTestFinished } from "vitest";
import { BoltDatabase, BoltFile, BoltWriter } from "../src/index.js";

it("refuses strings in place of bytes, and a file that is closed", () => {
  const directory = mkdtempSync(`${tmpdir()}/bolt-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const written = BoltFile.create(`${directory}/db`);
  const writer = new BoltWriter(written);
  writer.beginBucket("b");
  expect(() => writer.put(Buffer.from("a"), "text")).toThrow("value must be a Uint8Array");
  writer.endBucket();
  writer.finish();
  written.close();
  // This file gets the number of the closed descriptor.
  const file = BoltFile.open(`${directory}/db`);
  written.close();
  expect(() => written.size()).toThrow("the file is closed");
  const bucket = new BoltDatabase(file).bucket("b");
  expect(() => bucket.get("a")).toThrow("key must be a Uint8Array");
  expect([...bucket.entries()]).toEqual([]);
  file.close();
});
