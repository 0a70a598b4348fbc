import type { ClientError } from "@quorate/client";
import type { Clock, Timer } from "@quorate/common";
import { WatchCreateRequest, WatchProgressRequest, type WatchResponse } from "@quorate/proto";
import {
  type DecodeResponse,
  type WatchStream,
  type OpenWatchStream,
  type TrustsProgress,
  tryDecodeResponse,
  sendRequest,
} from "./watch-stream.js";
import type { ClientWatcher } from "./client-watcher.js";
import { isAuthRejection, memberLostStatus } from "./rejection.js";
import { type CoalescingStats, UpstreamWatcher } from "./upstream-watcher.js";

/** The dependencies of a `CatchUpStream`. */
export type CatchUpPorts = Readonly<{
  clock: Clock;
  open: OpenWatchStream;
  decode: DecodeResponse;
  /** Whether the sender of a progress response sends one only when its watchers have caught up. */
  trustsProgress: TrustsProgress;
  /** Counts the events that sharing a watcher has saved the members from sending. */
  coalescingStats: CoalescingStats;
}>;

/** The pause between progress requests doubles from the first value to the second. */
const progressPollFirstMs = 50;
const progressPollMaxMs = 1_000;
/** The ID of the stream's only watcher. */
const watchId = 1n;

export interface CatchUpListener {
  /**
   * No event has arrived for a while. With a member whose progress responses cannot be trusted, the watchers stay on
   * this stream until the next event.
   */
  onIdle(): void;
  /** The stream has no watchers left. */
  onEnd(): void;
}

/**
 * A separate stream to a member, with one watcher that starts at a past revision. It serves client watchers that are
 * behind their shared watcher, the one watcher at a member that the proxy keeps for all clients of the same keys. It
 * ends when all of them have reached the revision from which their shared watchers deliver every event (`coversFrom`).
 * A slow client applies backpressure to the member.
 */
export class CatchUpStream {
  /** The stream's watcher at the member, with the client watchers that it serves. */
  readonly #upstream: UpstreamWatcher;
  readonly #ports: CatchUpPorts;
  readonly #stream: WatchStream;
  readonly #listener: CatchUpListener;
  #hasDelivered = false;
  #isOver = false;
  #pauseMs = progressPollFirstMs;
  #timer: Timer | undefined;

  constructor(first: ClientWatcher, ports: CatchUpPorts, listener: CatchUpListener) {
    this.#upstream = new UpstreamWatcher(first.spec, first.nextRevision, ports.coalescingStats);
    this.#upstream.watchers.add(first);
    this.#ports = ports;
    this.#listener = listener;
    this.#stream = ports.open({
      onOpen: () => this.#onOpen(),
      onMessage: (message) => this.#receive(message),
      onBroken: (error, isFinal) => this.#onBroken(error, isFinal),
    });
  }

  start(): void {
    this.#stream.start();
  }

  /** Whether a watcher needs exactly the events that this stream is about to deliver. */
  canServe({ spec, nextRevision }: ClientWatcher): boolean {
    return (
      !this.#hasDelivered &&
      spec.coalescingKey === this.#upstream.spec.coalescingKey &&
      nextRevision === this.#upstream.nextRevision
    );
  }

  has(watcher: ClientWatcher): boolean {
    return this.#upstream.watchers.has(watcher);
  }

  join(watcher: ClientWatcher): void {
    this.#upstream.watchers.add(watcher);
  }

  leave(watcher: ClientWatcher): void {
    if (this.#upstream.watchers.delete(watcher)) this.#endIfUnused();
  }

  resume(): void {
    this.#stream.resume();
  }

  #onOpen(): void {
    const value = WatchCreateRequest.create(this.#upstream.request(watchId));
    sendRequest(this.#stream, { kind: "createRequest", value });
  }

  #receive(message: Uint8Array): void {
    this.#stream.markHealthy();
    const response = tryDecodeResponse(this.#ports.decode, message);
    if (response === undefined || this.#isOver) return;
    if (response.canceled) return this.#onCanceled(response);
    if (response.events.length > 0) this.#deliver(response);
    else if (response.watchId === watchId ? !response.created : this.#ports.trustsProgress(response)) {
      this.#upstream.advanceTo(response.header?.revision ?? 0n, () => true);
    }
    if (response.created) this.#pollProgress();
    else this.#releaseSyncedWatchers();
  }

  #deliver(response: WatchResponse): void {
    this.#hasDelivered = true;
    this.#pauseMs = progressPollFirstMs;
    this.#upstream.deliver(response, () => true);
    if (response.fragment) return;
    const full = [...this.#upstream.watchers].filter(({ client }) => client.isFull);
    // A single slow client pauses the stream. Among several it would delay the others, so it leaves and catches up
    // later.
    if (this.#upstream.watchers.size === 1 && full.length === 1) return this.#stream.pause();
    for (const watcher of full) {
      watcher.state = "late";
      this.#upstream.watchers.delete(watcher);
    }
  }

  /** Returns to their shared watchers those client watchers that have caught up with them. */
  #releaseSyncedWatchers(): void {
    for (const watcher of this.#upstream.watchers) {
      if (
        this.#upstream.isMidFragment ||
        watcher.sharedWatcher === undefined ||
        watcher.nextRevision < watcher.sharedWatcher.coversFrom
      )
        continue;
      watcher.state = "live";
      this.#upstream.watchers.delete(watcher);
      watcher.client.onWatcherSynced();
    }
    this.#endIfUnused();
  }

  /** Sends a progress request. A member responds only once the watcher has caught up. */
  #pollProgress(): void {
    this.#timer?.cancel();
    if (this.#stream.isOpen) {
      sendRequest(this.#stream, { kind: "progressRequest", value: WatchProgressRequest.create() });
    }
    if (this.#pauseMs === progressPollMaxMs) this.#listener.onIdle();
    this.#timer = this.#ports.clock.after(this.#pauseMs, () => this.#pollProgress());
    this.#pauseMs = Math.min(progressPollMaxMs, this.#pauseMs * 2);
  }

  #endIfUnused(): void {
    if (this.#isOver || this.#upstream.watchers.size > 0) return;
    this.#isOver = true;
    this.#timer?.cancel();
    this.#stream.stop();
    this.#listener.onEnd();
  }

  #onCanceled(response: WatchResponse): void {
    for (const watcher of [...this.#upstream.watchers]) {
      if (isAuthRejection(response)) watcher.client.onCredentialsRejected();
      else watcher.client.onCanceled(watcher, response);
    }
    this.#upstream.watchers.clear();
    this.#endIfUnused();
  }

  #onBroken(error: ClientError, isFinal: boolean): void {
    if (!isFinal && !this.#upstream.isMidFragment) return; // The stream reconnects and resumes at the next revision.
    const status = { code: error.status ?? memberLostStatus.code, message: error.message };
    for (const { client } of [...this.#upstream.watchers]) client.fail(status);
  }
}
