import type { ScrubResult } from "../../mvcc.js";
import { openForReading } from "../format/schema.js";
import type { JobHost, Slices } from "../jobs.js";
import { verifyAll } from "./verify.js";

const cacheBytes = 2 * 1024 * 1024;

/** Verifies a whole database through a connection of its own. @throws as `verifyAll`. */
export function* scrubDatabase(path: string, host: JobHost): Slices<ScrubResult> {
  const db = openForReading({ path, cacheBytes });
  try {
    const slices = verifyAll(db);
    for (let reported = 0; ;) {
      const slice = slices.next();
      if (slice.done === true) return slice.value;
      if (slice.value >= reported + 0.01) {
        reported = slice.value;
        host.report(reported);
      }
      yield;
    }
  } finally {
    db.close();
  }
}
