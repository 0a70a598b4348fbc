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

/** What reading the past needs. */
export type HistoryPorts = Readonly<{
  clock: Clock;
  open: OpenWatchStream;
  decode: DecodeAnswer;
  trusts: TrustsProgress;
  shared: SharingCount;
}>;

/** Pauses between questions whether everything has been read: doubled up to the second one. */
const askFirstMs = 50;
const askMaxMs = 1_000;
/** The one watcher of the stream. */
const watchId = 1n;

/** Who hears of the end of a history. */
export interface HistoryListener {
  /**
   * Nothing has come for a while. Members that cannot be asked whether that was all leave it at that: the readers stay here until something
   * happens.
   */
  quiet(): void;
  /** Nobody reads any more. */
  over(): void;
}

/**
 * A watcher on a stream of its own that begins in the past. It ends when all its readers have got so far that their home has
 * everything that is still to come. The member is held up when a reader does not keep up.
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

  /** Whether a reader needs exactly what is read here. */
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
    this.#stream.proved();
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
    // One reader holds up the member. Several would hold up each other: those who cannot follow read on alone.
    if (this.#source.readers.size === 1 && full.length === 1) return this.#stream.pause();
    for (const reader of full) {
      reader.state = "late";
      this.#source.readers.delete(reader);
    }
  }

  /** Lets those go whose home has everything that they still need. */
  #handOver(): void {
    for (const reader of this.#source.readers) {
      if (this.#source.isInPieces || reader.home === undefined || reader.next < reader.home.coversFrom) continue;
      reader.state = "live";
      this.#source.readers.delete(reader);
      reader.client.settled();
    }
    this.#endIfUnread();
  }

  /** Asks whether everything has been read. A member answers only when that is so. */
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
    if (!isFinal && !this.#source.isInPieces) return; // it comes back and goes on where it was
    const status = { code: error.status ?? lostMember.code, message: error.message };
    for (const { client } of [...this.#source.readers]) client.fail(status);
  }
}
