import type { LogIndex, MemberId } from "@quorate/common";
import type { Snapshot } from "./conf-change.js";
import type { Entry, HardState } from "./entry.js";
import type { Envelope } from "./message.js";
import type { RaftFault } from "./raft-error.js";
import type { RaftEvent } from "./raft-event.js";
import type { Persisted } from "./raft-input.js";

/** The name of a role. */
export type RoleKind = "follower" | "pre-candidate" | "candidate" | "leader";

/** Volatile state that the application may observe. It need not be persisted. */
export type SoftState = Readonly<{ leader: MemberId | undefined; role: RoleKind }>;

/** The answer to a read request: it may be served once `index` has been applied. */
export type ReadState = Readonly<{ index: LogIndex; context: Uint8Array }>;

/** What to make durable, in this order: the snapshot, the entries (cutting what was stored from the first one on), the hard state. */
export type PersistRequest = Readonly<{
  hardState: HardState | undefined;
  entries: readonly Entry[];
  snapshot: Snapshot | undefined;
  /**
   * False if no entries, term or vote changed, so the write need not be synced. A snapshot must be synced regardless.
   */
  mustSync: boolean;
  /**
   * Pass this to `RaftNode.step` when this write and all before it are durable. It is absent if nothing waits for the
   * write.
   */
  done: Persisted | undefined;
}>;

/**
 * The work for the driver that has accumulated since the last `Ready`. The driver may send `sendNow` before `persist`
 * is durable, but `sendAfterPersist` only afterwards.
 */
export type Ready = Readonly<{
  /** Present only if the role or the leader has changed. */
  softState: SoftState | undefined;
  readStates: readonly ReadState[];
  persist: PersistRequest | undefined;
  /** Messages that may be sent before `persist` is durable. */
  sendNow: readonly Envelope[];
  /** Votes and acknowledgements: promises that must survive a crash. `persist` is present when this is not empty. */
  sendAfterPersist: readonly Envelope[];
  /** The committed entries. Apply each once, in order, and then pass an "applied" input to `RaftNode.step`. */
  committed: readonly Entry[];
  /** The rejected inputs, each with its reason. */
  refused: readonly RaftFault[];
  events: readonly RaftEvent[];
}>;
