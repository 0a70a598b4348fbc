import type { Event, WatchResponse } from "@quorate/proto";
import type { WatchSpec } from "./watch-spec.js";

/** The client at the other end of a watch stream. */
export interface WatchClient {
  /** True while more waits to be sent to it than it should. It is told nothing new then. */
  readonly isFull: boolean;
  /** True once its stream has ended. */
  readonly isOver: boolean;
  /** Whether its watches may leave a faulty member. Otherwise they stay there, as behind etcd's proxy. */
  readonly mayMove: boolean;
  /** The member has answered the creation of a watcher. @returns whether the watcher lives. */
  created(reader: Reader, answer: WatchResponse): boolean;
  /** Sends a message whose events are encoded already. */
  send(head: Partial<WatchResponse>, events: Uint8Array): void;
  /** A watcher is over by the will of the member. */
  ended(reader: Reader, answer: WatchResponse): void;
  /** All watchers have been told everything up to this answer's revision. */
  progressed(answer: WatchResponse): void;
  /** A watcher hears again what its home hears. */
  settled(): void;
  /** The member no longer accepts its credentials. Ends the stream, so that the client logs in and resumes. */
  refused(): void;
  /** Ends the whole stream. */
  fail(status: { code: number; message: string }): void;
}

/** A watcher at a member that several watchers of clients share. */
export interface SharedWatcher {
  readonly spec: WatchSpec;
  readonly readers: Set<Reader>;
  /** Every event from this revision on is still to come. */
  readonly coversFrom: bigint;
}

/** One watcher of a client. */
export type Reader = {
  readonly client: WatchClient;
  readonly spec: WatchSpec;
  /** What it wants to hear of; undefined: everything. */
  readonly filter: ((event: Event) => boolean) | undefined;
  readonly progressNotify: boolean;
  /** The first revision that its client asked for; 0: whatever comes. */
  readonly start: bigint;
  /** As its client knows it; decided when it is created. */
  id: bigint;
  /** The first revision that it has not been told of. 0 until it is created: whatever comes then. */
  next: bigint;
  /** Its start revision, or the one after its last event. Without either it is 0. */
  resumesAt: bigint;
  /** The shared watcher that it belongs to, once it is created. */
  home: SharedWatcher | undefined;
  /**
   * "live": it hears what its home hears. "late": it needs something that its home has passed on already, and waits until
   * its client has room. "reading": it reads that from the history.
   */
  state: "live" | "late" | "reading";
};
