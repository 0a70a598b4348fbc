import type { Logger } from "@quorate/common";
import type { BackendJob, BackendResult, BackendSize } from "../backend/jobs.js";
import type { FileOwner } from "../owner/file-owner.js";
import type { BackgroundTask } from "./scheduler.js";

const rowsPerSlice = 1000;

type Parts = Readonly<{
  /** The lock manager, which makes the conversion wait for copies and rewrites of the file. */
  owner: FileOwner;
  /** The file's size after the last job. */
  size: () => BackendSize;
  logger: Logger;
  /** Called once the last row has been converted. */
  converted: () => void;
}>;

/**
 * Upgrades the file to data format 2, which has checksums and compression, when asked to. It then converts the existing
 * rows in the background. A restart resumes the conversion.
 */
export class FormatUpgrade implements BackgroundTask {
  readonly #parts: Parts;
  readonly #fileUse = { kind: "conversion" } as const;
  #waiters: Readonly<{ resolve: () => void; reject: (error: Error) => void }>[] = [];
  #job: "upgrade" | "convert" = "convert";
  /** The pages in use before the last conversion job. `#isGrowing` is true if that job added to them. */
  #pagesBefore = 0;
  #isGrowing = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Resolves when the file has format 2. The caller must wake the scheduler. */
  request(): Promise<void> {
    if (this.#parts.size().format === 2) return Promise.resolve();
    return new Promise((resolve, reject) => this.#waiters.push({ resolve, reject }));
  }

  nextJob(): BackendJob | undefined {
    const { owner, size } = this.#parts;
    const { format, isConverted, pages, freePages, pageBytes } = size();
    if (isConverted) return undefined;
    this.#job = format === 1 ? "upgrade" : "convert";
    if (format === 1) return this.#waiters.length > 0 && owner.mayRun(this.#fileUse) ? { kind: "upgrade" } : undefined;
    this.#pagesBefore = pages - freePages;
    if (this.#isGrowing && this.#pagesBefore * pageBytes >= owner.limits.conversionBytesMax) return undefined;
    return owner.mayRun(this.#fileUse) ? { kind: "convert", rows: rowsPerSlice } : undefined;
  }

  handleResult({ size }: BackendResult): boolean {
    const { logger, owner } = this.#parts;
    owner.release(this.#fileUse);
    if (this.#job === "upgrade") {
      logger.info("upgraded the database to format 2");
      for (const { resolve } of this.#waiters.splice(0)) resolve();
      return false;
    }
    this.#isGrowing = size.pages - size.freePages > this.#pagesBefore;
    const inUseBytes = (size.pages - size.freePages) * size.pageBytes;
    if (size.isConverted) this.#parts.converted();
    if (size.isConverted) logger.info("converted all records to format 2", { "size-in-use-bytes": inUseBytes });
    else if (this.#isGrowing && inUseBytes >= this.#parts.owner.limits.conversionBytesMax) {
      logger.warn("the conversion to format 2 waits until the database is smaller or its quota is raised");
    }
    return false;
  }

  fail(error: Error): void {
    for (const { reject } of this.#waiters.splice(0)) reject(error);
  }
}
