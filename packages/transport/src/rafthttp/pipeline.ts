/** The number of concurrent POSTs and of queued messages, as in etcd's pipeline. */
const postsMax = 4;
const waitingMax = 64;

/** Sends each message in a POST of its own, like etcd's pipeline, for a peer that has no stream open. */
export class Pipeline {
  private readonly post: (message: Uint8Array) => Promise<void>;
  private readonly bytesMax: number;
  private waiting: Uint8Array[] = [];
  /** The size of the messages that wait or are being posted. */
  private bytes = 0;
  /** The number of `work` loops, each of which posts one message at a time. */
  private running = 0;

  /** @param post never rejects. */
  constructor(post: (message: Uint8Array) => Promise<void>, bytesMax: number) {
    this.post = post;
    this.bytesMax = bytesMax;
  }

  /** @returns false when too much waits and the message was dropped. */
  send(message: Uint8Array): boolean {
    if (this.waiting.length >= waitingMax || this.bytes + message.length > this.bytesMax) return false;
    this.waiting.push(message);
    this.bytes += message.length;
    if (this.running < postsMax) void this.work();
    return true;
  }

  clear(): void {
    for (const { length } of this.waiting.splice(0)) this.bytes -= length;
  }

  private async work(): Promise<void> {
    this.running++;
    for (let message = this.waiting.shift(); message !== undefined; message = this.waiting.shift()) {
      await this.post(message);
      this.bytes -= message.length;
    }
    this.running--;
  }
}
