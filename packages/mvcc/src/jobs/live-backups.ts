import { withCode } from "@quorate/common/internal";
import { type BackendResult, type BackendSize, inUseBytesOf } from "../backend/jobs.js";
import type { LiveBackup } from "../mvcc.js";
import { LiveFile, type LiveFileParts } from "./live-file.js";
import type { FileUse, FileOwner } from "../owner/file-owner.js";
import { heldMsMax } from "../owner/rules.js";
import type { Scheduler } from "./scheduler.js";

type Parts = LiveFileParts & Readonly<{ scheduler: Scheduler; owner: FileOwner; checkpointBytes: number }>;

/** If a file's unused space exceeds its data by this much, a compact copy is sent instead. */
const excessUnusedBytesMax = 1024 * 1024;
/** Short reads of other threads can leave a checkpoint incomplete. */
const checkpointsMax = 3;

/**
 * A live backup sends the database file itself instead of a copy, which blocks checkpoints meanwhile. This class opens
 * one at a time, and aborts it if it takes too long or SQLite's log grows too much.
 */
export class LiveBackups {
  readonly #parts: Parts;
  readonly #stopping = new Set<AbortController>();
  /** The backup that is open now. `#last` is the most recent one, which may have ended. */
  #file: LiveFile | undefined;
  #last: LiveFile | undefined;
  #isClosed = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** True while a live backup holds the file, so that a checkpoint could write nothing. */
  get isHolding(): boolean {
    return this.#file !== undefined;
  }

  /** Returns true, once, if the last live backup was not read to its end. The next peer then gets a copy. */
  takeLastUnfinished(): boolean {
    const last = this.#last;
    this.#last = undefined;
    return last !== undefined && last.readBytes < last.sizeBytes;
  }

  /** @see Mvcc.liveBackup */
  async open(size: BackendSize): Promise<LiveBackup | undefined> {
    const { owner, clock } = this.#parts;
    const isSparse = size.pages * size.pageBytes > 2 * inUseBytesOf(size) + excessUnusedBytesMax;
    if (isSparse || this.#isClosed) return undefined;
    const stopping = new AbortController();
    this.#stopping.add(stopping);
    const bytes = size.pages * size.pageBytes;
    const fileUse: FileUse = { kind: "live", purpose: "peer", bytes, cancel: (error) => stopping.abort(error) };
    const end = (): void => {
      this.#stopping.delete(stopping);
      owner.release(fileUse);
    };
    const file = await owner.acquire(fileUse, stopping.signal).then(
      () => (stopping.signal.aborted ? undefined : this.#holdAfterCheckpoint(stopping)),
      () => undefined,
    );
    if (file === undefined) return void end();
    void Promise.allSettled([file.verified]).then(() => Object.assign(fileUse, { isVerified: true }));
    const deadline = clock.after(heldMsMax(file.sizeBytes), () =>
      stopping.abort(withCode("mvcc/copy-stalled", new Error("the transfer has delayed checkpoints for too long"))),
    );
    void file.released.then(() => {
      deadline.cancel();
      this.#file = undefined;
      end();
    });
    return file;
  }

  /**
   * SQLite's log may grow to three times its usual size, in proportion to the transfer's progress. A transfer that is
   * too slow thus ends early.
   */
  onSizeChanged({ walBytes }: BackendSize): void {
    const file = this.#file;
    if (file === undefined || walBytes <= this.#parts.checkpointBytes * (1 + (2 * file.readBytes) / file.sizeBytes))
      return;
    void this.stop(withCode("mvcc/copy-stalled", new Error("too much was written during the transfer")));
  }

  /** Resolves when nothing holds the file any more. */
  async stop(reason: Error): Promise<void> {
    for (const stopping of this.#stopping) stopping.abort(reason);
    await this.#file?.released;
  }

  /** Like `stop`, and prevents further live backups. */
  close(reason: Error): Promise<void> {
    this.#isClosed = true;
    return this.stop(reason);
  }

  #holdAfterCheckpoint(stopping: AbortController): Promise<LiveFile | undefined> {
    const { scheduler } = this.#parts;
    const { promise, resolve } = Promise.withResolvers<LiveFile | undefined>();
    let checkpoints = 0;
    const decline = (): void => resolve(undefined);
    stopping.signal.addEventListener("abort", decline);
    const isLast = ({ isComplete }: BackendResult): boolean => {
      if (isComplete === true && !stopping.signal.aborted) resolve(this.#hold(stopping));
      return isComplete === true || stopping.signal.aborted || ++checkpoints === checkpointsMax;
    };
    scheduler.runUntil(() => ({ kind: "checkpoint" }), isLast).then(decline, decline);
    return promise;
  }

  /** Opens the file as a backup. No job may write to SQLite's log until its verification has started. */
  #hold(stopping: AbortController): LiveFile | undefined {
    const resume = this.#parts.scheduler.pause();
    try {
      this.#file = this.#last = new LiveFile(this.#parts, stopping, resume);
    } catch {
      resume(); // The caller makes an ordinary backup, which reports what is wrong with the file.
    }
    return this.#file;
  }
}
