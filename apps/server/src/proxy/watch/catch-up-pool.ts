import { CatchUpStream, type CatchUpPorts } from "./catch-up-stream.js";
import type { ClientWatcher } from "./client-watcher.js";

/** The most streams that read history at once. Further watchers wait until one of them ends or becomes idle. */
const busyStreamsMax = 32;

/**
 * The proxy serves clients that watch the same keys from one shared watcher at a member. This pool catches up the
 * client watchers that are behind their shared watcher, on separate streams. Watchers at the same position share one.
 */
export class CatchUpPool {
  readonly #ports: CatchUpPorts;
  readonly #running = new Set<CatchUpStream>();
  /** The running streams that count against `busyStreamsMax`, because they have not become idle yet. */
  readonly #busy = new Set<CatchUpStream>();
  readonly #waiting = new Set<ClientWatcher>();

  constructor(ports: CatchUpPorts) {
    this.#ports = ports;
  }

  /** Reads history from `watcher.nextRevision` until the watcher's shared watcher can take over. */
  catchUp(watcher: ClientWatcher): void {
    watcher.state = "reading";
    for (const catchUpStream of this.#running) if (catchUpStream.canServe(watcher)) return catchUpStream.join(watcher);
    if (this.#busy.size >= busyStreamsMax) this.#waiting.add(watcher);
    else this.#open(watcher);
  }

  /** Removes a watcher that has ended, or whose shared watcher has. */
  leave(watcher: ClientWatcher): void {
    this.#waiting.delete(watcher);
    for (const catchUpStream of this.#running) catchUpStream.leave(watcher);
  }

  /** Called when the watcher's client can accept responses again. A "late" watcher has no catch-up stream yet. */
  resume(watcher: ClientWatcher): void {
    if (watcher.state === "late") return this.catchUp(watcher);
    for (const catchUpStream of this.#running) if (catchUpStream.has(watcher)) catchUpStream.resume();
  }

  #open(watcher: ClientWatcher): void {
    const catchUpStream = new CatchUpStream(watcher, this.#ports, {
      onIdle: () => this.#releaseSlot(catchUpStream),
      onEnd: () => {
        this.#running.delete(catchUpStream);
        this.#releaseSlot(catchUpStream);
      },
    });
    this.#running.add(catchUpStream);
    this.#busy.add(catchUpStream);
    catchUpStream.start();
  }

  #releaseSlot(catchUpStream: CatchUpStream): void {
    if (!this.#busy.delete(catchUpStream)) return;
    const [nextWatcher] = this.#waiting;
    if (nextWatcher === undefined) return;
    this.#waiting.delete(nextWatcher);
    this.catchUp(nextWatcher);
  }
}
