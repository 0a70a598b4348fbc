import type { ClientError } from "@quorate/client";
import type { Clock, Timer } from "@quorate/common";
import { WatchCreateRequest, WatchProgressRequest, type WatchResponse } from "@quorate/proto";
import {
  type DecodeAnswer,
  type KeptStream,
  type OpenWatchStream,
  type TrustsProgress,
  readAnswer,
  say,
} from "./kept-stream.js";
import type { Reader } from "./reader.js";
import { isCallerRefused, lostMember } from "./refusal.js";
import { type SharingCount, Source } from "./source.js";

/** The dependencies of a `History`. */
export type HistoryPorts = Readonly<{
  clock: Clock;
  open: OpenWatchStream;
  decode: DecodeAnswer;
  trusts: TrustsProgress;
  shared: SharingCount;
}>;

/** The pause between progress requests doubles from the first value to the second. */
const askFirstMs = 50;
const askMaxMs = 1_000;
/** The ID of the stream's only watcher. */
const watchId = 1n;

export interface HistoryListener {
  /**
   * No event has arrived for a while. With a member whose progress responses cannot be trusted, the watchers stay on
   * this stream until the next event.
   */
  quiet(): void;
  /** The stream has no watchers left. */
  over(): void;
}

/**
 * A separate stream to a member, with one watcher that starts at a past revision. It ends when all its client watchers
 * have reached the revision from which their shared watchers deliver every event. A slow client applies backpressure to
 * the member.
 */
export class History {
  readonly #source: Source;
  readonly #ports: HistoryPorts;
  readonly #stream: KeptStream;
  readonly #listener: HistoryListener;
  #isBegun = false;
  #isOver = false;
  #pauseMs = askFirstMs;
  #timer: Timer | undefined;

  constructor(first: Reader, ports: HistoryPorts, listener: HistoryListener) {
    this.#source = new Source(first.spec, first.next, ports.shared);
    this.#source.readers.add(first);
    this.#ports = ports;
    this.#listener = listener;
    this.#stream = ports.open({
      onOpen: () => this.#begin(),
      onMessage: (message) => this.#receive(message),
      onBroken: (error, isFinal) => this.#broken(error, isFinal),
    });
  }

  start(): void {
    this.#stream.start();
  }

  /** Whether a watcher needs exactly the events that this stream is about to deliver. */
  admits({ spec, next }: Reader): boolean {
    return !this.#isBegun && spec.name === this.#source.spec.name && next === this.#source.next;
  }

  has(reader: Reader): boolean {
    return this.#source.readers.has(reader);
  }

  join(reader: Reader): void {
    this.#source.readers.add(reader);
  }

  leave(reader: Reader): void {
    if (this.#source.readers.delete(reader)) this.#endIfUnread();
  }

  resume(): void {
    this.#stream.resume();
  }

  #begin(): void {
    const value = WatchCreateRequest.create(this.#source.request(watchId));
    say(this.#stream, { kind: "createRequest", value });
  }

  #receive(message: Uint8Array): void {
    this.#stream.markHealthy();
    const answer = readAnswer(this.#ports.decode, message);
    if (answer === undefined || this.#isOver) return;
    if (answer.canceled) return this.#lost(answer);
    if (answer.events.length > 0) this.#deliver(answer);
    else if (answer.watchId === watchId ? !answer.created : this.#ports.trusts(answer)) {
      this.#source.passed(answer.header?.revision ?? 0n, () => true);
    }
    if (answer.created) this.#ask();
    else this.#handOver();
  }

  #deliver(answer: WatchResponse): void {
    this.#isBegun = true;
    this.#pauseMs = askFirstMs;
    this.#source.deliver(answer, () => true);
    if (answer.fragment) return;
    const full = [...this.#source.readers].filter(({ client }) => client.isFull);
    // A single slow client pauses the stream. Among several it would delay the others, so it leaves and catches up
    // later.
    if (this.#source.readers.size === 1 && full.length === 1) return this.#stream.pause();
    for (const reader of full) {
      reader.state = "late";
      this.#source.readers.delete(reader);
    }
  }

  /** Returns to their shared watchers those client watchers that have caught up with them. */
  #handOver(): void {
    for (const reader of this.#source.readers) {
      if (this.#source.isInPieces || reader.home === undefined || reader.next < reader.home.coversFrom) continue;
      reader.state = "live";
      this.#source.readers.delete(reader);
      reader.client.settled();
    }
    this.#endIfUnread();
  }

  /** Sends a progress request. A member responds only once the watcher has caught up. */
  #ask(): void {
    this.#timer?.cancel();
    if (this.#stream.isOpen) {
      say(this.#stream, { kind: "progressRequest", value: WatchProgressRequest.create() });
    }
    if (this.#pauseMs === askMaxMs) this.#listener.quiet();
    this.#timer = this.#ports.clock.after(this.#pauseMs, () => this.#ask());
    this.#pauseMs = Math.min(askMaxMs, this.#pauseMs * 2);
  }

  #endIfUnread(): void {
    if (this.#isOver || this.#source.readers.size > 0) return;
    this.#isOver = true;
    this.#timer?.cancel();
    this.#stream.stop();
    this.#listener.over();
  }

  #lost(answer: WatchResponse): void {
    for (const reader of [...this.#source.readers]) {
      if (isCallerRefused(answer)) reader.client.refused();
      else reader.client.ended(reader, answer);
    }
    this.#source.readers.clear();
    this.#endIfUnread();
  }

  #broken(error: ClientError, isFinal: boolean): void {
    if (!isFinal && !this.#source.isInPieces) return; // The stream reconnects and resumes at the next revision.
    const status = { code: error.status ?? lostMember.code, message: error.message };
    for (const { client } of [...this.#source.readers]) client.fail(status);
  }
}
