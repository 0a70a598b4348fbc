import { cpSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { memberFilesOf } from "@quorate/datadir/internal";
import { expect, it, onTestFinished, vi } from "vitest";
import { readDataLocation } from "../../src/backup/data-location.js";

it("tells a copy or a clone of a data directory from the original, until it is confirmed", async () => {
  const root = mkdtempSync(join(tmpdir(), "quorate-location-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
  const files = { original: memberFilesOf(join(root, "original/db")), copy: memberFilesOf(join(root, "copy/db")) };
  const at = (name: keyof typeof files, url = "http://a:2380") => readDataLocation(files[name], [url], logger as never);
  mkdirSync(join(root, "original"));
  expect(at("original")).toMatchObject({ hasChanged: false, isRecorded: false });
  at("original").confirm();
  await files.original.settled();
  expect(at("original").isRecorded).toBe(true);
  cpSync(join(root, "original"), join(root, "copy"), { recursive: true });
  const found = [at("original"), at("original", "http://b:2380"), at("copy"), at("copy")];
  expect(found.map(({ hasChanged }) => hasChanged)).toEqual([false, true, true, true]);
  at("copy").confirm();
  await files.copy.settled();
  expect(at("copy").hasChanged).toBe(false);
});
