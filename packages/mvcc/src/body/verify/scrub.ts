import type { ScrubResult } from "../../mvcc.js";
import { openForReading } from "../format/schema.js";
import { ThreadPace } from "../threads/thread-pace.js";
import { verifyAll } from "./verify.js";

/** What a thread that scrubs starts with. */
export type ScrubRequest = Readonly<{ scrubbed: string; pacing: SharedArrayBuffer | undefined }>;

const cacheBytes = 2 * 1024 * 1024;

/** Verifies a whole database through a connection of its own. @throws as `verifyAll`. */
export function scrubDatabase(request: ScrubRequest, onProgress: (fraction: number) => void): ScrubResult {
  const db = openForReading({ path: request.scrubbed, cacheBytes });
  try {
    const pace = new ThreadPace(request.pacing);
    const slices = verifyAll(db);
    for (let reported = 0; ; ) {
      const slice = slices.next();
      if (slice.done === true) return slice.value;
      if (slice.value >= reported + 0.01) {
        reported = slice.value;
        onProgress(reported);
      }
      pace.rest();
    }
  } finally {
    db.close();
  }
}
