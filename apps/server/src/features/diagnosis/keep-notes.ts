import type { Clock, Logger, Timer } from "@quorate/common";
import type { NoteFile } from "../../ports/note-file.js";
import { ChangeNotes } from "./change-notes.js";
import { decodeBlocks } from "./note-blocks.js";

const everyMs = 1_000;
/** Whoever looks at the history of one key soon looks at the next. */
const rememberedMs = 10_000;

/** Writes notes about changes to a file once a second, behind everything else, and finds there what the memory does not have. */
export class KeepNotes {
  readonly #notes: ChangeNotes;
  readonly #file: NoteFile | undefined;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #timer: Timer | undefined;
  /** What was read a moment ago. */
  #older: ChangeNotes | undefined;
  #forgetting: Timer | undefined;
  #isWriting = false;
  #hasFailed = false;

  constructor(notes: ChangeNotes, ports: { clock: Clock; logger: Logger; noteFile?: NoteFile | undefined }) {
    this.#notes = notes;
    this.#file = ports.noteFile;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
  }

  start(): void {
    if (this.#file === undefined) return;
    const write = (): void => {
      void this.#write();
      this.start();
    };
    this.#timer = this.#clock.after(everyMs, write, "coarse");
  }

  stop(): void {
    this.#timer?.cancel();
    this.#forgetting?.cancel();
    // Two blocks at once could change places, and the later one is worth a second at most.
    const block = this.#isWriting ? undefined : this.#file && this.#notes.takeUnwritten();
    if (block === undefined) return;
    try {
      this.#file?.appendNow(block);
    } catch (error) {
      this.#failed(error);
    }
  }

  /** Everything that the file has. It does not stay in memory: people seldom ask, and memory is for clients. */
  read(): ChangeNotes {
    if (this.#older !== undefined) return this.#older;
    const older = new ChangeNotes();
    try {
      for (const file of this.#file?.read() ?? []) for (const block of decodeBlocks(file)) older.restore(block);
    } catch (error) {
      this.#logger.warn("cannot read when revisions were made", { error: String(error) });
    }
    this.#older = older;
    this.#forgetting = this.#clock.after(rememberedMs, () => {
      this.#older = undefined;
    });
    return older;
  }

  async #write(): Promise<void> {
    const block = this.#isWriting ? undefined : this.#file && this.#notes.takeUnwritten();
    if (block === undefined) return;
    this.#isWriting = true;
    try {
      await this.#file?.append(block);
      this.#hasFailed = false;
    } catch (error) {
      this.#failed(error);
    }
    this.#isWriting = false;
  }

  /** A full disk, for instance. The member goes on: these notes are missing after the next start. It is said once. */
  #failed(error: unknown): void {
    if (!this.#hasFailed) this.#logger.warn("cannot write down when revisions were made", { error: String(error) });
    this.#hasFailed = true;
  }
}
