import type { MvccPorts } from "../../mvcc.js";
import { BackendExecutor } from "../executor.js";
import type { FileIdentities } from "../file/file-identity.js";
import type { Backend, BackendJob, BackendContents, BackendResult } from "../jobs.js";
import { closeOnError, type WriterSettings } from "../format/schema.js";

/** The jobs that write nothing, and so bypass `scheduleWrite`, through which a simulation delays or fails writes. */
const readingJobs: ReadonlySet<BackendJob["kind"]> = new Set([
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
export class LocalBackend implements Backend {
  readonly opened: BackendContents;
  readonly #executor: BackendExecutor;
  readonly #scheduleWrite: MvccPorts["scheduleWrite"];

  constructor(settings: WriterSettings, ports: Pick<MvccPorts, "scheduleWrite" | "freeBytes"> = {}) {
    this.#scheduleWrite = ports.scheduleWrite;
    this.#executor = new BackendExecutor(settings, ports.freeBytes);
    this.opened = closeOnError(this.#executor, () => this.#executor.readContents());
  }

  get files(): FileIdentities {
    return this.#executor.files;
  }

  run(job: BackendJob, done: (result: BackendResult) => void, failed: (error: Error) => void): void {
    if (this.#scheduleWrite === undefined || readingJobs.has(job.kind)) this.#execute(job, done, failed);
    else this.#scheduleWrite(() => this.#execute(job, done, failed), failed);
  }

  #execute(job: BackendJob, done: (result: BackendResult) => void, failed: (error: Error) => void): void {
    let result: BackendResult;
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
