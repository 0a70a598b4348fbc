import { cpSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { readDataLocation } from "../../../src/features/backup/data-location.js";

it("tells a copy or a clone of a data directory from the original, until it is confirmed", () => {
  const root = mkdtempSync(join(tmpdir(), "quorate-location-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
  const at = (name: string, url = "http://a:2380") => readDataLocation(join(root, name, "db"), [url], logger as never);
  mkdirSync(join(root, "original"));
  expect(at("original").hasChanged).toBe(false);
  cpSync(join(root, "original"), join(root, "copy"), { recursive: true });
  const found = [at("original"), at("original", "http://b:2380"), at("copy"), at("copy")];
  expect(found.map(({ hasChanged }) => hasChanged)).toEqual([false, true, true, true]);
  at("copy").confirm();
  expect(at("copy").hasChanged).toBe(false);
});
