import { createHash } from "node:crypto";
import { closeSync, constants, mkdtempSync, openSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { DirectWriter, directBytesMin } from "../src/direct-writer.js";
import { RealDisk } from "../src/real-disk.js";
import { temporaryDirectory } from "./fixtures.js";

describe("writes past the system's cache", () => {
  it.each([
    { position: 0, length: directBytesMin },
    { position: 8, length: directBytesMin },
    { position: 4096, length: 900_008 },
    { position: 4088, length: 9_000_000 },
  ])(
    "put $length bytes at $position of a renamed file, and leave unsynced neighbours alone",
    ({ position, length }) => {
      const directory = mkdtempSync(join(tmpdir(), "quorate-direct-"));
      const file = new RealDisk({ skipsCache: true }).open(join(directory, "next"), "create");
      onTestFinished(() => {
        file.close();
        rmSync(directory, { recursive: true });
      });
      renameSync(join(directory, "next"), join(directory, "segment"));
      const expected = Buffer.alloc(position + length + 10_000, "neighbour");
      for (let at = 0; at < expected.length; at += 100_000) file.write(at, [expected.subarray(at, at + 100_000)]);
      const bytes = createHash("shake128", { outputLength: length }).digest();
      file.write(position, [bytes]);
      file.sync((failure) => expect(failure).toBeUndefined());
      expected.set(bytes, position);
      expect(readFileSync(join(directory, "segment")).equals(expected)).toBe(true);
    },
  );

  it("take all of whole blocks where the file system offers them", ({ skip }) => {
    const path = join(temporaryDirectory(), "segment");
    const file = openSync(path, "w");
    const writer = new DirectWriter(file);
    onTestFinished(() => {
      writer.close();
      closeSync(file);
    });
    try {
      closeSync(openSync(`/proc/self/fd/${file}`, constants.O_WRONLY | constants.O_DIRECT));
    } catch {
      skip("this system does not write past its cache");
    }
    const bytes = Buffer.alloc(directBytesMin, "direct");
    expect(writer.write(bytes, 0)).toBe(bytes.length);
    expect(readFileSync(path).equals(bytes)).toBe(true);
  });

  it("leave everything to the cache where the file cannot be opened for them", () => {
    expect(new DirectWriter(-1).write(new Uint8Array(directBytesMin), 0)).toBe(0);
  });
});
