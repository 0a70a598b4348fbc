import type { MemberId } from "@quorate/common";
import { equalBytes, type SnapshotSink } from "@quorate/common/internal";
import type { FileWork } from "./file-work.js";
import { ReceivedFile } from "./received-file.js";

/** A copy that another member begins or resumes to send. The same header means the same bytes. */
export type Transfer = Readonly<{ from: MemberId; header: Uint8Array; sizeBytes: number; path: string }>;

/** The steps that differ between a snapshot and a repair. */
export type TransferHooks = Readonly<{
  /** Runs before the first byte is written. @throws when the copy does not fit. */
  makeRoom(): Promise<void>;
  /** Verifies the complete file before it is renamed to its final path. @throws if it is not the expected one. */
  check?(part: string): void;
  /** The copy cannot be stored or has failed its checksum, and is discarded. */
  failed?(error: unknown): void;
}>;

type Arriving = Readonly<{ transfer: Transfer; file: ReceivedFile; room: Promise<void> }>;

/**
 * Receives copies of the database, for Raft's snapshots and for repairs. There is one at a time: a
 * newer one ends the one before it. A transfer whose connection broke resumes where it was. After
 * any other failure its file is removed at once, so the next attempt starts from the first byte.
 */
export class CopyReceiver {
  readonly #work: FileWork;
  #arriving: Arriving | undefined;

  constructor(work: FileWork) {
    this.#work = work;
  }

  /** The incomplete file, if there is one. */
  get arriving(): Readonly<{ part: string; bytes: number; sizeBytes: number }> | undefined {
    if (this.#arriving === undefined) return undefined;
    const { file, transfer } = this.#arriving;
    return { part: file.part, bytes: file.bytes, sizeBytes: transfer.sizeBytes };
  }

  accept(transfer: Transfer, hooks: TransferHooks): SnapshotSink {
    const arriving = this.#resume(transfer) ?? this.#open(transfer, hooks);
    const { file, room } = arriving;
    const drop = (error: unknown): Promise<void> => {
      if (this.#arriving !== arriving) return file.discard();
      hooks.failed?.(error);
      return this.discard();
    };
    const orDrop = (step: () => Promise<void>): Promise<void> =>
      room.then(step).catch(async (error: unknown) => {
        await drop(error);
        throw error;
      });
    return {
      receivedBytes: file.bytes,
      write: (chunk) =>
        orDrop(async () => {
          if (file.bytes + chunk.length > transfer.sizeBytes) throw new Error("more bytes than were announced");
          await file.append(chunk);
        }),
      finish: () =>
        orDrop(async () => {
          if (file.bytes !== transfer.sizeBytes) throw new Error("fewer bytes than were announced");
          await file.finish((part) => hooks.check?.(part));
          if (this.#arriving === arriving) this.#arriving = undefined;
        }),
      abort: (options) => {
        if (options?.isCorrupt === true) void drop(new Error("the transfer has failed its checksum"));
      },
    };
  }

  /** Removes the incomplete file. Never rejects. */
  async discard(): Promise<void> {
    const file = this.#arriving?.file;
    this.#arriving = undefined;
    await file?.discard();
  }

  #resume({ from, header }: Transfer): Arriving | undefined {
    const known = this.#arriving?.transfer;
    return known?.from === from && equalBytes(known.header, header) ? this.#arriving : undefined;
  }

  #open(transfer: Transfer, hooks: TransferHooks): Arriving {
    const room = this.discard().then(() => hooks.makeRoom());
    room.catch(() => {}); // The first write reports it.
    const file = new ReceivedFile(transfer.path, this.#work);
    this.#arriving = { transfer: { ...transfer, header: new Uint8Array(transfer.header) }, file, room };
    return this.#arriving;
  }
}
