import type { CopyProgram, CopyRequest } from "../../mvcc.js";
import { Worker } from "node:worker_threads";
import { copyDatabase } from "../copy/copy.js";
import type { LiveCheckRequest } from "../verify/live-check.js";
import type { ScrubRequest } from "../verify/scrub.js";

const workerUrl = new URL(
  import.meta.url.endsWith(".ts") ? "../../../dist/body/threads/copy-worker.js" : "./copy-worker.js",
  import.meta.url,
);

/** Makes a database of the database. */
export const ownCopy: CopyProgram = { thread: workerUrl, write: copyDatabase };

/** A thread that copies or scrubs the database once and ends. */
export class CopyThread {
  readonly #worker: Worker;

  constructor(thread: URL, request: CopyRequest | ScrubRequest | LiveCheckRequest, receive?: (message: never) => void) {
    this.#worker = new Worker(thread, {
      workerData: request,
      name: "mvcc-copy",
      resourceLimits: { maxYoungGenerationSizeMb: 6 },
    });
    if (receive !== undefined) this.#worker.on("message", (message) => receive(message as never));
  }

  /** Resolves when the copy is complete. @throws what went wrong, or the signal's reason once the thread has stopped. */
  async finished(signal: AbortSignal | undefined): Promise<void> {
    const stop = (): void => void this.#worker.terminate();
    signal?.addEventListener("abort", stop, { once: true });
    try {
      await new Promise<void>((resolve, reject) => {
        this.#worker.once("error", reject);
        this.#worker.once("exit", () => resolve());
      });
    } finally {
      signal?.removeEventListener("abort", stop);
    }
    signal?.throwIfAborted();
  }
}
