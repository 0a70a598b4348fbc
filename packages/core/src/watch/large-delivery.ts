import type { Revision } from "@quorate/common";
import type { LargeBatch } from "@quorate/mvcc/internal";
import { type Fault, lengthOf } from "@quorate/state-machine";
import type { PacedJob, ResponsePacer } from "../respond/pacer.js";
import type { ResponseMemory } from "../respond/response-memory.js";
import type { WorkAccount } from "../schedule/scheduler.js";

/** The watch stream, which carries nothing else until all events of the large revision are sent. */
export interface LargeDeliverySink {
  /** The client to which the time of the delivery is charged. */
  readonly account: WorkAccount;
  /** False while the client has not read enough of what was sent. `LargeDelivery.resume` is called when it has. */
  readonly hasCapacity: boolean;
  /** For how long the client has read nothing. */
  stalledMs(): number;
  /** Sends the next events, after which `remainingBytes` remain. */
  send(events: readonly Uint8Array[], remainingBytes: number): void;
  /** @param fault is set if the stream has to end, because the partly sent revision cannot be completed. */
  ended(fault: Fault | undefined): void;
}

/**
 * Sends a watcher the events of one revision that does not fit into memory, at its client's pace. The pacer calls
 * `step` for each chunk, and other work runs in between.
 */
export class LargeDelivery implements PacedJob {
  /** The pacer must not reject this job to free memory, because the stream would have to end. */
  readonly isRejectable = false;
  /**
   * The oldest revision that this job reads, for the previous values. The pacer uses it to coordinate with compactions.
   */
  readonly oldestRevision: Revision;
  readonly #pacer: ResponsePacer;
  readonly #memory: ResponseMemory;
  readonly #batch: LargeBatch;
  readonly #sink: LargeDeliverySink;
  #remainingBytes: number;
  #isWaiting = false;
  #isEnded = false;

  constructor(parts: { pacer: ResponsePacer; memory: ResponseMemory }, batch: LargeBatch, sink: LargeDeliverySink) {
    this.#pacer = parts.pacer;
    this.#memory = parts.memory;
    this.#batch = batch;
    this.#sink = sink;
    this.#remainingBytes = batch.byteLength;
    this.oldestRevision = (batch.firstRevision - 1) as Revision;
  }

  get account(): WorkAccount {
    return this.#sink.account;
  }

  readonly stalledMs = (): number => this.#sink.stalledMs();

  /** Runs the first step now, or queues it. `sends` tells the pacer that a step produces bytes for the client. */
  start(): void {
    if (this.#memory.maySendAtOnce(this.#remainingBytes)) this.#pacer.run(this);
    else this.#pacer.schedule(this, { sends: true });
  }

  step(): void {
    const { parts, isLast } = this.#batch.next(this.#memory.chunkBytes);
    const bytes = lengthOf(parts);
    this.#memory.allocated(bytes);
    this.#remainingBytes -= bytes;
    // If a transaction wrote a key twice, a compaction that was already running may have removed the first of the two
    // events. The events then no longer add up to the announced size.
    if (isLast ? this.#remainingBytes !== 0 : this.#remainingBytes <= 0)
      return this.abort({ code: "server/watch-interrupted" });
    if (parts.length > 0) this.#sink.send(parts, this.#remainingBytes);
    if (this.#isEnded) return;
    if (isLast) return this.#end(undefined);
    this.#isWaiting = true;
    this.#pacer.awaitClient(this);
    this.resume();
  }

  /** Called when the client may have read some of what was sent. */
  resume(): void {
    if (!this.#isWaiting || !this.#sink.hasCapacity) return;
    this.#isWaiting = false;
    this.#pacer.schedule(this, { sends: true });
  }

  /** The client opens a new stream, and learns there whether its revision has been compacted. */
  abort(fault: Fault): void {
    this.#end(fault.code === "mvcc/compacted" ? { code: "server/watch-interrupted" } : fault);
  }

  /** The stream has been closed. */
  cancel(): void {
    this.#isEnded = true;
    this.#isWaiting = false;
    this.#pacer.forget(this);
    this.#batch.close();
  }

  #end(fault: Fault | undefined): void {
    this.cancel();
    this.#sink.ended(fault);
  }
}
