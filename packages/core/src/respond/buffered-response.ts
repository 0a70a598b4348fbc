import { type Fault, lengthOf } from "@quorate/state-machine";
import type { RequestOwner } from "../contract/pending-requests.js";
import type { WorkAccount } from "../schedule/scheduler.js";
import type { PacedJob } from "./pacer.js";
import type { ResponseDependencies } from "./responses.js";

/**
 * Sends a large response that is already in memory, in chunks as its client reads. Its memory is counted until the end.
 * The API layer calls `pull` for each chunk, and the pacer then schedules a `step`, which sends it.
 */
export class BufferedResponse implements PacedJob, RequestOwner {
  /** It reads nothing from the store, so it delays no compaction. */
  readonly oldestRevision = undefined;
  readonly isRejectable = false;
  readonly account: WorkAccount;
  readonly bytes: number;
  readonly #dependencies: ResponseDependencies;
  readonly #serial: number;
  readonly #ended: () => void;
  #remainingParts: Uint8Array[];
  #remainingBytes: number;

  constructor(
    dependencies: ResponseDependencies,
    serial: number,
    response: Readonly<{ account: WorkAccount; parts: Uint8Array[]; ended: () => void }>,
  ) {
    this.account = response.account;
    this.#dependencies = dependencies;
    this.#serial = serial;
    this.#ended = response.ended;
    this.#remainingParts = response.parts;
    this.bytes = lengthOf(response.parts);
    this.#remainingBytes = this.bytes;
  }

  start(): void {
    const { memory, requests } = this.#dependencies;
    memory.heldBytes += this.bytes;
    requests.register(this.#serial, this);
    requests.respondChunk(this.#serial, [], this.#remainingBytes);
  }

  pull(): void {
    // With `sends`, the step waits until there is memory for more unsent bytes.
    this.#dependencies.pacer.schedule(this, { sends: true });
  }

  /** The request timeout is ignored. Only the caller's deadline applies. */
  timeOut(): void {}

  step(): void {
    const { memory, requests } = this.#dependencies;
    const first = this.#remainingParts.shift() as Uint8Array;
    // The chunk is copied, because a view would keep the whole response in memory until the client reads it.
    const chunk = Uint8Array.prototype.slice.call(first, 0, memory.chunkBytes);
    if (chunk.length < first.length) this.#remainingParts.unshift(first.subarray(chunk.length));
    this.#remainingBytes -= chunk.length;
    if (this.#remainingBytes === 0) this.cancel();
    requests.respondChunk(this.#serial, [chunk], this.#remainingBytes);
  }

  cancel(): void {
    this.#remainingParts = [];
    this.#dependencies.pacer.forget(this);
    this.#dependencies.memory.heldBytes -= this.bytes;
    this.#ended();
  }

  abort(fault: Fault): void {
    this.cancel();
    this.#dependencies.requests.fail(this.#serial, fault);
  }
}
