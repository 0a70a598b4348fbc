import type { Clock, Timer } from "@quorate/common";
import { withCode } from "@quorate/common/internal";
import type { PeerLimits } from "../peers/peer-limits.js";
import { lengthPrefix } from "./frames.js";

/** etcd 3.4 drops a stream that is silent for 5 s. */
const heartbeatMs = 1500;

type Options = Readonly<{
  heartbeat: Uint8Array;
  limits: Pick<PeerLimits, "queueBytesMax" | "queueMessagesMax" | "batchBytesMax">;
  /** Runs once, when either side has ended the stream. */
  ended(): void;
}>;

/** A long-lived HTTP response that carries Raft messages to the etcd peer that requested it. */
export class OutboundStream {
  readonly body: ReadableStream<Uint8Array>;
  private readonly options: Options;
  private readonly clock: Clock;
  private controller: ReadableStreamDefaultController<Uint8Array> | undefined;
  private queue: Uint8Array[] = [];
  private bytes = 0;
  /** Resumes a `pull` that is waiting for the queue to fill. */
  private wake: (() => void) | undefined;
  private timer: Timer | undefined;
  private isEnded = false;

  constructor(options: Options, clock: Clock) {
    this.options = options;
    this.clock = clock;
    this.body = new ReadableStream<Uint8Array>(
      {
        start: (controller) => {
          this.controller = controller;
        },
        pull: (controller) => this.pull(controller),
        cancel: () => this.close(),
      },
      { highWaterMark: 0 },
    );
    this.sendHeartbeat(); // The response headers are sent only with the first body bytes.
  }

  /** @returns false when the queue is full and the message was dropped. */
  send(message: Uint8Array): boolean {
    const { queueBytesMax, queueMessagesMax } = this.options.limits;
    if (this.isEnded || this.bytes + message.length > queueBytesMax) return false;
    // Each message takes two items: its length prefix and its bytes.
    if (this.queue.length >= 2 * queueMessagesMax) return false;
    this.push(lengthPrefix(message.length));
    this.push(message);
    return true;
  }

  close(): void {
    if (this.isEnded) return;
    this.isEnded = true;
    this.timer?.cancel();
    this.queue = [];
    this.controller?.error(withCode("transport/closed", new Error("the stream was closed")));
    this.wake?.();
    this.options.ended();
  }

  private sendHeartbeat(): void {
    if (this.queue.length === 0) this.push(this.options.heartbeat);
    this.timer = this.clock.after(heartbeatMs, () => this.sendHeartbeat());
  }

  private push(bytes: Uint8Array): void {
    this.queue.push(bytes);
    this.bytes += bytes.length;
    this.wake?.();
  }

  private async pull(controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> {
    if (this.queue.length === 0) {
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
      this.wake = undefined;
    }
    if (this.isEnded) return;
    let [count, bytes] = [0, 0];
    while (count < this.queue.length && bytes < this.options.limits.batchBytesMax) {
      bytes += (this.queue[count++] as Uint8Array).length;
    }
    this.bytes -= bytes;
    controller.enqueue(Buffer.concat(this.queue.splice(0, count), bytes));
  }
}
