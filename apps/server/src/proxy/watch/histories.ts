import { History, type HistoryPorts } from "./history.js";
import type { Reader } from "./reader.js";

/** The most streams that read history at once. Further watchers wait until one of them ends or becomes idle. */
const historiesMax = 32;

/**
 * Catches up watchers that are behind their shared watcher, on separate streams. Watchers at the same position share
 * one.
 */
export class Histories {
  readonly #ports: HistoryPorts;
  readonly #running = new Set<History>();
  readonly #busy = new Set<History>();
  readonly #waiting = new Set<Reader>();

  constructor(ports: HistoryPorts) {
    this.#ports = ports;
  }

  /** Reads history from `reader.next` until the watcher's shared watcher can take over. */
  read(reader: Reader): void {
    reader.state = "reading";
    for (const history of this.#running) if (history.admits(reader)) return history.join(reader);
    if (this.#busy.size >= historiesMax) this.#waiting.add(reader);
    else this.#open(reader);
  }

  /** Removes a watcher that has ended, or whose shared watcher has. */
  leave(reader: Reader): void {
    this.#waiting.delete(reader);
    for (const history of this.#running) history.leave(reader);
  }

  /** Called when the watcher's client can accept responses again. */
  resume(reader: Reader): void {
    if (reader.state === "late") return this.read(reader);
    for (const history of this.#running) if (history.has(reader)) history.resume();
  }

  #open(reader: Reader): void {
    const history = new History(reader, this.#ports, {
      quiet: () => this.#makeRoom(history),
      over: () => {
        this.#running.delete(history);
        this.#makeRoom(history);
      },
    });
    this.#running.add(history);
    this.#busy.add(history);
    history.start();
  }

  #makeRoom(history: History): void {
    if (!this.#busy.delete(history)) return;
    const [next] = this.#waiting;
    if (next === undefined) return;
    this.#waiting.delete(next);
    this.read(next);
  }
}
