import type { Revision, SpanContext } from "@quorate/common";
import type { Span } from "@quorate/common/internal";
import { crc32c } from "@quorate/common/internal/crc32c";
import { emptyHash } from "../backend/query/hasher.js";
import type { BackendJob, HashRequest } from "../backend/jobs.js";
import type { PrefixQuery, SpaceSums } from "../record/space-sums.js";
import type { Buckets } from "../write-buffer/buckets.js";
import type { Compactions } from "./compaction.js";
import type { HashLock } from "./hash-lock.js";
import type { UsageQuery, UsageReport } from "../record/usage-tally.js";
import type { HashKvResult, UsageOptions } from "../mvcc.js";
import type { FileOwner } from "../owner/file-owner.js";
import { checkReadable, type ReadBounds } from "../read/range.js";
import type { Scheduler } from "./scheduler.js";
import type { MvccTelemetry } from "./telemetry.js";

type Parts = Readonly<{
  store: { readonly bounds: ReadBounds; flush(): Promise<void> };
  buckets: Buckets;
  compactions: Compactions;
  scheduler: Scheduler;
  /** The lock manager. A "reader" that it holds keeps compactions beyond its revision from removing rows. */
  owner: FileOwner;
  /** Lets only one hash run at a time. */
  lock: HashLock;
  telemetry: MvccTelemetry;
}>;

/**
 * Hashes, and reports of the space that key prefixes use. The store thread reads the whole history for them, in short,
 * throttled jobs between the flushes.
 */
export class Scans {
  readonly #parts: Parts;
  /** Numbers the usage scans, so that the store thread can tell their jobs apart. */
  #lastId = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** @see `Mvcc.hashKv`. */
  async hashKv(revision: Revision | undefined, parent?: SpanContext): Promise<HashKvResult> {
    const { bounds } = this.#parts.store;
    const { current, compacted } = bounds;
    const upTo = revision === undefined || revision === 0 ? current : revision;
    if (upTo < 0) return { hash: emptyHash(), compactRevision: compacted, hashRevision: upTo, revision: current };
    // As in etcd, a stored hash is returned even if its revision has been compacted since. The lookup uses the
    // requested number, so a request for the newest revision (0) finds only the hash of a compaction to 0.
    const requested = revision ?? (0 as Revision);
    const stored = this.#parts.compactions.hashAt(requested);
    if (stored !== undefined) {
      return { hash: stored.hash, compactRevision: stored.previous, hashRevision: requested, revision: current };
    }
    checkReadable(upTo, bounds);
    const hash = await this.#hashRows(upTo, compacted, parent);
    return { hash, compactRevision: compacted, hashRevision: upTo, revision: current };
  }

  /** @see `Mvcc.hash`. */
  async hash(parent?: SpanContext): Promise<number> {
    const tables = this.#parts.buckets.content();
    const { current, compacted } = this.#parts.store.bounds;
    return crc32c(tables, await this.#hashRows(current, compacted, parent));
  }

  /** @param flushedRevision compactions beyond it wait, because they would remove rows that count as live. */
  async usage(query: UsageQuery, flushedRevision: number, options: UsageOptions): Promise<UsageReport> {
    const release = this.#parts.owner.hold({ kind: "reader", revision: flushedRevision });
    // Copy the prefix, because sending a view would clone its whole buffer.
    const scanning = this.#scan({ ...query, prefix: new Uint8Array(query.prefix) }, options);
    return (await scanning.finally(release)) as UsageReport;
  }

  /** The caller keeps compactions from removing the rows. */
  async prefixSums(query: PrefixQuery): Promise<SpaceSums[]> {
    return (await this.#scan(query, {})) as SpaceSums[];
  }

  async #scan(first: UsageQuery | PrefixQuery, { signal, onProgress }: UsageOptions): Promise<object> {
    const id = ++this.#lastId;
    let progress: number | undefined;
    const nextJob = (): BackendJob =>
      signal?.aborted
        ? { kind: "end-usage", id }
        : { kind: "usage", id, query: progress === undefined ? first : undefined };
    const { usage } = await this.#parts.scheduler.runUntil(nextJob, ({ usage }) => {
      if (typeof usage !== "number") return true;
      progress = Math.max(progress ?? 0, usage);
      onProgress?.(progress);
      return false;
    });
    if (typeof usage !== "object") throw signal?.reason;
    return usage;
  }

  async #hashRows(upTo: Revision, compacted: Revision | undefined, parent: SpanContext | undefined): Promise<number> {
    const { store, owner, scheduler, compactions, lock, telemetry } = this.#parts;
    const fileUse = { kind: "reader", revision: compacted ?? 0 } as const;
    const release = owner.hold(fileUse);
    let span: Span | undefined;
    const endWait = telemetry.startWait(parent);
    const begin = (): HashRequest => {
      endWait();
      span = telemetry.start("mvcc.hash", { "mvcc.revision": upTo }, { parent });
      return { upTo, compacted, finished: compactions.finished, isCompaction: false };
    };
    const nextJob = () => lock.nextJob(fileUse, begin);
    try {
      await store.flush();
      const result = await scheduler.runUntil(nextJob, ({ hash }) => hash !== undefined);
      telemetry.end(span, result);
      return result.hash as number;
    } catch (error) {
      telemetry.fail(span, error as Error);
      throw error;
    } finally {
      endWait();
      lock.release(fileUse);
      release(); // This wakes the scheduler, for the next hash too.
    }
  }
}
