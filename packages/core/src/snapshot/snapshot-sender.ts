import {
  assert,
  type Clock,
  type Logger,
  type LogIndex,
  type MemberId,
  type Random,
  type Term,
  type Timer,
} from "@quorate/common";
import { formatGoBytes, formatGoDuration, formatId, messageOf } from "@quorate/common/internal";
import type { Backup, Mvcc } from "@quorate/mvcc";
import { type PeerCopies, isCorruptionError } from "@quorate/mvcc/internal";
import type { ConfState, Envelope } from "@quorate/raft";
import { isMember } from "@quorate/raft/internal";
import { loadConfState } from "@quorate/state-machine";
import type { InputQueue } from "../contract/input-queue.js";
import type { RoutedNetwork } from "../peers/direct-route.js";
import { encodeSnapshotHeader, type SnapshotMessage } from "./snapshot-header.js";

/**
 * Snapshots that may be sent at the same time, as in etcd. Further ones fail at once, and raft asks
 * for them again.
 */
const inFlightMax = 16;
/** Bytes of a copy that are read at a time. */
const chunkBytes = 1_048_576;
/**
 * How long a copy is kept after its last use, together with the log that follows it. The member
 * that has received it will ask for those entries, and one whose connection broke continues where
 * it was. The number is etcd's.
 */
const releaseDelayMs = 30_000;

/** Delay before a failed copy is tried again; raft asks with every heartbeat. */
const failedDelayMs = 5000;

type SenderDependencies = Readonly<{
  state: { readonly member: MemberId; readonly mvcc: Pick<Mvcc, "applied"> };
  /** `backup` copies the database to a file. `backupForPeer` may instead read from the live file. */
  copies: Pick<PeerCopies, "backup" | "backupForPeer">;
  /** The first entry that can still be sent, from memory or from the WAL. */
  log: { readonly firstIndex: LogIndex };
  raft: { readonly term: Term; readonly confState: ConfState };
  inputQueue: Pick<InputQueue, "push">;
  /** Called when a member has received a whole snapshot. */
  delivered?(to: MemberId): void;
}>;

type Ports = Readonly<{
  clock: Clock;
  random: Random;
  logger: Logger;
  network?: Pick<RoutedNetwork, "sendSnapshot" | "direct"> | undefined;
  onCorruption?: ((error: Error) => void) | undefined;
}>;

/** A copy of the database, which all members that need a snapshot share while it is recent enough. */
type Copy = {
  readonly copyId: number;
  readonly backupPromise: Promise<Backup>;
  /** The last applied entry that the copy contains. */
  index: LogIndex;
  /** The members of the cluster when the copy was made. */
  readonly confState: ConfState;
  referenceCount: number;
  /**
   * Set if the snapshot is read from the live database file. That delays checkpoints, so it is closed with its last
   * user. The log is kept as for any copy.
   */
  liveBackup?: Backup;
  /** The copy could not be made. */
  hasFailed?: boolean;
  /** Removes the copy when it has not been used for a while. */
  releaseTimer: Timer | undefined;
};

/**
 * Sends snapshots to members that need entries which this one does not have any more. As in etcd
 * the copy is made when it is sent, so that it is as new as possible; members that need one at
 * about the same time share it. While a copy is being sent, and a little longer, the WAL keeps the
 * entries that follow it.
 */
export class SnapshotSender {
  readonly #dependencies: SenderDependencies;
  readonly #ports: Ports;
  readonly #stopping = new AbortController();
  /** Copies that are being sent, or were a moment ago. */
  readonly #pinned = new Set<Copy>();
  #newest: Copy | undefined;
  #inFlight = 0;

  constructor(dependencies: SenderDependencies, ports: Ports) {
    this.#dependencies = dependencies;
    this.#ports = ports;
  }

  /** The log should keep the entries after this one: the receiver of a snapshot will need them. */
  get pinnedIndex(): LogIndex | undefined {
    let least: LogIndex | undefined;
    for (const { index } of this.#pinned) if (least === undefined || index < least) least = index;
    return least;
  }

  /** Sends the snapshot that Raft has requested for a follower. */
  send({ to, message }: Envelope): void {
    if (this.#stopping.signal.aborted || message.kind !== "snapshot") return;
    if (this.#inFlight >= inFlightMax) return this.#report(to, undefined);
    this.#inFlight += 1;
    const copy = this.#getOrCreateCopy(to);
    copy.referenceCount += 1;
    copy.backupPromise.then(
      (backup) => this.#start(to, message, copy, backup),
      (error: unknown) => {
        this.#end(to, copy, { isCreated: false, isDelivered: false });
        if (this.#stopping.signal.aborted) return;
        if (isCorruptionError(error)) this.#ports.onCorruption?.(error as Error);
        // The disk is full, or a snapshot replaces this member's own database: a later attempt may
        // succeed. If the store cannot go on at all, it ends the process itself.
        this.#ports.logger.warn("failed to create snapshot", {
          "remote-peer-id": formatId(to),
          error: messageOf(error),
        });
      },
    );
  }

  stop(): void {
    this.#stopping.abort();
    for (const copy of this.#pinned) this.#drop(copy);
  }

  /**
   * The newest copy, or another one if the log does not reach back to it any more or the receiver
   * is not a member in it: a member does not accept a configuration without itself.
   */
  #getOrCreateCopy(to: MemberId): Copy {
    const { log, raft, copies } = this.#dependencies;
    const { mvcc } = this.#dependencies.state;
    const newest = this.#newest;
    if (newest !== undefined && newest.index + 1 >= log.firstIndex && isMember(newest.confState, to)) {
      // Raft asks with every heartbeat, which must not postpone the next attempt.
      if (newest.hasFailed === true) return newest;
      newest.releaseTimer?.cancel();
      newest.releaseTimer = undefined;
      return newest;
    }
    const copyId = this.#ports.random.integer(0, 2 ** 47);
    const { signal } = this.#stopping;
    // The direct route exists only while the cluster migrates from etcd. The receiver may then be an etcd member, whose
    // snapshot is converted from a copy.
    const backupPromise =
      this.#ports.network?.direct !== undefined
        ? copies.backup(signal, { purpose: "peer" })
        : copies.backupForPeer(signal, { isVerifiedFirst: false });
    const { confState } = raft;
    const copy: Copy = {
      copyId,
      backupPromise,
      index: mvcc.applied.index,
      confState,
      referenceCount: 0,
      releaseTimer: undefined,
    };
    this.#newest = copy;
    this.#pinned.add(copy);
    return copy;
  }

  #start(to: MemberId, requested: SnapshotMessage, copy: Copy, backup: Backup): void {
    const { raft, state } = this.#dependencies;
    assert(this.#ports.network !== undefined, "a member without a network has no peer to send to");
    const { index, term } = backup.applied;
    copy.index = index;
    if ("verified" in backup) copy.liveBackup = backup;
    // Another member leads by now, and will send a snapshot of its own if one is needed.
    if (this.#stopping.signal.aborted || raft.term !== requested.term) {
      return this.#end(to, copy, { isCreated: true, isDelivered: false });
    }
    const confState = loadConfState(backup) ?? raft.confState;
    const message: SnapshotMessage = { ...requested, snapshot: { index, term, confState, data: new Uint8Array(0) } };
    const startMs = this.#ports.clock.monotonicMs();
    const fields = {
      from: formatId(state.member),
      to: formatId(to),
      "snapshot-index": index,
      bytes: backup.sizeBytes,
      size: formatGoBytes(backup.sizeBytes),
    };
    this.#ports.logger.info("sending snapshot", fields);
    const source = {
      header: encodeSnapshotHeader({ copyId: copy.copyId, message }),
      sizeBytes: backup.sizeBytes,
      path: backup.path,
      chunks: (fromByte: number) => this.#chunksOf(copy, backup, fromByte),
      close: () => {},
    };
    this.#ports.network.sendSnapshot(to, source, (isDelivered) => {
      const took = formatGoDuration(this.#ports.clock.monotonicMs() - startMs);
      if (isDelivered) this.#ports.logger.info("sent merged snapshot", { ...fields, took });
      else this.#ports.logger.warn("failed to send snapshot", { ...fields, took });
      this.#end(to, copy, { isCreated: true, isDelivered });
      if (isDelivered) this.#dependencies.delivered?.(to);
    });
  }

  /** A copy that cannot be read is not offered again. */
  async *#chunksOf(copy: Copy, backup: Backup, fromByte: number): AsyncGenerator<Uint8Array> {
    try {
      yield* backup.chunks(chunkBytes, fromByte);
    } catch (error) {
      if (this.#newest === copy) this.#newest = undefined;
      throw error;
    }
  }

  #end(to: MemberId, copy: Copy, { isCreated, isDelivered }: { isCreated: boolean; isDelivered: boolean }): void {
    this.#inFlight -= 1;
    copy.referenceCount -= 1;
    if (!isCreated) copy.hasFailed = true;
    if (copy.referenceCount === 0) {
      copy.liveBackup?.close();
      if (copy.liveBackup !== undefined && this.#newest === copy) this.#newest = undefined;
      copy.releaseTimer ??= this.#ports.clock.after(isCreated ? releaseDelayMs : failedDelayMs, () => this.#drop(copy));
    }
    this.#report(to, isDelivered ? copy.index : undefined);
  }

  #drop(copy: Copy): void {
    copy.releaseTimer?.cancel();
    this.#pinned.delete(copy);
    if (this.#newest === copy) this.#newest = undefined;
    copy.backupPromise.then(
      (backup) => backup.close(),
      () => {}, // there is no copy to close, and the failure was reported
    );
  }

  /** @param index of the copy that was delivered. It differs from the one that Raft has asked for. */
  #report(peer: MemberId, index: LogIndex | undefined): void {
    if (this.#stopping.signal.aborted) return;
    this.#dependencies.inputQueue.push({ kind: "snapshot-status", peer, isDelivered: index !== undefined, index });
  }
}
