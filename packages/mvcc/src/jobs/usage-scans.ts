import type { BodyJob } from "../body/jobs.js";
import type { UsageOptions } from "../mvcc.js";
import type { UsageQuery, UsageReport } from "../record/usage-tally.js";
import type { FileOwner } from "../owner/file-owner.js";
import type { Scheduler } from "./scheduler.js";

type Parts = Readonly<{ scheduler: Scheduler; owner: FileOwner }>;

/** Runs each `UsageScan` in the store thread, in paced slices between the flushes. */
export class UsageScans {
  readonly #parts: Parts;
  #lastId = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** @param flushedRevision compactions beyond it wait, because they would remove rows that count as live. */
  run(query: UsageQuery, flushedRevision: number, { signal, onProgress }: UsageOptions): Promise<UsageReport> {
    const { promise, resolve, reject } = Promise.withResolvers<UsageReport>();
    const release = this.#parts.owner.hold({ kind: "reader", revision: flushedRevision });
    const id = ++this.#lastId;
    // A view would take its whole buffer to the thread.
    const first = { ...query, prefix: new Uint8Array(query.prefix) };
    let progress: number | undefined;
    this.#parts.scheduler.add({
      nextJob: (): BodyJob =>
        signal?.aborted === true
          ? { kind: "end-usage", id }
          : { kind: "usage", id, query: progress === undefined ? first : undefined },
      take: ({ usage }) => {
        if (typeof usage === "number") {
          progress = Math.max(progress ?? 0, usage);
          onProgress?.(progress);
          return false;
        }
        if (usage === undefined) reject(signal?.reason);
        else resolve(usage);
        return true;
      },
      fail: reject,
    });
    return promise.finally(release);
  }
}
