import type { Clock, Timer } from "@quorate/common";
import { lengthOf } from "@quorate/state-machine";
import type { ResponseMemory } from "../respond/response-memory.js";
import type { ResponseParts } from "../respond/responses.js";
import { SentBytes } from "../respond/sent-bytes.js";
import { FairQueue, type Ticket } from "../schedule/fair-queue.js";
import type { Flow } from "../schedule/flows.js";
import type { Account } from "../schedule/scheduler.js";

/** After a large list, the next one waits at most this long for clients to read what was sent. */
const fullMsMax = 5000;
const retryMs = 5;
const smallListBytes = 65_536;

/** Builds a list, and calls `done` with its size. */
type Task = (done: (bytes: number) => void) => void;
type Waiter = Readonly<{ serial: number; task: Task }>;

/**
 * Lets only a few requests for the keys of a lease, or for all leases, run at a time, and admits them fairly by client.
 * Each list is held in memory completely, and its size is not known in advance.
 */
export class KeyListQueue {
  readonly #responses: ResponseParts;
  /** Large lists that their clients have not read yet, oldest first. */
  readonly #unsent = new Set<SentBytes>();
  #unsentBytes = 0;
  readonly #memory: ResponseMemory;
  readonly #clock: Clock;
  readonly #waiting = new Map<number, Ticket<Waiter>>();
  readonly #queue = new FairQueue<Waiter>(1);
  #places: number;
  #timer: Timer | undefined;

  constructor(responses: ResponseParts, clock: Clock) {
    const { memory } = responses;
    this.#responses = responses;
    const { responseBytes, leaseKeysBytes } = memory.bounds;
    this.#memory = memory;
    this.#clock = clock;
    this.#places = Math.max(1, Math.floor(responseBytes / leaseKeysBytes / 4));
  }

  add(serial: number, flow: Flow, task: Task): void {
    this.#waiting.set(serial, this.#queue.push(flow, 0, { serial, task }));
    if (this.#timer === undefined) this.#start();
  }

  /** Removes a task that has not begun. */
  remove(serial: number): void {
    const ticket = this.#waiting.get(serial);
    if (ticket !== undefined) this.#queue.remove(ticket);
    this.#waiting.delete(serial);
  }

  /** Sends a response. If unread lists still exceed their limit, a large one first aborts the oldest of them. */
  send(serial: number, account: Account, parts: Uint8Array[]): void {
    const bytes = lengthOf(parts);
    if (bytes <= smallListBytes) return this.#responses.requests.reply(serial, parts);
    for (const oldest of this.#unsent) {
      if (this.#unsentBytes <= this.#unsentBytesMax) break;
      oldest.abort({ code: "server/too-many-requests" });
    }
    const ended = (): void => {
      this.#unsent.delete(list);
      this.#unsentBytes -= bytes;
    };
    const list = new SentBytes(this.#responses, serial, { account, parts, ended });
    this.#unsent.add(list);
    this.#unsentBytes += bytes;
    list.start();
  }

  /** Beyond this, further lists wait. */
  get #unsentBytesMax(): number {
    return this.#memory.bounds.responseBytes / 4;
  }

  #start(): void {
    for (let next = this.#queue.peek(); next !== undefined; next = this.#queue.peek()) {
      if (this.#places === 0 || this.#timer !== undefined) return;
      const { serial, task } = next.item;
      this.remove(serial);
      this.#queue.charge(next, 1);
      this.#places--;
      task((bytes) => {
        this.#places++;
        this.#memory.allocated(bytes);
        if (bytes > smallListBytes) this.#startAfter(0, fullMsMax);
        else if (this.#waiting.size > 0) this.#startAfter(0, 0);
      });
    }
  }

  #startAfter(delayMs: number, patienceMs: number): void {
    this.#timer ??= this.#clock.after(delayMs, () => {
      this.#timer = undefined;
      const isFull = this.#memory.isFull || this.#unsentBytes > this.#unsentBytesMax;
      if (patienceMs > 0 && isFull) this.#startAfter(retryMs, patienceMs - retryMs);
      else this.#start();
    });
  }
}
