import type { Revision } from "@quorate/common";
import type { LargeBatch } from "@quorate/mvcc/internal";
import { type ErrorDetail, lengthOf } from "@quorate/state-machine";
import type { PacedJob, Pacer } from "../respond/pacer.js";
import type { ResponseMemory } from "../respond/response-memory.js";
import type { Account } from "../schedule/scheduler.js";

/** The watch stream, which carries nothing else until all events of the large revision are sent. */
export interface LargeOutlet {
  readonly account: Account;
  /** False while the client has not read enough of what was sent. `LargeDelivery.resume` is called when it has. */
  readonly hasRoom: boolean;
  /** For how long the client has read nothing. */
  stalledMs(): number;
  /** Sends the next events, after which `restBytes` remain. */
  send(events: readonly Uint8Array[], restBytes: number): void;
  /** @param fault is set if the stream has to end, because the partly sent revision cannot be completed. */
  ended(fault: ErrorDetail | undefined): void;
}

/** Sends a watcher the events of one revision that does not fit into memory, at its client's pace. */
export class LargeDelivery implements PacedJob {
  readonly isRefusable = false;
  readonly oldestRevision: Revision;
  readonly #pacer: Pacer;
  readonly #memory: ResponseMemory;
  readonly #batch: LargeBatch;
  readonly #outlet: LargeOutlet;
  #restBytes: number;
  #isWaiting = false;
  #isOver = false;

  constructor(parts: { pacer: Pacer; memory: ResponseMemory }, batch: LargeBatch, outlet: LargeOutlet) {
    this.#pacer = parts.pacer;
    this.#memory = parts.memory;
    this.#batch = batch;
    this.#outlet = outlet;
    this.#restBytes = batch.byteLength;
    this.oldestRevision = (batch.firstRevision - 1) as Revision;
  }

  get account(): Account {
    return this.#outlet.account;
  }

  readonly stalledMs = (): number => this.#outlet.stalledMs();

  start(): void {
    if (this.#memory.maySendWhole(this.#restBytes)) this.#pacer.run(this);
    else this.#pacer.schedule(this, { sends: true });
  }

  step(): void {
    const { parts, isLast } = this.#batch.next(this.#memory.pieceBytes);
    const bytes = lengthOf(parts);
    this.#memory.allocated(bytes);
    this.#restBytes -= bytes;
    // A compaction that was under way may have removed a change that the same revision superseded.
    if (isLast ? this.#restBytes !== 0 : this.#restBytes <= 0) return this.abort({ code: "server/watch-interrupted" });
    if (parts.length > 0) this.#outlet.send(parts, this.#restBytes);
    if (this.#isOver) return;
    if (isLast) return this.#end(undefined);
    this.#isWaiting = true;
    this.#pacer.awaitClient(this);
    this.resume();
  }

  /** Called when the client may have read some of what was sent. */
  resume(): void {
    if (!this.#isWaiting || !this.#outlet.hasRoom) return;
    this.#isWaiting = false;
    this.#pacer.schedule(this, { sends: true });
  }

  /** The client opens a new stream, and learns there whether its revision has been compacted. */
  abort(fault: ErrorDetail): void {
    this.#end(fault.code === "mvcc/compacted" ? { code: "server/watch-interrupted" } : fault);
  }

  /** The stream has been closed. */
  cancel(): void {
    this.#isOver = true;
    this.#isWaiting = false;
    this.#pacer.forget(this);
    this.#batch.close();
  }

  #end(fault: ErrorDetail | undefined): void {
    this.cancel();
    this.#outlet.ended(fault);
  }
}
