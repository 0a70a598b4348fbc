import type { FileGuard } from "../body/file/file-guard.js";
import { type BodyJob, type BodyResult, type BodySize, inUseBytesOf, type RewriteState } from "../body/jobs.js";
import type { MvccFault } from "../mvcc-error.js";
import type { Claim, FileOwner } from "../owner/file-owner.js";
import { reserveFor } from "../owner/space.js";
import { Pause, type Scheduler } from "./scheduler.js";

/** While the new file has to wait, it is brought up to date and the free space is checked this often. */
const waitingMs = 250;
/** A reader of an older state, such as another program, holds a checkpoint back. It is given ten seconds. */
export const busyRetries = { ms: 50, max: 200 } as const;

export function lockedFault(path: string): MvccFault {
  return { code: "mvcc/locked", path, reason: "another program keeps reading an older state of the database" };
}

export type RewriteParts = Readonly<{
  path: string;
  guard: FileGuard;
  scheduler: Scheduler;
  owner: FileOwner;
  size: () => BodySize;
}>;

/** Drives one rewrite of the database into a new file, which then takes its place, for a defragmentation or a compaction. */
export class FileRewrite {
  readonly #parts: RewriteParts;
  readonly #request: Claim;
  readonly #release: () => void;
  readonly #pause: Pause;
  /** Undefined before the first job. */
  #state: RewriteState["kind"] | undefined;
  /** Once it is known, only the unfinished or the replaced file has to be freed. */
  #outcome: RewriteState | undefined;
  #retries = 0;

  /** @param request the defragmentation, or the compaction whose rows are left out. */
  constructor(parts: RewriteParts, request: Claim) {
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

  /** It ends as if it had no space, unless the running job completes it. */
  cancel(): void {
    if (this.isEnding) return;
    const bytes = inUseBytesOf(this.#parts.size());
    this.#outcome = { kind: "no-space", neededBytes: bytes + reserveFor("rewrite", bytes) };
    this.#parts.scheduler.pump();
  }

  nextJob(): BodyJob | undefined {
    const { owner, guard } = this.#parts;
    if (this.isEnding) return { kind: "end-rewrite" };
    if (!this.hasBegun) return { kind: "rewrite", begins: { compactedTo: this.#request.revision } };
    if (this.#state === "copying") return { kind: "rewrite" };
    if (this.#state === "busy" && this.#pause.isOn) return undefined;
    if (owner.mayRun(this.#request)) return { kind: "replace", guard: guard.memory };
    if (this.#pause.isOn) return undefined;
    this.#pause.begin(waitingMs);
    return { kind: "rewrite" };
  }

  /** @returns the outcome, after the last job. */
  take({ rewrite }: BodyResult): RewriteState | undefined {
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

  /** One of its jobs has failed. The file is removed before the jobs of the next rewrite. */
  abandon(): void {
    const end = (): true => {
      this.#release();
      return true;
    };
    this.#parts.scheduler.add({ nextJob: () => ({ kind: "end-rewrite" }), take: end, fail: end });
  }
}
