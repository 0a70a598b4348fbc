import type { FakeUnary } from "@quorate/api/test/fake-call";
import type { MemoryGauge } from "@quorate/core/contract";
import type { SimulatedRandom } from "@quorate/testkit";
import { expect } from "vitest";
import type { Harness } from "../support/harness.js";
import { type MethodResponse, responseOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";
import { isReadOnly, type TxnRequest } from "@quorate/state-machine/model";

type Reader = Readonly<{ method: string; call: FakeUnary; expected: MethodResponse; mayBeRefused: boolean }>;

/** The status of a read that a limit refuses. */
export const resourceExhausted = 8;

/** Clients that take their time to read a response, while the history goes on. */
export class SlowReaders {
  readonly #random: SimulatedRandom;
  readonly #responseBytes: number;
  #readers: Reader[] = [];
  readonly gauge: MemoryGauge = {
    pressure: () => "none",
    unsentBytes: () => this.#readers.reduce((sum, { call }) => sum + call.queuedBytes, 0),
    allocated: () => {},
  };

  constructor(random: SimulatedRandom, memory: { responseBytes: number }) {
    this.#random = random;
    this.#responseBytes = memory.responseBytes;
  }

  /** True while they hold all the memory for responses, so that large events wait for them. */
  get holdAll(): boolean {
    return this.gauge.unsentBytes() > this.#responseBytes;
  }

  /** How many bytes a client takes before it pauses. */
  drawRoom(): number {
    return this.#random.pick([0, 300, 5000, Number.POSITIVE_INFINITY]);
  }

  /** Sends a request. Its response is compared when all of it has been read. */
  async ask(harness: Harness, method: string, request: PlainMessage, expected: MethodResponse): Promise<void> {
    // The model has carried out a write already, so only reads may be refused.
    const isRead = method === "KV/Txn" ? isReadOnly(request as TxnRequest) : /Range$|TimeToLive$/.test(method);
    const call = harness.begin(method, request, { room: this.drawRoom() });
    this.#readers.push({ method, call, expected, mayBeRefused: isRead && method !== "KV/DeleteRange" });
    await harness.settle();
  }

  /** Some of the clients read what has been sent to them. */
  async readSome(harness: Harness): Promise<void> {
    for (const { call } of this.#readers) if (this.#random.integer(0, 3) === 0) call.drain();
    await harness.settle();
    this.#compare();
  }

  async readAll(harness: Harness): Promise<void> {
    for (let rounds = 0; this.#readers.length > 0; rounds++) {
      if (rounds > 10_000) throw new Error("a response does not end");
      for (const { call } of this.#readers) call.drain();
      await harness.settle();
      // A response that waits for memory looks again a moment later.
      if (this.#readers.every(({ call }) => call.queuedBytes === 0 && !call.isOver)) await harness.advance(1);
      this.#compare();
    }
  }

  #compare(): void {
    for (const { method, call, expected, mayBeRefused } of this.#readers) {
      if (!call.isOver || (mayBeRefused && call.status?.code === resourceExhausted)) continue;
      expect(responseOf(method, call)).toEqual(expected);
    }
    this.#readers = this.#readers.filter(({ call }) => !call.isOver);
  }
}
