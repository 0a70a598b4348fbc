import { UnconfirmedUpload, type Written } from "@quorate/backup";
import type { Clock } from "@quorate/common";

/** The backoff is reset after this long without a failed upload. */
const resetAfterMs = 3_600_000;
/** Some targets list a new object only after a few seconds, so the listing is tried this many times. */
const listingsMax = 15;
const listEveryMs = 1000;

/**
 * Exponential backoff for uploads that the backup target accepts but does not keep. Such an upload is unconfirmed: the
 * target reported success, but reading the object back has failed. The first retry is immediate.
 */
export class UploadBackoff {
  readonly #pauseMs: readonly [first: number, max: number];
  readonly #clock: Pick<Clock, "monotonicMs" | "after">;
  #failureCount = 0;
  #failedMs = Number.NEGATIVE_INFINITY;
  #dueMs = 0;
  /** The unconfirmed upload that `resume` checks again, and the callback that receives what it has stored. */
  #pending: Readonly<{ upload: UnconfirmedUpload; done(written: Written): void }> | undefined;

  /** @param pauseMs doubles from the first value to the second. */
  constructor(pauseMs: readonly [first: number, max: number], clock: Pick<Clock, "monotonicMs" | "after">) {
    this.#pauseMs = pauseMs;
    this.#clock = clock;
  }

  get isPaused(): boolean {
    return this.#clock.monotonicMs() < this.#dueMs;
  }

  /** Records an upload that the target has not kept. */
  failed(): void {
    const nowMs = this.#clock.monotonicMs();
    const [first, max] = this.#pauseMs;
    if (nowMs - this.#failedMs > resetAfterMs) this.#failureCount = 0;
    this.#dueMs = nowMs + (this.#failureCount === 0 ? 0 : Math.min(first * 2 ** (this.#failureCount - 1), max));
    this.#failedMs = nowMs;
    this.#failureCount++;
  }

  skipPause(): void {
    this.#dueMs = 0;
  }

  /** Calls `done` when the target has confirmed the upload, which may be in a later `resume`. */
  async track(uploading: Promise<Written>, signal: AbortSignal, done: (written: Written) => void): Promise<void> {
    try {
      done(await this.#untilListed(uploading, signal));
    } catch (error) {
      if (!(error instanceof UnconfirmedUpload)) throw error;
      this.#pending = { upload: error, done };
      this.failed();
      throw withBackoffMessage(error);
    }
  }

  async #untilListed(uploading: Promise<Written>, signal: AbortSignal, listings = 1): Promise<Written> {
    try {
      return await uploading;
    } catch (error) {
      if (!(error instanceof UnconfirmedUpload && error.isOnlyUnlisted) || listings === listingsMax) throw error;
      await new Promise<void>((resolve) => this.#clock.after(listEveryMs, resolve));
      signal.throwIfAborted();
      return this.#untilListed(error.confirm(signal), signal, listings + 1);
    }
  }

  /**
   * Checks again whether the target has an unconfirmed upload, which is cheaper than repeating the upload.
   * @returns true if it is confirmed now, and false if an upload may start.
   * @throws the reason while the pause lasts.
   */
  async resume(signal: AbortSignal): Promise<boolean> {
    const pending = this.#pending;
    if (pending === undefined) return false;
    const written = await pending.upload.confirm(signal).catch((error: Error) => {
      if (this.isPaused || signal.aborted) throw withBackoffMessage(error);
    });
    this.#pending = undefined;
    if (written === undefined) return false;
    this.#failureCount = Math.max(0, this.#failureCount - 1);
    this.skipPause();
    pending.done(written);
    return true;
  }

  /** Drops the unconfirmed upload, because the `ArchiveWriter` that made it is no longer used. */
  forgetUpload(): void {
    this.#pending = undefined;
  }
}

/** Appended to the message of each failure that causes a backoff. */
export const backoffMessageSuffix = "the upload is repeated after growing pauses";

const withBackoffMessage = (error: Error): Error => new Error(`${error.message}; ${backoffMessageSuffix}`);
