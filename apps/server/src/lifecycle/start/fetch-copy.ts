import { dirname, join } from "node:path";
import { type Clock, type MemberId, PeerError, type PeerNetwork } from "@quorate/common";
import type { SnapshotSink } from "@quorate/common/internal";
import { encodePeerRequest, PeerRequestKind } from "@quorate/core/peers";
import { CopyReceiver, type FileOperationQueue, type SnapshotMessage } from "@quorate/core/snapshot";
import type { MemberFiles } from "@quorate/datadir";
import { decodeCopyHeader, encodeCopyRequest, describeObstacle } from "@quorate/features/integrity";
import type { RepairLog } from "./repair-log.js";

type Parts = Readonly<{
  log: RepairLog;
  /** Runs the file operations that write the copy. */
  work: FileOperationQueue;
  files: MemberFiles;
  /** Called before a copy of this size is written. @throws when it does not fit. */
  ensureFreeSpace(bytes: number): Promise<void>;
}>;
type Ports = Readonly<{ clock: Clock; network: PeerNetwork }>;

const requestIntervalMs = 500;
const responseTimeoutMs = 2000;
/** A source is abandoned after this many consecutive failed requests during which no data has arrived. */
const timeoutsMax = 3;

/** A complete copy on this member's disk. */
export type FetchedCopy = Readonly<{ path: string; sizeBytes: number; message: SnapshotMessage }>;

/** One attempt to get a copy of the database from one peer (the source), to replace this member's corrupt database. */
export class CopyFetch {
  readonly source: MemberId;
  readonly #path: string;
  readonly #parts: Parts;
  readonly #ports: Ports;
  readonly #outcome = Promise.withResolvers<FetchedCopy>();
  readonly #receiver: CopyReceiver;
  #isOver = false;

  constructor(options: { source: MemberId; databasePath: string }, parts: Parts, ports: Ports) {
    this.source = options.source;
    // A start deletes stray files with this suffix, and never installs one with this name.
    this.#path = join(dirname(options.databasePath), "repair.snap.db");
    this.#parts = parts;
    this.#ports = ports;
    this.#receiver = new CopyReceiver(parts.work);
  }

  /** Undefined until the transfer begins. */
  get percent(): number | undefined {
    const { incoming } = this.#receiver;
    return incoming && Math.floor((100 * incoming.bytes) / incoming.sizeBytes);
  }

  /** @throws why the source has provided no copy. */
  async run(): Promise<FetchedCopy> {
    this.#parts.files.removeDatabase(this.#path);
    this.#repeatRequest().catch(this.#outcome.reject);
    try {
      return await this.#outcome.promise;
    } finally {
      this.#isOver = true;
      await this.#receiver.discard();
    }
  }

  /** Called when the source begins or resumes its transfer. */
  accept(header: Uint8Array, sizeBytes: number): SnapshotSink | undefined {
    const message = decodeCopyHeader(header)?.message;
    if (this.#isOver || message === undefined) return undefined;
    const rejectionReason = this.#parts.log.rejectionReason(message.snapshot);
    if (rejectionReason !== undefined) return void this.#outcome.reject(new Error(rejectionReason));
    const sink = this.#receiver.accept(
      { from: this.source, header, sizeBytes, path: this.#path },
      {
        ensureFreeSpace: () => this.#parts.ensureFreeSpace(sizeBytes),
        failed: (error) => this.#outcome.reject(new Error(`its copy was discarded here: ${describeObstacle(error)}`)),
      },
    );
    return {
      ...sink,
      finish: async () => {
        this.#isOver = true; // Stop requesting, or the source would begin another copy.
        await sink.finish();
        this.#outcome.resolve({ path: this.#path, sizeBytes, message });
      },
    };
  }

  async #repeatRequest(): Promise<void> {
    const { network, clock } = this.#ports;
    const request = encodePeerRequest(
      PeerRequestKind.repairCopy,
      // `indexMin` is the lowest applied index of a copy from which this member's WAL can continue.
      encodeCopyRequest(Math.max(1, this.#parts.log.indexMin)),
    );
    let hasResponded = false;
    for (let timeouts = 0; !this.#isOver;) {
      const bytes = this.#receiver.incoming?.bytes;
      try {
        await network.ask(this.source, request, { timeoutMs: responseTimeoutMs });
        hasResponded = true;
        timeouts = 0;
      } catch (error) {
        if (this.#isOver) return;
        const isRejection = error instanceof PeerError && error.fault.code === "peer/refused";
        timeouts = this.#receiver.incoming?.bytes === bytes ? timeouts + 1 : 0;
        if (isRejection || !hasResponded || timeouts >= timeoutsMax) throw error;
      }
      await new Promise<void>((resolve) => clock.after(requestIntervalMs, resolve));
    }
  }
}
