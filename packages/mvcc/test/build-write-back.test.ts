import { statSync } from "node:fs";
import type { LogIndex, Term } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import { afterEach, expect, it, vi } from "vitest";
import { WritableFile } from "../src/backend/file/writable-file.js";
import { checkDatabase, DatabaseBuilder } from "../src/index.js";
import { copyIfReusable } from "../src/offline/reuse-database.js";
import { encodeRecord } from "../src/record/record.js";
import { bytes, removeScratch, scratchDirectory } from "./support/open.js";
import { revision } from "./support/write.js";

afterEach(() => {
  vi.restoreAllMocks();
  removeScratch();
});

function build(records: number): string {
  const path = `${scratchDirectory()}/db`;
  const slab = new ByteSlab();
  const builder = new DatabaseBuilder(path, { cacheBytes: 256 * 1024 });
  try {
    for (let main = 2; main <= records + 1; main++) {
      const numbers = { createRevision: revision(main), modRevision: revision(main), version: 1, lease: undefined };
      const record = encodeRecord(slab, bytes(`key-${main}`), new Uint8Array(1000), numbers);
      builder.add({ main, sub: 0, isDeletion: false, record });
    }
    const applied = { index: 1 as LogIndex, term: 1 as Term };
    const compactions = { compactedRevision: undefined, finishedCompaction: undefined };
    builder.finish({ applied, revision: revision(records + 1), ...compactions });
  } finally {
    builder.abort();
  }
  return path;
}

it("sends most of a built or copied file to the disk before its sync, and each part once", () => {
  const writeBack = vi.spyOn(WritableFile.prototype, "writeBack");
  const sentShareOf = (path: string): number => {
    let end = 0;
    for (const [from, to] of writeBack.mock.calls.splice(0).flatMap(([ranges]) => [...ranges])) {
      expect(from).toBe(end);
      end = to;
    }
    checkDatabase(path);
    return end / statSync(path).size;
  };
  expect(sentShareOf(build(10))).toBe(0);
  const path = build(6000);
  expect(sentShareOf(path)).toBeGreaterThan(0.75);
  expect(copyIfReusable(path, `${path}.copy`)).toBe(true);
  expect(sentShareOf(`${path}.copy`)).toBe(1);
});

it("fails if the disk rejects those writes", () => {
  const path = build(2000);
  vi.spyOn(WritableFile.prototype, "writeBack").mockImplementation(() => {
    throw new Error("disk I/O error");
  });
  expect(() => build(2000)).toThrow("disk I/O error");
  expect(() => copyIfReusable(path, `${path}.copy`)).toThrow("disk I/O error");
});
