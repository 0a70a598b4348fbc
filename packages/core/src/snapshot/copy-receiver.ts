import type { MemberId } from "@quorate/common";
import { equalBytes, type SnapshotSink } from "@quorate/common/internal";
import type { FileOperationQueue } from "./file-operation-queue.js";
import { ReceivedFile } from "./received-file.js";

/** A copy of the database that another member begins or resumes to send. The same header means the same bytes. */
export type Transfer = Readonly<{ from: MemberId; header: Uint8Array; sizeBytes: number; path: string }>;

/** The steps that differ between a snapshot and a repair, which replaces a corrupt database with a peer's copy. */
export type TransferHooks = Readonly<{
  /** Runs before the first byte is written. @throws when the copy does not fit. */
  ensureFreeSpace(): Promise<void>;
  /** Verifies the complete file before it is renamed to its final path. @throws if it is not the expected one. */
  check?(partialPath: string): void;
  /** The copy cannot be stored or has failed its checksum, and is discarded. */
  failed?(error: unknown): void;
}>;

type IncomingCopy = Readonly<{ transfer: Transfer; file: ReceivedFile; spaceReady: Promise<void> }>;

/**
 * Receives copies of the database, for Raft's snapshots and for repairs. There is one at a time: a
 * newer one ends the one before it. A transfer whose connection broke resumes where it was. After
 * any other failure its file is removed at once, so the next attempt starts from the first byte.
 */
export class CopyReceiver {
  readonly #fileQueue: FileOperationQueue;
  #incoming: IncomingCopy | undefined;

  constructor(fileQueue: FileOperationQueue) {
    this.#fileQueue = fileQueue;
  }

  /** The incomplete file, if there is one. */
  get incoming(): Readonly<{ partialPath: string; bytes: number; sizeBytes: number }> | undefined {
    if (this.#incoming === undefined) return undefined;
    const { file, transfer } = this.#incoming;
    return { partialPath: file.partialPath, bytes: file.bytes, sizeBytes: transfer.sizeBytes };
  }

  accept(transfer: Transfer, hooks: TransferHooks): Required<SnapshotSink> {
    const incoming = this.#resume(transfer) ?? this.#open(transfer, hooks);
    const { file, spaceReady } = incoming;
    const drop = (error: unknown): Promise<void> => {
      if (this.#incoming !== incoming) return file.discard();
      hooks.failed?.(error);
      return this.discard();
    };
    const runOrDiscard = (step: () => Promise<void>): Promise<void> =>
      spaceReady.then(step).catch(async (error: unknown) => {
        await drop(error);
        throw error;
      });
    return {
      receivedBytes: file.bytes,
      write: (chunk) =>
        runOrDiscard(async () => {
          if (file.bytes + chunk.length > transfer.sizeBytes) throw new Error("more bytes than were announced");
          await file.append(chunk);
        }),
      moveFrom: (path) => runOrDiscard(() => file.moveFrom(path, transfer.sizeBytes)),
      finish: () =>
        runOrDiscard(async () => {
          if (file.bytes !== transfer.sizeBytes) throw new Error("fewer bytes than were announced");
          await file.finish((partialPath) => hooks.check?.(partialPath));
          if (this.#incoming === incoming) this.#incoming = undefined;
        }),
      abort: (options) => {
        if (options?.isCorrupt === true) void drop(new Error("the transfer has failed its checksum"));
      },
    };
  }

  /** Removes the incomplete file. Never rejects. */
  async discard(): Promise<void> {
    const file = this.#incoming?.file;
    this.#incoming = undefined;
    await file?.discard();
  }

  #resume({ from, header }: Transfer): IncomingCopy | undefined {
    const known = this.#incoming?.transfer;
    return known?.from === from && equalBytes(known.header, header) ? this.#incoming : undefined;
  }

  #open(transfer: Transfer, hooks: TransferHooks): IncomingCopy {
    const spaceReady = this.discard().then(() => hooks.ensureFreeSpace());
    spaceReady.catch(() => {}); // The first write reports it.
    const file = new ReceivedFile(transfer.path, this.#fileQueue);
    this.#incoming = { transfer: { ...transfer, header: new Uint8Array(transfer.header) }, file, spaceReady };
    return this.#incoming;
  }
}
