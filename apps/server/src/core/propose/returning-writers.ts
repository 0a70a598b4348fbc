import type { Clock, Timer } from "@quorate/common";
import type { RaftInput } from "@quorate/raft";
import type { Inbox } from "../contract/inbox.js";

/** More writers than this fill their batches anyway, and are better served side by side. */
const writersMax = 32;

/** A larger write costs more than the round that it could share. */
const entryBytesMax = 16_384;

/** Writers are counted over so many rounds, so that nobody waits for one who only passed by. */
const roundsCounted = 4;

/** Writers are waited for while they are back within this share of a round, on average. */
const awayShareMax = 0.6;

/** How much one round weighs in an average. */
const weight = 1 / 16;

/**
 * Long waits are rationed: one in vain costs 1, one for writers of another group a half. A round that
 * all have shared earns a part of that back, and so does time.
 */
const credit = { max: 4, inVain: 1, otherGroup: 0.5, sharedRound: 1 / 16, eachMs: 1 / 1000 };

/** Longer rounds count as this, in milliseconds. No write waits more than twice as long. */
const roundMsMax = 10;

/**
 * Lets a few clients that write again as soon as they are answered share one round through the log.
 * By themselves they fall into groups: the first one back starts a sync, and the others wait for
 * that and then for their own (docs/decisions/0031-returning-writers.md).
 *
 * A round lasts from one run of answers to the next. Writes that do not follow answers, and those
 * of a lone client, pass at once.
 */
export class ReturningWriters {
  readonly #inbox: Pick<Inbox, "push" | "pushAll">;
  readonly #clock: Clock;
  /** Of the last writes, each at its number modulo the length. */
  readonly #serials = new Float64Array(writersMax).fill(-1);
  /** How many writes were open at the end of each of the last rounds. */
  readonly #writers = new Float64Array(roundsCounted);
  #writes = 0;
  /** Writes up to this number are over: they are answered in order, or never. */
  #answered = 0;
  #rounds = 0;
  /** When this round began, and how many writes had come by then. */
  #roundBeganMs = 0;
  #roundBeganWith = 0;
  /** The number of the write with which all are back who were answered last, and when it came. */
  #backWith = 0;
  #backMs = 0;
  /** Moving averages. */
  #roundMs = 0;
  #awayShare = 1;
  #credit = credit.max;
  /** How many writes are to go together, and until when they are waited for. */
  #expected = 0;
  #dueMs = 0;
  #waiting: RaftInput[] = [];
  #timer: Timer | undefined;

  constructor(inbox: Pick<Inbox, "push" | "pushAll">, ports: { clock: Clock }) {
    this.#inbox = inbox;
    this.#clock = ports.clock;
  }

  /** Hands a client's write to the inbox: now, or with the others that are expected. */
  propose(serial: number, entry: Uint8Array): void {
    const input: RaftInput = { kind: "propose", data: entry, proposalId: serial };
    this.#serials[++this.#writes % writersMax] = serial;
    if (this.#writes === this.#backWith) this.#backMs = this.#clock.monotonicMs();
    if (this.#expected < 2) return this.#inbox.push(input);
    this.#waiting.push(input);
    if (this.#waiting.length >= this.#expected || entry.length > entryBytesMax) this.flush();
    else if (this.#timer === undefined) this.#wait();
  }

  /** A run of writes is answered. @param serial of the last one. */
  answered(serial: number): void {
    const place = this.#serials.indexOf(serial);
    if (place < 0) return;
    const number = this.#writes - ((this.#writes - place) % writersMax);
    if (number <= this.#answered) return;
    const nowMs = this.#clock.monotonicMs();
    // What one sync has made durable is answered in several runs, one right after the other.
    const isSameRound = this.#writes === this.#roundBeganWith && nowMs - this.#roundBeganMs <= this.#roundMs / 4;
    if (!isSameRound) this.#endRound(number, nowMs);
    this.#backWith += number - this.#answered;
    this.#answered = number;
    if (this.#waiting.length === 0) this.#expect();
  }

  /** What waits goes now. */
  flush(): void {
    const waiting = this.#waiting;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#waiting = [];
    this.#expected = 0;
    this.#inbox.pushAll(waiting);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** @param number of the last write that is answered now. */
  #endRound(number: number, nowMs: number): void {
    const open = this.#writes - this.#answered;
    this.#writers[this.#rounds++ % roundsCounted] = open > writersMax ? 0 : open;
    const isShared = open > 1 && number === this.#writes && number === this.#backWith;
    if (isShared) this.#credit += credit.sharedRound;
    const roundMs = nowMs - this.#roundBeganMs;
    const areBack = this.#writes >= this.#backWith && this.#backWith > 0 && roundMs > 0;
    const awayShare = areBack ? (this.#backMs - this.#roundBeganMs) / roundMs : 1;
    this.#awayShare += (awayShare - this.#awayShare) * weight;
    this.#roundMs += (Math.min(roundMs, roundMsMax) - this.#roundMs) * weight;
    this.#credit = Math.min(this.#credit + roundMs * credit.eachMs, credit.max);
    this.#roundBeganMs = nowMs;
    this.#roundBeganWith = this.#writes;
    this.#backWith = this.#writes;
  }

  #expect(): void {
    const hasOtherGroup = this.#answered < this.#writes;
    const mayWait = this.#awayShare <= awayShareMax && this.#credit >= (hasOtherGroup ? credit.otherGroup : 0);
    this.#expected = mayWait ? writersMax : 0;
    for (const writers of this.#writers) this.#expected = Math.min(this.#expected, writers);
    // Those whose writes are still on their way come back a round later.
    this.#dueMs = this.#roundBeganMs + this.#roundMs * (hasOtherGroup ? 2 : 1);
  }

  #wait(): void {
    const remainingMs = this.#dueMs - this.#clock.monotonicMs();
    if (remainingMs <= 0) return this.flush();
    if (this.#answered + this.#waiting.length < this.#writes) this.#credit -= credit.otherGroup;
    this.#timer = this.#clock.after(remainingMs, () => {
      this.#credit -= credit.inVain;
      this.flush();
    });
  }
}
