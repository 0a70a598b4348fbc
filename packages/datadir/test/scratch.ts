import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { silentLogger, RealClock } from "@quorate/common";

const made: string[] = [];

/** A fresh directory, removed by `removeScratch`. */
export function scratchDirectory(): string {
  const directory = realpathSync(mkdtempSync(`${tmpdir()}/quorate-datadir-`));
  made.push(directory);
  return directory;
}

/** For `afterEach`. */
export function removeScratch(): void {
  for (const directory of made.splice(0)) rmSync(directory, { recursive: true, force: true });
}

const clock = new RealClock();

export const ports = { clock, logger: silentLogger };
