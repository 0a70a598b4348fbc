// What `.ci/run --ready` plans with. record-durations.ts measures the figures of the tests.
import { readFileSync } from "node:fs";
import { join } from "node:path";

export type Size = "quick" | "heavy";
/** CPU seconds on a 2 GHz Xeon, and 0 without such files. */
export type Durations = Record<Size, number>;

/** Building every package without a cache, on two cores. */
export const buildSeconds = 40;

export const durationsFile = join(import.meta.dirname, "test-durations.json");

/** By test task. Heavy files that do not all fit are taken in this order, so those that exercise most come first. */
export const testCpuSeconds: Readonly<Record<string, Durations>> = JSON.parse(readFileSync(durationsFile, "utf8"));

export const variablesFor = (size: Size): string =>
  `QUORATE_TESTS=quick QUORATE_HEAVY=${size === "quick" ? "skip" : "only"}`;
