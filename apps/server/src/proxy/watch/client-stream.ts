import { ResponseHeader, type WatchCreateRequest, type WatchRequest, WatchResponse } from "@quorate/proto";
import type { StreamCall } from "@quorate/transport";
import { expectsProgress } from "../../core/contract/expects-progress.js";
import type { SeenHeader } from "../members/seen-header.js";
import type { Reader, WatchClient } from "./reader.js";
import type { ClientHabits } from "./client-habits.js";
import { lostMember } from "./refusal.js";
import { hasHeard, isLive } from "./source.js";
import { filterOf, specOf } from "./watch-spec.js";

/** The most requests of one client that wait for a member. At this limit, reading from the client pauses. */
const waitingMax = 1_000;
const noEvents = new Uint8Array(0);
const noWatcher = -1n;
/** The message is etcd's. */
const duplicateId = "mvcc: duplicate watch ID provided on the WatchStream";

/** Serves the watchers of all clients that share one stream to a member. */
export interface WatchHome {
  join(client: WatchClient): void;
  create(reader: Reader): void;
  leave(reader: Reader): void;
  /** Called when the client can accept responses again. */
  resume(reader: Reader): void;
  askProgress(client: WatchClient): void;
  forget(client: WatchClient): void;
}

type Waiting =
  | { readonly kind: "create"; readonly wantedId: bigint; readonly reader: Reader }
  | { readonly kind: "other"; run(): void };

/** One client's watch stream. It assigns the watch IDs, and responds to requests in the order in which they arrived. */
export class ClientStream implements WatchClient {
  readonly #call: StreamCall;
  readonly #habits: ClientHabits;
  readonly #home: WatchHome;
  readonly #seen: SeenHeader;
  readonly #readers = new Map<bigint, Reader>();
  /**
   * Watchers that a compaction has ended. Until the client cancels them, their IDs stay taken and no progress is
   * reported.
   */
  readonly #compacted = new Set<bigint>();
  #waiting: Waiting[] = [];
  #nextId = 0n;
  #isFull = false;
  #isHeldUp = false;
  #isGone = false;
  /** The client has asked for progress while one of its watchers was behind. */
  #wantsProgress = false;
  #hasRequestedProgress = false;

  constructor(call: StreamCall, habits: ClientHabits, home: WatchHome, seen: SeenHeader) {
    this.#habits = habits;
    this.#call = call;
    this.#home = home;
    this.#seen = seen;
    call.onCancel(() => this.#leave());
    call.onDrain(() => this.#drained());
    home.join(this);
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  get isOver(): boolean {
    return this.#isGone;
  }

  get mayMove(): boolean {
    const { moves } = this.#habits;
    const creating = this.#waiting.flatMap((one) => (one.kind === "create" ? [one.reader] : []));
    const readers = [...this.#readers.values(), ...creating];
    // A stream without watchers must not prevent the failover of the others that share its stream to the member.
    if (moves === "always" || readers.length === 0) return true;
    return moves === "if-expecting-progress" && expectsProgress(readers, this.#hasRequestedProgress);
  }

  take({ requestUnion }: WatchRequest): void {
    switch (requestUnion?.kind) {
      case "createRequest":
        return this.#create(requestUnion.value);
      case "cancelRequest":
        return this.#inTurn(() => this.#cancel(requestUnion.value.watchId));
      case "progressRequest":
        this.#hasRequestedProgress = true;
        return this.#inTurn(() => this.#askProgress());
    }
  }

  created(reader: Reader, answer: WatchResponse): boolean {
    this.#goOn(); // First run the requests that precede this creation.
    const [first] = this.#waiting;
    if (this.#isGone || first?.kind !== "create" || first.reader !== reader) return false;
    this.#waiting.shift();
    const isCreated = !answer.canceled && this.#admit(reader, first.wantedId, answer);
    if (answer.canceled) this.#send({ ...answer, watchId: noWatcher });
    // Later requests need the watcher to be attached, which the caller does after this returns.
    queueMicrotask(() => this.#goOn());
    return isCreated;
  }

  send(head: Partial<WatchResponse>, events: Uint8Array): void {
    if (this.#isGone) return;
    const hasRoom = this.#call.sendParts([WatchResponse.encode(head), events]);
    if (!hasRoom) this.#isFull = true;
    this.#holdUp();
  }

  ended(reader: Reader, { header, compactRevision, cancelReason }: WatchResponse): void {
    if (!this.#readers.delete(reader.id)) return;
    if (compactRevision > 0n) this.#compacted.add(reader.id);
    this.#home.leave(reader);
    this.#send({ header, watchId: reader.id, canceled: true, compactRevision, cancelReason });
  }

  progressed({ header }: WatchResponse): void {
    const readers = [...this.#readers.values()];
    this.#wantsProgress = !readers.every(isLive);
    const isTold = readers.every((reader) => hasHeard(reader, header?.revision ?? 0n));
    if (isTold && this.#compacted.size === 0) this.#send({ header, watchId: noWatcher });
  }

  settled(): void {
    if (this.#wantsProgress) this.#askProgress();
  }

  refused(): void {
    // Report each watcher's position first, as a member does. Otherwise the client would resume from a revision that
    // may be compacted, or from before its start.
    for (const { id, next, resumesAt } of this.#habits.logsInLater ? this.#readers.values() : []) {
      const header = ResponseHeader.create({ ...this.#seen.current, revision: next - 1n });
      if (resumesAt < next) this.#send({ header, watchId: id });
    }
    this.fail(lostMember);
  }

  fail(status: { code: number; message: string }): void {
    if (this.#isGone) return;
    this.#call.fail(status);
    this.#leave();
  }

  #create(request: WatchCreateRequest): void {
    const reader: Reader = {
      client: this,
      spec: specOf(request),
      filter: filterOf(request),
      progressNotify: request.progressNotify,
      start: request.startRevision,
      id: noWatcher,
      next: request.startRevision,
      resumesAt: request.startRevision,
      home: undefined,
      state: "late",
    };
    this.#wait({ kind: "create", wantedId: request.watchId, reader });
    this.#home.create(reader);
  }

  /** Assigns a watcher its ID and sends the response. @returns false if the requested ID is taken. */
  #admit(reader: Reader, wantedId: bigint, { header }: WatchResponse): boolean {
    const isTaken = (id: bigint): boolean => this.#readers.has(id) || this.#compacted.has(id);
    if (wantedId !== 0n && isTaken(wantedId)) {
      this.#send({ header, watchId: noWatcher, created: true, canceled: true, cancelReason: duplicateId });
      return false;
    }
    reader.id = wantedId;
    if (wantedId === 0n) {
      while (isTaken(this.#nextId)) this.#nextId += 1n;
      reader.id = this.#nextId;
      this.#nextId += 1n;
    }
    this.#readers.set(reader.id, reader);
    this.#send({ header, watchId: reader.id, created: true });
    return true;
  }

  #cancel(id: bigint): void {
    const reader = this.#readers.get(id);
    if (reader !== undefined) this.#home.leave(reader);
    const isKnown = this.#readers.delete(id) || this.#compacted.delete(id);
    if (isKnown) this.#send({ header: this.#seen.current, watchId: id, canceled: true });
  }

  #askProgress(): void {
    if (this.#readers.size === 0 || this.#compacted.size > 0) return;
    this.#wantsProgress = ![...this.#readers.values()].every(isLive);
    if (!this.#wantsProgress) this.#home.askProgress(this);
  }

  /** Runs `run` once all earlier requests have been answered. */
  #inTurn(run: () => void): void {
    if (this.#waiting.length === 0) run();
    else this.#wait({ kind: "other", run });
  }

  #wait(one: Waiting): void {
    this.#waiting.push(one);
    this.#holdUp();
  }

  #goOn(): void {
    for (let [first] = this.#waiting; first?.kind === "other"; [first] = this.#waiting) {
      this.#waiting.shift();
      first.run();
    }
    this.#holdUp();
  }

  /** Pauses reading from a client that does not read its responses, or sends requests faster than members respond. */
  #holdUp(): void {
    const isHeldUp = this.#isFull || this.#waiting.length >= waitingMax;
    if (isHeldUp === this.#isHeldUp) return;
    this.#isHeldUp = isHeldUp;
    if (isHeldUp) this.#call.pauseReading();
    else this.#call.resumeReading();
  }

  #send(answer: Partial<WatchResponse>): void {
    this.send(answer, noEvents);
  }

  #drained(): void {
    this.#isFull = false;
    this.#holdUp();
    for (const reader of this.#readers.values()) if (!isLive(reader)) this.#home.resume(reader);
  }

  #leave(): void {
    if (this.#isGone) return;
    this.#isGone = true;
    this.#waiting = [];
    for (const reader of this.#readers.values()) this.#home.leave(reader);
    this.#readers.clear();
    this.#home.forget(this);
  }
}
