import { copyDatabase } from "../copy/copy.js";
import type { Slices } from "../jobs.js";
import { checkLiveFile } from "../verify/live-check.js";
import { scrubDatabase } from "../verify/scrub.js";

/**
 * Work that reads the whole database file through a connection of its own, while the store goes on. `copy` writes a
 * backup, `scrub` looks for corruption, and `check` verifies the file before it is itself sent as a backup.
 */
export const fileJobs = { copy: copyDatabase, scrub: scrubDatabase, check: checkLiveFile };

export type JobName = keyof typeof fileJobs;
export type RequestOf<Name extends JobName> = Parameters<(typeof fileJobs)[Name]>[0];
export type ResultOf<Name extends JobName> =
  ReturnType<(typeof fileJobs)[Name]> extends Slices<infer Result> ? Result : never;
