import type { MixedAction } from "./mixed-plan.js";
import type { WitnessFault } from "./witness/sim-witness.js";

/** One thing that a client does. Members and keys are picks: numbers that are taken modulo what there is when it happens. */
export type ClientAction = Readonly<
  | { kind: "put"; key: number; bytes: number; lease: number | undefined }
  | { kind: "delete"; key: number; keys: number }
  | { kind: "range"; key: number; keys: number; isSerializable: boolean; revisionsBack: number }
  /** Sets a key if it is as this client saw it last, and reads it otherwise. */
  | { kind: "swap"; key: number; other: number; bytes: number; guard: "mod" | "version" | "value" }
  | { kind: "grant"; lease: number; ttlSeconds: number }
  | { kind: "keep-alive"; lease: number }
  | { kind: "revoke"; lease: number }
  /** Grants a new lease, revokes it, and immediately asks every member to renew it and for its TTL. */
  | { kind: "revoke-and-renew" }
  | { kind: "compact"; revisionsBack: number }
  | { kind: "hash" }
  | { kind: "defragment" }
  | { kind: "move-leader"; to: number }
  | { kind: "add-member"; isLearner: boolean }
  | { kind: "promote" }
  | { kind: "remove-member"; member: number }
>;

/** One thing that concerns the rooms: keys that guests may read until they are closed. */
export type RoomAction = Readonly<
  | { kind: "write-room"; room: number }
  | { kind: "close-room"; room: number }
  | { kind: "read-room"; room: number; by: "certificate" | "token"; isSerializable: boolean; isNested: boolean }
>;

/** One thing that the world does to members. */
export type WorldAction = Readonly<
  | { kind: "crash"; member: number; by: "process" | "power"; downMs: number }
  /** The power goes away at the so manyth operation of its disk. */
  | { kind: "crash-at-write"; member: number; operations: number; downMs: number }
  /**
   * From now on its disk fails what it is asked to write or sync. The process has to end; the next one finds the disk repaired. With `powerMs` only syncs
   * fail, so that the next process may find in the system's cache what is not on the disk, and so long after its start the power goes away.
   */
  | { kind: "disk-error"; member: number; downMs: number; powerMs?: number | undefined }
  | { kind: "stop"; member: number; downMs: number }
  | { kind: "pause"; member: number; forMs: number }
  /** Bit n says on which side the nth member is. */
  | { kind: "partition"; sides: number; forMs: number }
  | { kind: "cut"; from: number; to: number; forMs: number }
  /**
   * Some members find their connections to the running leader refused, `times` times for `forMs`
   * with equally long breaks. Bit n of `members` selects the nth member.
   */
  | { kind: "reject"; members: number; isOneWay: boolean; forMs: number; times: number }
  /** Nobody can connect to a member, which can still connect to the others. */
  | { kind: "close-port"; member: number | "leader"; forMs: number }
  | { kind: "kill-leader"; downMs: number }
  | { kind: "network"; drop: number; repeat: number; delayMsMax: number; late: number; forMs: number }
  | { kind: "slow-disk"; member: number; syncMs: number; forMs: number }
  /** The disk under the log, under the database or under both stalls or is full. */
  | {
      kind: "bad-disk";
      member: number | "leader";
      under: "log" | "database" | "both";
      fault: "stalled" | "full";
      forMs: number;
    }
  /**
   * Flips a bit of a stored value or of the WAL, overwrites a page of the database, or deletes its file.
   * With `downMs` the member is killed first; otherwise it keeps running.
   */
  | {
      kind: "corrupt";
      member: number | "leader";
      target: "value" | "page" | "file" | "wal";
      seed: number;
      downMs?: number | undefined;
    }
  | { kind: "clock-jump"; member: number; byMs: number }
  | { kind: "note-database"; member: number }
  /** Whoever leads, for a time, is struck soon after it begins to lead. */
  | {
      kind: "hunt-leaders";
      withinMs: number;
      strikes: number;
      by: "power" | "pause" | "partition" | "any";
      downMs: number;
    }
>;

/** What happens when, in milliseconds from when the cluster first serves. `at` picks the member that a client talks to. */
export type Step = Readonly<
  { atMs: number } & (
    | { who: "client"; at: number; action: ClientAction }
    | { who: "rooms"; at: number; action: RoomAction }
    | { who: "operator"; at: number; action: OperatorAction }
    | { who: "sharing"; at: number; action: SharingAction }
    | { who: "mixed"; at: number; action: MixedAction }
    | { who: "witness"; at: number; action: WitnessAction }
    | { who: "world"; action: WorldAction }
  )
>;

/** How a cluster is set up. */
export type Setting = Readonly<{
  members: number;
  snapshotCount: number;
  catchUpEntries: number;
  /** Entries in one message between members. */
  messageBytesMax: number;
  /** How far clocks run apart: 0.01 means up to a hundredth fast or slow. */
  driftMax: number;
  watchers: number;
  /** How long a message travels at most while the network is good. */
  delayMsMax: number;
  /** How long a sync takes at most, in milliseconds. */
  syncMs: number;
  /** Draws the memory limits of each process. Absent: all have the defaults. */
  limitsSeed?: number | undefined;
  /** A client sends bursts of requests. */
  hasFlood?: boolean | undefined;
  /** Clients have to say who they are, and guests lose their rights. */
  hasGuests?: boolean | undefined;
  /** Changes that may wait for the database before apply waits, in bytes. */
  headBytesMax?: number | undefined;
  /** Only disks fail in this run, or one peer port is closed, so a healthy quorum has to serve throughout. */
  checksProgress?: boolean | undefined;
  /** The run has no steps, but so many periods of faults that spare a quorum: see `liveness/`. */
  livenessEpisodes?: number | undefined;
  /** The run has no steps, but the clients and faults of this seed: see `liveness/compare-masking.ts`. */
  clientsSeed?: number | undefined;
  /** The feature gate `FaultMasking`. Default: on. */
  masksFaults?: boolean | undefined;
  /** Files get corrupted in this run, and members scrub and repair them. */
  hasCorruption?: boolean | undefined;
  /** The stores run their copies and scrubs in slices, and an operator keeps them busy. */
  hasMaintenance?: boolean | undefined;
  /** Members come under memory pressure while the faults last. */
  hasMemoryPressure?: boolean | undefined;
  /** The two voters have a witness: see `witness/`. */
  hasWitness?: boolean | undefined;
  /** The members upload a continuous backup. */
  hasBackup?: boolean | undefined;
  /** The first member accepts only data format 1 until it is restarted, so the records are converted during the run. */
  hasOldFormat?: boolean | undefined;
  /** Where the cluster's counters start. Absent: it is a new cluster. */
  counters?: Counters | undefined;
}>;

/**
 * What only grows in a cluster's life. `row` numbers the changes in the database, `request` is the 48-bit part of a
 * request ID, and `uptimeMs` is what the monotonic clocks show.
 */
export type Counters = Readonly<Record<"revision" | "row" | "index" | "term" | "request" | "uptimeMs", number>>;

/** A run: a seed for all that chance decides while it goes on, and what is to happen. */
export type Plan = Readonly<{ seed: number; setting: Setting; faultsMs: number; steps: readonly Step[] }>;

export type WitnessAction = Readonly<
  | { kind: "impair"; isBoth: boolean; fault: WitnessFault; forMs: number }
  /** Removes the witness, and adds another. */
  | { kind: "replace-witness" }
  /** Removes a voter, whatever its state, and adds a new machine. */
  | { kind: "replace-machine"; member: number; isLearner: boolean }
>;

export type OperatorAction = Readonly<{
  kind: "snapshot" | "copy" | "scrub" | "usage" | "inspect" | "mirror" | "search";
}>;

/** A limit of -1 removes it, and a missing value unsets the setting. */
export type SharingAction = Readonly<
  | { kind: "set-quota"; prefix: string; bytes: number; keys: number }
  | { kind: "remove-quota"; prefix: string }
  | { kind: "list-quotas" }
  | { kind: "change-setting"; name: string; value: string | undefined }
>;
