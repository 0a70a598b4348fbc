import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** An empty directory that is gone after the test, once the members that were started in it have stopped. */
export function scratchDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-process-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}
