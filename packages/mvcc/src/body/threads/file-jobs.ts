import { copyDatabase } from "../copy/copy.js";
import { checkLiveFile } from "../verify/live-check.js";
import { scrubDatabase } from "../verify/scrub.js";

/** Work that reads the whole file through a connection of its own, while the store goes on. */
export const fileJobs = { copy: copyDatabase, scrub: scrubDatabase, check: checkLiveFile };

export type JobName = keyof typeof fileJobs;
export type RequestOf<Name extends JobName> = Parameters<(typeof fileJobs)[Name]>[0];
export type ResultOf<Name extends JobName> =
  ReturnType<(typeof fileJobs)[Name]> extends Slices<infer Result> ? Result : never;

/** It yields after each slice. In a thread of its own, it may yield a promise to wait for. */
export type Slices<Result> = Generator<unknown, Result>;

/** `report` takes the fraction that is done. Only a job in a thread of its own has `rest`, which blocks. */
export type JobHost = Readonly<{ report(fraction: number): void; rest?: () => void }>;
