import { type ErrorDetail, lengthOf } from "@quorate/state-machine";
import type { RequestOwner } from "../contract/requests.js";
import type { Account } from "../schedule/scheduler.js";
import type { PacedJob } from "./pacer.js";
import type { ResponseParts } from "./responses.js";

/**
 * Sends a large response that is already in memory, in chunks as its client reads. Its memory is counted until the end.
 */
export class SentBytes implements PacedJob, RequestOwner {
  readonly oldestRevision = undefined;
  readonly isRefusable = false;
  readonly account: Account;
  readonly bytes: number;
  readonly #parts: ResponseParts;
  readonly #serial: number;
  readonly #ended: () => void;
  #rest: Uint8Array[];
  #restBytes: number;

  constructor(
    parts: ResponseParts,
    serial: number,
    response: Readonly<{ account: Account; parts: Uint8Array[]; ended: () => void }>,
  ) {
    this.account = response.account;
    this.#parts = parts;
    this.#serial = serial;
    this.#ended = response.ended;
    this.#rest = response.parts;
    this.bytes = lengthOf(response.parts);
    this.#restBytes = this.bytes;
  }

  start(): void {
    const { memory, requests } = this.#parts;
    memory.heldBytes += this.bytes;
    requests.enter(this.#serial, this);
    requests.replyInPieces(this.#serial, [], this.#restBytes);
  }

  pull(): void {
    this.#parts.pacer.schedule(this, { sends: true });
  }

  /** The request timeout is ignored. Only the caller's deadline applies. */
  giveUp(): void {}

  step(): void {
    const { memory, requests } = this.#parts;
    const first = this.#rest.shift() as Uint8Array;
    // The chunk is copied, because a view would keep the whole response in memory until the client reads it.
    const piece = Uint8Array.prototype.slice.call(first, 0, memory.pieceBytes);
    if (piece.length < first.length) this.#rest.unshift(first.subarray(piece.length));
    this.#restBytes -= piece.length;
    if (this.#restBytes === 0) this.cancel();
    requests.replyInPieces(this.#serial, [piece], this.#restBytes);
  }

  cancel(): void {
    this.#rest = [];
    this.#parts.pacer.forget(this);
    this.#parts.memory.heldBytes -= this.bytes;
    this.#ended();
  }

  abort(fault: ErrorDetail): void {
    this.cancel();
    this.#parts.requests.fail(this.#serial, fault);
  }
}
