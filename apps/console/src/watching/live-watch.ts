import { signal } from "@preact/signals";
import { type ByteString, toBase64 } from "@quorate/proto/internal/values";
import { type KeyRange, rangeOfPrefix } from "../bytes/key-range.js";
import type { Connection } from "../member/connection.js";
import { isTransient, RejectionError } from "../member/gateway.js";
import type { RangeResponse, WatchResponse } from "../member/messages.js";
import { type Entry, entryOf } from "../member/store.js";

/** A watch event, with a truncated value. `number` is its sequence number in this watch. */
export type WatchEvent = Readonly<{ number: number; atMs: number; isDelete: boolean; entry: Entry }>;

export type WatchState = Readonly<{
  /** The newest first. */
  events: readonly WatchEvent[];
  /** The total number of events, including the discarded ones. */
  count: number;
  /** The error that currently interrupts the watch, if any. */
  error: unknown;
  /** The next events have been compacted, so the watch cannot go on without a gap. */
  hasEnded: boolean;
  isConnected: boolean;
}>;

/** Only this many of the newest events are kept. */
export const eventsMax = 2000;
/** Values are truncated to this many base64 characters (201 bytes), because complete ones could take gigabytes. */
const previewCharacters = 268;
const publishEveryMs = 200;
const retryAfterMs = 1000;
const probeEveryMs = 3000;
/** The gRPC status code OutOfRange. */
const outOfRange = 11;

/**
 * Holds the single watch of a login. The watch outlives its screen, so that its events remain after a visit to one of
 * their keys.
 */
export class CurrentWatch {
  readonly #connection: Connection;
  #watch: LiveWatch | undefined;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Returns the running watch if it has this prefix, or else replaces it with a new one. */
  of(prefix: ByteString): LiveWatch {
    if (this.#watch?.prefix === prefix) return this.#watch;
    this.end();
    this.#watch = new LiveWatch(this.#connection, prefix);
    return this.#watch;
  }

  end(): void {
    this.#watch?.end();
    this.#watch = undefined;
  }
}

/**
 * Watches the keys with a prefix. After a member failure or a rejected token it resumes after its last event, so that
 * none is missed. Updates of `state` for new events are throttled to a few per second.
 */
class LiveWatch {
  readonly state = signal<WatchState>({ events: [], count: 0, error: undefined, hasEnded: false, isConnected: false });
  /** The frozen state that is displayed while the user has paused the watch. */
  readonly paused = signal<WatchState | undefined>(undefined);
  readonly prefix: ByteString;
  readonly #connection: Connection;
  readonly #range: KeyRange;
  readonly #stop = new AbortController();
  #events: WatchEvent[] = [];
  #count = 0;
  #nextRevision: number | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(connection: Connection, prefix: ByteString) {
    this.#connection = connection;
    this.prefix = prefix;
    this.#range = rangeOfPrefix(prefix);
    void this.#run();
  }

  end(): void {
    this.#stop.abort();
    clearTimeout(this.#timer);
  }

  async #run(): Promise<void> {
    const { signal: ended } = this.#stop;
    while (!ended.aborted && !this.state.peek().hasEnded) {
      const attempt = new AbortController();
      const stop = AbortSignal.any([ended, attempt.signal]);
      try {
        await this.#probe(stop);
        // A broken stream is not reported. The next probe either fails over or yields the error to show.
        const followed = this.#follow(stop).catch((error: unknown) => {
          if (!isTransient(error)) throw error;
        });
        await Promise.race([followed, this.#keepProbing(stop)]);
        this.#update({ isConnected: false });
      } catch (error) {
        this.#update({ error, isConnected: false });
      }
      attempt.abort();
      await sleep(retryAfterMs);
    }
  }

  /**
   * A watch on a frozen or partitioned member gets no events and no error. A linearizable read does fail there, which
   * makes the connection fail over to another member.
   */
  async #probe(stop: AbortSignal): Promise<void> {
    const request = { key: toBase64(this.#range.from), count_only: true };
    const { header } = await this.#connection.call<RangeResponse>("kv/range", request, { signal: stop, isPoll: true });
    this.#nextRevision ??= Number(header.revision ?? 0) + 1;
  }

  async #keepProbing(stop: AbortSignal): Promise<void> {
    for (await sleep(probeEveryMs); !stop.aborted; await sleep(probeEveryMs)) await this.#probe(stop);
  }

  async #follow(stop: AbortSignal): Promise<void> {
    const { from, to } = this.#range;
    const request = {
      create_request: { key: toBase64(from), range_end: toBase64(to), start_revision: this.#nextRevision },
    };
    for await (const response of this.#connection.stream<WatchResponse>("watch", [request], stop)) {
      const { canceled, created, compact_revision: compacted = "0", cancel_reason: reason = "" } = response;
      if (compacted !== "0") {
        this.#update({ hasEnded: true });
        throw new RejectionError(outOfRange, `etcdserver: mvcc: required revision has been compacted (${compacted})`);
      }
      if (canceled === true) throw new RejectionError(outOfRange, reason);
      if (created === true) this.#update({ error: undefined, isConnected: true });
      this.#add(response);
    }
  }

  #add({ events = [] }: WatchResponse): void {
    const atMs = Date.now();
    for (const { type, kv } of events) {
      const entry = entryOf({ ...kv, value: kv?.value?.slice(0, previewCharacters) ?? "" });
      this.#nextRevision = Number(entry.modRevision) + 1;
      this.#count += 1;
      this.#events.push({ number: this.#count, atMs, isDelete: type === "DELETE", entry });
    }
    if (this.#events.length > 2 * eventsMax) this.#events = this.#events.slice(-eventsMax);
    if (events.length > 0) this.#timer ??= setTimeout(() => this.#publishEvents(), publishEveryMs);
  }

  #publishEvents(): void {
    this.#timer = undefined;
    this.#update({ events: this.#events.slice(-eventsMax).reverse(), count: this.#count });
  }

  #update(change: Partial<WatchState>): void {
    this.state.value = { ...this.state.peek(), ...change };
  }
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
