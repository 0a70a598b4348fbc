import type { Event, WatchResponse } from "@quorate/proto";
import type { WatchSpec } from "./watch-spec.js";

/** The client at the other end of a watch stream. */
export interface WatchClient {
  /** True while the client's send buffer is full. It gets no new events then. */
  readonly isFull: boolean;
  /** True once its stream has ended. */
  readonly isOver: boolean;
  /** Whether its watches may be moved from a faulty member. Otherwise they stay there, as with etcd's proxy. */
  readonly mayMove: boolean;
  /** The member has responded to the creation of a watcher. @returns whether the watcher now exists. */
  onCreated(watcher: ClientWatcher, response: WatchResponse): boolean;
  /** Sends a message whose events are encoded already. */
  send(responseFields: Partial<WatchResponse>, events: Uint8Array): void;
  /** The member has canceled a watcher. */
  onCanceled(watcher: ClientWatcher, response: WatchResponse): void;
  /** All watchers have received every event up to this response's revision. */
  onProgress(response: WatchResponse): void;
  /** A watcher has caught up, and gets its events from its shared watcher again. */
  onWatcherSynced(): void;
  /** The member no longer accepts the client's credentials. Ends the stream, so that the client logs in and resumes. */
  onCredentialsRejected(): void;
  /** Ends the whole stream. */
  fail(status: { code: number; message: string }): void;
}

/** A watcher at a member, whose events are fanned out to several client watchers. */
export interface SharedWatcher {
  /** The keys and options that it watches. */
  readonly spec: WatchSpec;
  readonly watchers: Set<ClientWatcher>;
  /** It has not delivered any event of this or a later revision yet. */
  readonly coversFrom: bigint;
}

/** One watcher of a client. */
export type ClientWatcher = {
  readonly client: WatchClient;
  readonly spec: WatchSpec;
  /** Selects the events that it receives. Undefined: all of them. */
  readonly filter: ((event: Event) => boolean) | undefined;
  readonly progressNotify: boolean;
  /** The start revision that its client requested, or 0 to start at the current one. */
  readonly startRevision: bigint;
  /** The watch ID that its client knows, assigned at its creation. */
  id: bigint;
  /** The first revision that it has not received. Without a start revision, 0 until it is created. */
  nextRevision: bigint;
  /** Its start revision, or the one after its last event. Without either it is 0. */
  resumesAt: bigint;
  /** The shared watcher that it belongs to, once it is created. */
  sharedWatcher: SharedWatcher | undefined;
  /**
   * - "live": it gets its events from its shared watcher.
   * - "late": it has missed events of its shared watcher, and waits until its client can accept more.
   * - "reading": it is catching up on those events from a separate stream.
   */
  state: "live" | "late" | "reading";
};
