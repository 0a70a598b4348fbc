import { createHash } from "node:crypto";
import { assert, type Clock, giveAway, type Logger } from "@quorate/common";
import type { Turn } from "@quorate/core/contract";
import type { StoreCopy } from "@quorate/mvcc";
import { SnapshotResponse } from "@quorate/proto";
import { MessageBuilder } from "@quorate/state-machine";

/** The protobuf field numbers of `SnapshotResponse`. */
const field = { remainingBytes: 2, blob: 3 } as const;

/** etcd's chunk size. A large snapshot uses larger chunks, since each message costs as much as 30 kB of data. */
const chunkBytes = 32_768;
const largeSnapshot = { fromBytes: 16 * 1024 * 1024, chunkBytes: 262_144 } as const;
/**
 * Limits the data sent in one event loop iteration, since a fast client and a ready copy would never make the sender
 * yield. It may yield after `bytesMin`. A busy thread has few iterations, so the sender runs for a third of the time
 * that it last waited, which gives it a quarter of the thread.
 */
const turn = { bytesMin: 262_144, bytesMax: 4_194_304, shareOfWait: 1 / 3, msMax: 16 } as const;

/** `turn` runs a callback in a later iteration of the event loop. */
type Ports = Readonly<{ logger: Logger; clock: Clock; turn: Turn }>;

/**
 * Produces the messages of a `Snapshot` response: the copy of the database in chunks, then its SHA-256. Each call of
 * `next` makes one message.
 */
export class ClientSnapshot {
  readonly #backup: StoreCopy;
  readonly #chunks: AsyncIterator<Uint8Array>;
  readonly #digest = createHash("sha256");
  readonly #version: Uint8Array;
  readonly #logger: Logger;
  readonly #clock: Clock;
  readonly #turn: Turn;
  #remaining: number;
  #bytesSinceYield = 0;
  #yieldAtMs = 0;
  #isClosed = false;

  constructor(backup: StoreCopy, options: { storageVersion: string }, ports: Ports) {
    this.#backup = backup;
    this.#chunks = backup
      .chunks(backup.sizeBytes < largeSnapshot.fromBytes ? chunkBytes : largeSnapshot.chunkBytes)
      [Symbol.asyncIterator]();
    this.#remaining = backup.sizeBytes;
    this.#version = SnapshotResponse.encode({ version: options.storageVersion });
    this.#logger = ports.logger;
    this.#clock = ports.clock;
    this.#turn = ports.turn;
    this.#logger.info("sending database snapshot to client", { "total-bytes": backup.sizeBytes });
  }

  /** The next encoded `SnapshotResponse`, in parts. The last one has the digest. */
  async next(): Promise<{ message: Uint8Array[]; isLast: boolean }> {
    if (this.#remaining === 0) {
      this.#logger.info("sending database sha256 checksum to client", { "total-bytes": this.#backup.sizeBytes });
      return { message: this.#encode(this.#digest.digest()), isLast: true };
    }
    if (this.#shouldYield) await this.#yieldToEventLoop();
    const { value, done } = await this.#chunks.next();
    assert(done !== true, "the copy of a database has as many bytes as it says");
    this.#digest.update(value);
    this.#remaining -= value.length;
    this.#bytesSinceYield += value.length;
    // `giveAway` lets the chunk's buffer be freed as soon as it has been sent.
    return { message: this.#encode(giveAway(value)), isLast: false };
  }

  /** Removes the copy. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#backup.close();
    if (this.#remaining > 0) return;
    this.#logger.info("successfully sent database snapshot to client", { "total-bytes": this.#backup.sizeBytes });
  }

  get #shouldYield(): boolean {
    if (this.#bytesSinceYield < turn.bytesMin) return false;
    return this.#bytesSinceYield >= turn.bytesMax || this.#clock.monotonicMs() >= this.#yieldAtMs;
  }

  async #yieldToEventLoop(): Promise<void> {
    const sinceMs = this.#clock.monotonicMs();
    await new Promise<void>((resolve) => this.#turn(resolve));
    const nowMs = this.#clock.monotonicMs();
    this.#bytesSinceYield = 0;
    this.#yieldAtMs = nowMs + Math.min((nowMs - sinceMs) * turn.shareOfWait, turn.msMax);
  }

  /** The blob is a part of its own, so it is not copied. */
  #encode(blob: Uint8Array): Uint8Array[] {
    const before = new MessageBuilder().number(field.remainingBytes, this.#remaining).prefix(field.blob, blob.length);
    return [before.take(), blob, this.#version];
  }
}
