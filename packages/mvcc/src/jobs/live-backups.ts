import { withCode } from "@quorate/common";
import { type BodySize, inUseBytesOf } from "../body/jobs.js";
import type { LiveBackup } from "../mvcc.js";
import { LiveFile, type LiveFileParts } from "./live-file.js";
import type { Pins } from "./pins.js";
import type { Scheduler } from "./scheduler.js";

type Parts = LiveFileParts & Readonly<{ scheduler: Scheduler; pins: Pins; checkpointBytes: number }>;

/** A file with more unused space than data, and than this, is worth a compact copy. */
const unusedBytesMin = 1024 * 1024;
/** Short reads of other threads can leave a checkpoint incomplete. */
const checkpointsMax = 3;
/** Checkpoints and compactions wait for this long, and for the time that the file takes at 10 MB/s. */
const heldMsMin = 30_000;
const bytesPerMsMin = 10_000;

/** Opens one `LiveBackup` at a time, and ends it when it costs the store too much. */
export class LiveBackups {
  readonly #parts: Parts;
  #stopping: AbortController | undefined;
  #file: LiveFile | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** True while a checkpoint could write nothing. */
  get isHolding(): boolean {
    return this.#file !== undefined;
  }

  /** @see Mvcc.liveBackup */
  async open(size: BodySize): Promise<LiveBackup | undefined> {
    const { pins, clock } = this.#parts;
    const isSparse = size.pages * size.pageBytes > 2 * inUseBytesOf(size) + unusedBytesMin;
    if (this.#stopping !== undefined || isSparse) return undefined;
    const stopping = new AbortController();
    this.#stopping = stopping;
    const thaw = pins.freeze();
    const end = (): void => {
      this.#stopping = this.#file = undefined;
      thaw();
    };
    const file = await this.#holdAfterCheckpoint(stopping);
    if (file === undefined) return void end();
    const deadline = clock.after(heldMsMin + file.sizeBytes / bytesPerMsMin, () =>
      stopping.abort(withCode("mvcc/copy-stalled", new Error("the transfer has delayed checkpoints for too long"))),
    );
    void file.released.then(() => {
      deadline.cancel();
      end();
    });
    return file;
  }

  /** SQLite's log may grow to three times its usual size, in step with the transfer: one that will not make it ends early. */
  noteSize({ walBytes }: BodySize): void {
    const file = this.#file;
    if (file === undefined || walBytes <= this.#parts.checkpointBytes * (1 + (2 * file.readBytes) / file.sizeBytes))
      return;
    void this.stop(withCode("mvcc/copy-stalled", new Error("too much was written during the transfer")));
  }

  /** Resolves when nothing holds the file any more. */
  async stop(reason: Error): Promise<void> {
    this.#stopping?.abort(reason);
    await this.#file?.released;
  }

  #holdAfterCheckpoint(stopping: AbortController): Promise<LiveFile | undefined> {
    const { scheduler } = this.#parts;
    const { promise, resolve } = Promise.withResolvers<LiveFile | undefined>();
    let checkpoints = 0;
    stopping.signal.addEventListener("abort", () => resolve(undefined));
    scheduler.add({
      nextJob: () => ({ kind: "checkpoint" }),
      take: ({ isComplete }) => {
        if (stopping.signal.aborted) return true;
        if (isComplete !== true && ++checkpoints < checkpointsMax) return false;
        if (isComplete === true) this.#hold(stopping);
        resolve(this.#file);
        return true;
      },
      fail: () => resolve(undefined),
    });
    return promise;
  }

  #hold(stopping: AbortController): void {
    const resume = this.#parts.scheduler.pause();
    try {
      this.#file = new LiveFile(this.#parts, stopping, resume);
    } catch {
      resume(); // The caller makes an ordinary backup, which reports what is wrong with the file.
    }
  }
}
