import { dirname, join } from "node:path";
import { type Clock, equalBytes, type MemberId, PeerError, type PeerNetwork, type SnapshotSink } from "@quorate/common";
import { encodeQuestion, PeerQuestion } from "../core/peers/peer-questions.js";
import type { FileWork } from "../core/snapshot/file-work.js";
import { ReceivedFile } from "../core/snapshot/received-file.js";
import type { SnapshotMessage } from "../core/snapshot/snapshot-header.js";
import { decodeCopyHeader, encodeCopyRequest } from "../features/integrity/repair-protocol.js";
import { removeDatabase } from "./damaged-database.js";
import type { RepairLog } from "./repair-log.js";

type Parts = Readonly<{
  log: RepairLog;
  work: FileWork;
  /** Called before a copy of this size is written. */
  makeRoom(bytes: number): Promise<void>;
}>;
type Ports = Readonly<{ clock: Clock; network: PeerNetwork }>;
type Arriving = Readonly<{ header: Uint8Array; sizeBytes: number; file: ReceivedFile; room: Promise<void> }>;

const askEveryMs = 500;
const answerMs = 2000;
/** A source is given up after so many unanswered questions in a row, during which nothing has arrived. */
const silencesMax = 3;

/** A complete copy on this member's disk. */
export type FetchedCopy = Readonly<{ path: string; sizeBytes: number; message: SnapshotMessage }>;

/** One attempt to get a copy of the database from one member. */
export class CopyFetch {
  readonly source: MemberId;
  readonly #path: string;
  readonly #parts: Parts;
  readonly #ports: Ports;
  readonly #outcome = Promise.withResolvers<FetchedCopy>();
  #arriving: Arriving | undefined;
  #isOver = false;

  constructor(options: { source: MemberId; databasePath: string }, parts: Parts, ports: Ports) {
    this.source = options.source;
    // A start deletes a file with this suffix, and never adopts one with this name.
    this.#path = join(dirname(options.databasePath), "repair.snap.db");
    this.#parts = parts;
    this.#ports = ports;
  }

  /** Undefined until the transfer begins. */
  get percent(): number | undefined {
    return this.#arriving && Math.floor((100 * this.#arriving.file.bytes) / this.#arriving.sizeBytes);
  }

  /** @throws why the source has provided no copy. */
  async run(): Promise<FetchedCopy> {
    removeDatabase(this.#path);
    this.#keepAsking().catch(this.#outcome.reject);
    try {
      return await this.#outcome.promise;
    } finally {
      this.#isOver = true;
      await this.#arriving?.file.discard();
    }
  }

  /** The source begins or resumes a transfer. */
  accept(header: Uint8Array, sizeBytes: number): SnapshotSink | undefined {
    const message = decodeCopyHeader(header)?.message;
    if (this.#isOver || message === undefined) return undefined;
    const objection = this.#parts.log.objection(message.snapshot);
    if (objection !== undefined) return void this.#outcome.reject(new Error(objection));
    const { file, room } = this.#resumeOrOpen(header, sizeBytes);
    const orFail = (step: Promise<void>): Promise<void> =>
      step.catch((error: unknown) => {
        if (this.#arriving?.file === file) this.#outcome.reject(new Error(`its copy cannot be stored here: ${error}`));
        throw error;
      });
    return {
      receivedBytes: file.bytes,
      write: (chunk) => orFail(room.then(() => file.append(chunk))),
      finish: async () => {
        this.#isOver = true; // another question would make the source begin another copy
        await orFail(file.finish(() => {}));
        this.#outcome.resolve({ path: this.#path, sizeBytes, message });
      },
      abort: (options) => {
        if (options?.isCorrupt === true) this.#outcome.reject(new Error("its copy was damaged on the way"));
      },
    };
  }

  #resumeOrOpen(header: Uint8Array, sizeBytes: number): Arriving {
    if (this.#arriving !== undefined && equalBytes(this.#arriving.header, header)) return this.#arriving;
    void this.#arriving?.file.discard();
    const room = this.#parts.makeRoom(sizeBytes);
    room.catch(() => {}); // The first write is told.
    const file = new ReceivedFile(this.#path, this.#parts.work);
    this.#arriving = { header: new Uint8Array(header), sizeBytes, file, room };
    return this.#arriving;
  }

  async #keepAsking(): Promise<void> {
    const { network, clock } = this.#ports;
    const question = encodeQuestion(PeerQuestion.repairCopy, encodeCopyRequest(Math.max(1, this.#parts.log.indexMin)));
    let hasAnswered = false;
    for (let silences = 0; !this.#isOver; ) {
      const bytes = this.#arriving?.file.bytes;
      try {
        await network.ask(this.source, question, { timeoutMs: answerMs });
        hasAnswered = true;
        silences = 0;
      } catch (error) {
        if (this.#isOver) return;
        const isRefusal = error instanceof PeerError && error.fault.code === "peer/refused";
        silences = this.#arriving?.file.bytes === bytes ? silences + 1 : 0;
        if (isRefusal || !hasAnswered || silences >= silencesMax) throw error;
      }
      await new Promise<void>((resolve) => clock.after(askEveryMs, resolve));
    }
  }
}
