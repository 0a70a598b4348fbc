import type { BackupContext } from "./backup-context.js";

const writeEveryMs = 30_000;

/**
 * Saves the name of the last log segment in the backup archive whose entries this member is known to have applied. An
 * archive can hold the histories (timelines) of several clusters. If one still ends at that segment, the name
 * identifies it as the member's after a restart. The log cannot identify it once a snapshot has replaced the log, or
 * once the log has been truncated during an outage of the backup target.
 */
export class ArchiveEndFile {
  readonly #context: BackupContext;
  #dueMs = 0;

  constructor(context: BackupContext) {
    this.#context = context;
  }

  tick(): void {
    if (this.#context.ports.clock.monotonicMs() >= this.#dueMs) this.write();
  }

  write(): void {
    const { archiveState, journal, options, ports } = this.#context;
    // The checkpoint is the upload position in the archive, and its tail is the newest segment.
    const tail = archiveState.checkpoint?.tail;
    if (tail === undefined || tail.name === archiveState.recordedEnd || tail.at.index > journal.last.index) return;
    archiveState.recordedEnd = tail.name;
    this.#dueMs = ports.clock.monotonicMs() + writeEveryMs;
    options.files.write("archived", tail.name).catch(({ message: error }: Error) => {
      archiveState.recordedEnd = undefined;
      ports.logger.warn("cannot record the end of the backup", { error });
    });
  }
}
