import type { MvccPorts } from "../../mvcc.js";
import { BodyExecutor } from "../executor.js";
import type { FileIdentities } from "../file/file-identity.js";
import type { Body, BodyJob, BodyOpened, BodyResult } from "../jobs.js";
import { closeOnError, type WriterSettings } from "../format/schema.js";

const readingJobs: ReadonlySet<BodyJob["kind"]> = new Set([
  "hash",
  "gather",
  "usage",
  "end-usage",
  "release-pages",
  "roll-back",
  "end-rewrite",
]);

/**
 * A backend without a store thread, which runs jobs in the calling thread. For simulation, small tools, and machines
 * with one core.
 */
export class LocalBody implements Body {
  readonly opened: BodyOpened;
  readonly #executor: BodyExecutor;
  readonly #scheduleWrite: MvccPorts["scheduleWrite"];

  constructor(settings: WriterSettings, ports: Pick<MvccPorts, "scheduleWrite" | "freeBytes"> = {}) {
    this.#scheduleWrite = ports.scheduleWrite;
    this.#executor = new BodyExecutor(settings, ports.freeBytes);
    this.opened = closeOnError(this.#executor, () => this.#executor.readOpened());
  }

  get files(): FileIdentities {
    return this.#executor.files;
  }

  run(job: BodyJob, done: (result: BodyResult) => void, failed: (error: Error) => void): void {
    if (this.#scheduleWrite === undefined || readingJobs.has(job.kind)) this.#execute(job, done, failed);
    else this.#scheduleWrite(() => this.#execute(job, done, failed), failed);
  }

  #execute(job: BodyJob, done: (result: BodyResult) => void, failed: (error: Error) => void): void {
    let result: BodyResult;
    try {
      result = this.#executor.run(job);
    } catch (error) {
      failed(error as Error);
      return;
    }
    done(result);
  }

  async close(): Promise<void> {
    this.#executor.close();
  }
}
