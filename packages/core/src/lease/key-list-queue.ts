import type { Clock, Timer } from "@quorate/common";
import { lengthOf } from "@quorate/state-machine";
import type { ResponseMemory } from "../respond/response-memory.js";
import type { ResponseDependencies } from "../respond/responses.js";
import { BufferedResponse } from "../respond/buffered-response.js";
import { FairQueue, type Ticket } from "../schedule/fair-queue.js";
import type { Flow } from "../schedule/flows.js";
import type { WorkAccount } from "../schedule/scheduler.js";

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
  readonly #responses: ResponseDependencies;
  /** Large lists that their clients have not read yet, oldest first. */
  readonly #unsent = new Set<BufferedResponse>();
  #unsentBytes = 0;
  readonly #memory: ResponseMemory;
  readonly #clock: Clock;
  /** The position in `#queue` of each waiting request, by its serial. */
  readonly #waiting = new Map<number, Ticket<Waiter>>();
  readonly #queue = new FairQueue<Waiter>(1);
  /** How many more lists may be built at the same time. */
  #freeSlots: number;
  #timer: Timer | undefined;

  constructor(responses: ResponseDependencies, clock: Clock) {
    const { memory } = responses;
    this.#responses = responses;
    const { responseBytes, leaseKeysBytes } = memory.bounds;
    this.#memory = memory;
    this.#clock = clock;
    this.#freeSlots = Math.max(1, Math.floor(responseBytes / leaseKeysBytes / 4));
  }

  /** @param flow the user and connection of the request, by which lists take turns. */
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
  send(serial: number, account: WorkAccount, parts: Uint8Array[]): void {
    const bytes = lengthOf(parts);
    if (bytes <= smallListBytes) return this.#responses.requests.respond(serial, parts);
    for (const oldest of this.#unsent) {
      if (this.#unsentBytes <= this.#unsentBytesMax) break;
      oldest.abort({ code: "server/too-many-requests" });
    }
    const ended = (): void => {
      this.#unsent.delete(list);
      this.#unsentBytes -= bytes;
    };
    const list = new BufferedResponse(this.#responses, serial, { account, parts, ended });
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
      if (this.#freeSlots === 0 || this.#timer !== undefined) return;
      const { serial, task } = next.item;
      this.remove(serial);
      this.#queue.charge(next, 1);
      this.#freeSlots--;
      task((bytes) => {
        this.#freeSlots++;
        this.#memory.allocated(bytes);
        if (bytes > smallListBytes) this.#startAfter(0, fullMsMax);
        else if (this.#waiting.size > 0) this.#startAfter(0, 0);
      });
    }
  }

  /**
   * Starts the next tasks after `delayMs`, and waits up to `waitMsMax` longer while the memory for responses is full.
   */
  #startAfter(delayMs: number, waitMsMax: number): void {
    this.#timer ??= this.#clock.after(delayMs, () => {
      this.#timer = undefined;
      const isFull = this.#memory.isFull || this.#unsentBytes > this.#unsentBytesMax;
      if (waitMsMax > 0 && isFull) this.#startAfter(retryMs, waitMsMax - retryMs);
      else this.#start();
    });
  }
}
