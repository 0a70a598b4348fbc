import { freedStepBytes } from "../body/file/free-in-steps.js";

/** With this many times their size free, the disk has space for another rewrite and for the writes beside it. */
const ampleFactor = 2;

/** The files that rewrites have replaced, while their space is freed. That can take longer than the rewrite. */
export class OldFiles {
  #bytes = 0;
  #freed: Promise<unknown> | undefined;

  add(bytes: number, freed: Promise<void>): void {
    this.#bytes += bytes;
    const counted = freed.finally(() => {
      this.#bytes -= bytes;
    });
    this.#freed = Promise.all([this.#freed, counted]).then(() => {});
  }

  /** Waits until they are freed, unless they are large and the disk does not need their space. */
  async waitIfNeeded(measureFreeBytes: () => Promise<number | undefined>): Promise<void> {
    const bytes = this.#bytes;
    if (bytes > freedStepBytes && ((await measureFreeBytes()) ?? 0) >= ampleFactor * bytes) return;
    await this.#freed;
  }
}
