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
import type { Inbox } from "../contract/inbox.js";
import type { RoutedNetwork } from "../peers/direct-route.js";
import { encodeSnapshotHeader, type SnapshotMessage } from "./snapshot-header.js";

/**
 * Snapshots that may be sent at the same time, as in etcd. Further ones fail at once, and raft asks
 * for them again.
 */
const inFlightMax = 16;
/** Bytes of a copy that are read at a time. */
const pieceBytes = 1_048_576;
/**
 * How long a copy is kept after its last use, together with the log that follows it. The member
 * that has received it will ask for those entries, and one whose connection broke continues where
 * it was. The number is etcd's.
 */
const releaseDelayMs = 30_000;

/** Delay before a failed copy is tried again; raft asks with every heartbeat. */
const failedDelayMs = 5000;

type SenderParts = Readonly<{
  state: { readonly member: MemberId; readonly mvcc: Pick<Mvcc, "applied"> };
  copies: Pick<PeerCopies, "backup" | "backupForPeer">;
  /** The first entry that can still be sent, from memory or from the WAL. */
  log: { readonly firstIndex: LogIndex };
  raft: { readonly term: Term; readonly confState: ConfState };
  inbox: Pick<Inbox, "push">;
  delivered?(to: MemberId): void;
}>;

type Ports = Readonly<{
  clock: Clock;
  random: Random;
  logger: Logger;
  network?: Pick<RoutedNetwork, "sendSnapshot" | "direct"> | undefined;
  damaged?: ((error: Error) => void) | undefined;
}>;

/** A copy of the database, which all members that need a snapshot share while it is recent enough. */
type Copy = {
  readonly token: number;
  readonly making: Promise<Backup>;
  index: LogIndex;
  /** The members of the cluster when the copy was made. */
  readonly confState: ConfState;
  users: number;
  /**
   * Set if the snapshot is read from the live database file. That delays checkpoints, so it is closed with its last
   * user. The log is kept as for any copy.
   */
  live?: Backup;
  /** The copy could not be made. */
  hasFailed?: boolean;
  /** Removes the copy when it has not been used for a while. */
  release: Timer | undefined;
};

/**
 * Sends snapshots to members that need entries which this one does not have any more. As in etcd
 * the copy is made when it is sent, so that it is as new as possible; members that need one at
 * about the same time share it. While a copy is being sent, and a little longer, the WAL keeps the
 * entries that follow it.
 */
export class SnapshotSender {
  readonly #parts: SenderParts;
  readonly #ports: Ports;
  readonly #stopping = new AbortController();
  /** Copies that are being sent, or were a moment ago. */
  readonly #pinned = new Set<Copy>();
  #newest: Copy | undefined;
  #inFlight = 0;

  constructor(parts: SenderParts, ports: Ports) {
    this.#parts = parts;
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
    const copy = this.#share(to);
    copy.users += 1;
    copy.making.then(
      (backup) => this.#start(to, message, copy, backup),
      (error: unknown) => {
        this.#end(to, copy, { isMade: false, isDelivered: false });
        if (this.#stopping.signal.aborted) return;
        if (isCorruptionError(error)) this.#ports.damaged?.(error as Error);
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
  #share(to: MemberId): Copy {
    const { log, raft, copies } = this.#parts;
    const { mvcc } = this.#parts.state;
    const newest = this.#newest;
    if (newest !== undefined && newest.index + 1 >= log.firstIndex && isMember(newest.confState, to)) {
      // Raft asks with every heartbeat, which must not postpone the next attempt.
      if (newest.hasFailed === true) return newest;
      newest.release?.cancel();
      newest.release = undefined;
      return newest;
    }
    const token = this.#ports.random.integer(0, 2 ** 47);
    const { signal } = this.#stopping;
    // With a direct route the receiver may be an etcd member, whose snapshot is converted from a copy.
    const making =
      this.#ports.network?.direct !== undefined
        ? copies.backup(signal, { purpose: "peer" })
        : copies.backupForPeer(signal, { isVerifiedFirst: false });
    const { confState } = raft;
    const copy: Copy = { token, making, index: mvcc.applied.index, confState, users: 0, release: undefined };
    this.#newest = copy;
    this.#pinned.add(copy);
    return copy;
  }

  #start(to: MemberId, asked: SnapshotMessage, copy: Copy, backup: Backup): void {
    const { raft, state } = this.#parts;
    assert(this.#ports.network !== undefined, "a member without a network has no peer to send to");
    const { index, term } = backup.applied;
    copy.index = index;
    if ("verified" in backup) copy.live = backup;
    // Another member leads by now, and will send a snapshot of its own if one is needed.
    if (this.#stopping.signal.aborted || raft.term !== asked.term) {
      return this.#end(to, copy, { isMade: true, isDelivered: false });
    }
    const confState = loadConfState(backup) ?? raft.confState;
    const message: SnapshotMessage = { ...asked, snapshot: { index, term, confState, data: new Uint8Array(0) } };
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
      header: encodeSnapshotHeader({ token: copy.token, message }),
      sizeBytes: backup.sizeBytes,
      path: backup.path,
      chunks: (fromByte: number) => this.#chunksOf(copy, backup, fromByte),
      close: () => {},
    };
    this.#ports.network.sendSnapshot(to, source, (isDelivered) => {
      const took = formatGoDuration(this.#ports.clock.monotonicMs() - startMs);
      if (isDelivered) this.#ports.logger.info("sent merged snapshot", { ...fields, took });
      else this.#ports.logger.warn("failed to send snapshot", { ...fields, took });
      this.#end(to, copy, { isMade: true, isDelivered });
      if (isDelivered) this.#parts.delivered?.(to);
    });
  }

  /** A copy that cannot be read is not offered again. */
  async *#chunksOf(copy: Copy, backup: Backup, fromByte: number): AsyncGenerator<Uint8Array> {
    try {
      yield* backup.chunks(pieceBytes, fromByte);
    } catch (error) {
      if (this.#newest === copy) this.#newest = undefined;
      throw error;
    }
  }

  #end(to: MemberId, copy: Copy, { isMade, isDelivered }: { isMade: boolean; isDelivered: boolean }): void {
    this.#inFlight -= 1;
    copy.users -= 1;
    if (!isMade) copy.hasFailed = true;
    if (copy.users === 0) {
      copy.live?.close();
      if (copy.live !== undefined && this.#newest === copy) this.#newest = undefined;
      copy.release ??= this.#ports.clock.after(isMade ? releaseDelayMs : failedDelayMs, () => this.#drop(copy));
    }
    this.#report(to, isDelivered ? copy.index : undefined);
  }

  #drop(copy: Copy): void {
    copy.release?.cancel();
    this.#pinned.delete(copy);
    if (this.#newest === copy) this.#newest = undefined;
    copy.making.then(
      (backup) => backup.close(),
      () => {}, // there is no copy to close, and the failure was reported
    );
  }

  /** @param index of the copy that was delivered. It differs from the one that Raft has asked for. */
  #report(peer: MemberId, index: LogIndex | undefined): void {
    if (this.#stopping.signal.aborted) return;
    this.#parts.inbox.push({ kind: "snapshot-status", peer, isDelivered: index !== undefined, index });
  }
}
