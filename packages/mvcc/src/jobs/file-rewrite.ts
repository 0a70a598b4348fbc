import type { FileGuard } from "../backend/file/file-guard.js";
import {
  type BackendJob,
  type BackendResult,
  type BackendSize,
  inUseBytesOf,
  type RewriteState,
} from "../backend/jobs.js";
import type { MvccFault } from "../mvcc-error.js";
import type { FileUse, FileOwner } from "../owner/file-owner.js";
import { reserveFor } from "../owner/space.js";
import { Pause, type Scheduler } from "./scheduler.js";

/** While the switch to the new file must wait, that file is updated and the free space is checked at this interval. */
const waitingMs = 250;
/**
 * A reader of an older snapshot, such as another program, blocks a checkpoint. The checkpoint is retried for ten
 * seconds.
 */
export const busyRetries = { ms: 50, max: 200 } as const;

export function lockedFault(path: string): MvccFault {
  return { code: "mvcc/locked", path, reason: "another program keeps reading an older state of the database" };
}

export type RewriteParts = Readonly<{
  path: string;
  /** Keeps other threads from opening the database while the file is replaced. */
  guard: FileGuard;
  scheduler: Scheduler;
  /** The lock manager, which decides when the file may be replaced. */
  owner: FileOwner;
  size: () => BackendSize;
}>;

/**
 * Schedules the jobs that copy the database into a new file and then switch to it, for a defragmentation or a
 * compaction.
 */
export class FileRewrite {
  readonly #parts: RewriteParts;
  readonly #request: FileUse;
  /** Releases the rewrite's hold on the file and its disk space in the lock manager. */
  readonly #release: () => void;
  readonly #pause: Pause;
  /** Undefined before the first job. */
  #state: RewriteState["kind"] | undefined;
  /** Once the outcome is set, the only job left is to free the unfinished or the replaced file. */
  #outcome: RewriteState | undefined;
  #retries = 0;

  /** @param request the defragmentation, or the compaction whose rows are left out. */
  constructor(parts: RewriteParts, request: FileUse) {
    this.#parts = parts;
    this.#request = request;
    this.#pause = new Pause(parts.scheduler);
    const kind = request.kind === "compaction" ? "compaction-rewrite" : "rewrite";
    this.#release = parts.owner.hold({ kind, bytes: inUseBytesOf(parts.size()), cancel: () => this.cancel() });
  }

  get hasBegun(): boolean {
    return this.#state !== undefined;
  }

  get isEnding(): boolean {
    return this.#outcome !== undefined;
  }

  /** Ends the rewrite with the outcome "no-space", unless the running job completes it. */
  cancel(): void {
    if (this.isEnding) return;
    const bytes = inUseBytesOf(this.#parts.size());
    this.#outcome = { kind: "no-space", neededBytes: bytes + reserveFor("rewrite", bytes) };
    this.#parts.scheduler.dispatch();
  }

  nextJob(): BackendJob | undefined {
    const { owner, guard } = this.#parts;
    if (this.isEnding) return { kind: "end-rewrite" };
    if (!this.hasBegun) return { kind: "rewrite", begins: { compactedTo: this.#request.revision } };
    if (this.#state === "copying") return { kind: "rewrite" };
    if (this.#state === "busy" && this.#pause.isActive) return undefined;
    if (owner.mayRun(this.#request)) return { kind: "replace", guard: guard.memory };
    if (this.#pause.isActive) return undefined;
    this.#pause.begin(waitingMs);
    return { kind: "rewrite" };
  }

  /** @returns the outcome, after the last job. */
  handleResult({ rewrite }: BackendResult): RewriteState | undefined {
    if (rewrite === undefined || ["no-space", "mount-point", "unneeded", "failed"].includes(rewrite.kind)) {
      this.#release();
      return rewrite ?? this.#outcome;
    }
    this.#state = rewrite.kind;
    if (rewrite.kind === "complete") this.#outcome = rewrite;
    if (rewrite.kind !== "busy") return undefined;
    if (++this.#retries > busyRetries.max) this.#outcome = { kind: "failed", fault: lockedFault(this.#parts.path) };
    else this.#pause.begin(busyRetries.ms);
    return undefined;
  }

  /** Called after a job of the rewrite has failed. The new file is removed before the next rewrite's jobs. */
  abandon(): void {
    const end = (): true => {
      this.#release();
      return true;
    };
    this.#parts.scheduler.add({ nextJob: () => ({ kind: "end-rewrite" }), handleResult: end, fail: end });
  }
}
