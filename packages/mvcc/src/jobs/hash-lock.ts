import type { BackendJob, HashRequest } from "../backend/jobs.js";

/** Rows hashed in one slice, which is one job of the store thread and takes a few milliseconds. */
const rows = 4000;

/** The store thread works on one hash at a time, so requests and compactions take turns. */
export class HashLock {
  #holder: object | undefined;

  /**
   * The next job of `holder`'s hash, or undefined while another hash runs. `begin` says what to hash, and is called
   * only for the first job.
   */
  nextJob(holder: object, begin: () => HashRequest): BackendJob | undefined {
    const request = this.#holder === undefined ? begin() : undefined;
    this.#holder ??= holder;
    return this.#holder === holder ? { kind: "hash", request, rows } : undefined;
  }

  release(holder: object): void {
    if (this.#holder === holder) this.#holder = undefined;
  }
}
