import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { settle } from "./recorder.js";

/** A socket in memory. While it is stuck, the system takes nothing of what is written. */
export class FakeSocket extends Duplex {
  remoteAddress: string | undefined = "192.0.2.1";
  remotePort: number | undefined = 7;
  localAddress = "192.0.2.2";
  output = "";
  isStuck = false;
  #waiting: (() => void) | undefined;

  constructor() {
    super({ highWaterMark: 16_384 });
  }

  get asSocket(): Socket {
    return this as unknown as Socket;
  }

  override _read(): void {}

  override _write(chunk: Buffer, _: unknown, done: () => void): void {
    this.output += chunk.toString("latin1");
    if (this.isStuck) this.#waiting = done;
    else done();
  }

  unstick(): void {
    this.isStuck = false;
    this.#waiting?.();
    this.#waiting = undefined;
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  /** Lets the input arrive, where null is its end. @returns what has been written since the last call. */
  async exchange(...input: (string | Uint8Array | null)[]): Promise<string> {
    for (const chunk of input) {
      this.push(typeof chunk === "string" ? Buffer.from(chunk, "latin1") : chunk);
      await settle();
    }
    for (const _ of [1, 2]) await settle();
    const { output } = this;
    this.output = "";
    return output;
  }
}
