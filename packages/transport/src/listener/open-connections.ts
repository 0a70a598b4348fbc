import type { Socket } from "node:net";
import type { Clock } from "@quorate/common";
import type { LimitLog } from "../limit-log.js";
import type { ConnectionRoom } from "./connection-room.js";

/** Reports whether a connection is idle. Each protocol provides its own implementation. */
export type Activity = Readonly<{
  /** From when on it counts as idle, on the monotonic clock. Undefined while it has a request or a stream. */
  idleFromMs(): number | undefined;
  /** Tells the client that the connection is about to be closed. */
  announceClose?(): void;
}>;

/** An idle connection that may be closed to admit a new one. */
type Candidate = Readonly<{ socket: Socket; idleFromMs: number }>;

/** Rate-limits the scan for idle connections: the next scan waits 1 ms for each this many open connections. */
const searchedPerMs = 2000;
export const alwaysBusy: Activity = { idleFromMs: () => undefined };

/** The listeners of this thread that have connections, by the limit that they share. */
const listenersByLimit = new WeakMap<ConnectionRoom, Set<OpenConnections>>();

/**
 * Admits the connections of one listener. A new connection takes one of the listener's reserved slots, or else a slot
 * of the shared limit, or else evicts the connection that has been idle longest.
 */
export class OpenConnections {
  /** The connection limit, a counting semaphore that several listeners may share. */
  readonly #limit: ConnectionRoom;
  readonly #reserved: number;
  readonly #ports: Readonly<{ clock: Clock; limitLog: LimitLog }>;
  readonly #listeners: Set<OpenConnections>;
  readonly #open = new Map<Socket, Activity>();
  /** The result of the last search, the longest idle last. Searching only at the limit keeps requests free of bookkeeping. */
  #candidates: Candidate[] = [];
  #nextSearchMs = Number.NEGATIVE_INFINITY;

  constructor(limit: ConnectionRoom, ports: { clock: Clock; limitLog: LimitLog }) {
    this.#limit = limit;
    this.#reserved = limit.size.reserved ?? 0;
    this.#ports = ports;
    this.#listeners = listenersByLimit.getOrInsertComputed(limit, () => new Set());
  }

  /** @returns false if the connection has to be refused. Otherwise it counts as busy until `track`. */
  admit(socket: Socket): boolean {
    if (!this.#tryAcquire() && !(this.#closeLongestIdle() && this.#tryAcquire())) return false;
    this.#open.set(socket, alwaysBusy);
    this.#listeners.add(this);
    return true;
  }

  track(socket: Socket, activity: Activity): void {
    if (this.#open.has(socket)) this.#open.set(socket, activity);
  }

  /** Frees the connection's slot. A second call does nothing. */
  release(socket: Socket): void {
    if (!this.#open.delete(socket)) return;
    if (this.#open.size >= this.#reserved) this.#limit.leave();
    if (this.#open.size === 0) this.#listeners.delete(this);
    if (this.#candidates.length > 2 * this.#open.size) this.#candidates = [];
  }

  #tryAcquire(): boolean {
    return this.#open.size < this.#reserved || this.#limit.enter();
  }

  #closeLongestIdle(): boolean {
    let longest: (Candidate & { listener: OpenConnections }) | undefined;
    for (const listener of this.#listeners) {
      if (listener !== this && listener.#open.size <= this.#reserved) continue;
      const candidate = listener.#findLongestIdle();
      if (candidate && candidate.idleFromMs < (longest?.idleFromMs ?? Infinity)) longest = { ...candidate, listener };
    }
    if (longest === undefined) return false;
    const { listener, socket } = longest;
    this.#ports.limitLog.connectionClosed("maxConnections", socket, `it was idle longest; ${this.#limit.refusal}`);
    listener.#open.get(socket)?.announceClose?.();
    listener.release(socket);
    socket.destroy();
    return true;
  }

  #findLongestIdle(): Candidate | undefined {
    for (let last = this.#candidates.at(-1); last !== undefined; last = this.#candidates.at(-1)) {
      if (this.#open.get(last.socket)?.idleFromMs() === last.idleFromMs) return last;
      this.#candidates.pop();
    }
    const nowMs = this.#ports.clock.monotonicMs();
    if (nowMs < this.#nextSearchMs) return undefined;
    this.#nextSearchMs = nowMs + Math.floor(this.#open.size / searchedPerMs);
    for (const [socket, activity] of this.#open) {
      const idleFromMs = activity.idleFromMs();
      if (idleFromMs !== undefined && idleFromMs <= nowMs) this.#candidates.push({ socket, idleFromMs });
    }
    return this.#candidates.sort((a, b) => b.idleFromMs - a.idleFromMs).at(-1);
  }
}
