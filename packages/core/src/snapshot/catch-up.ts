import type { Clock, Logger, LogIndex, MemberId, Term } from "@quorate/common";
import type { Mvcc } from "@quorate/mvcc";
import type { CompactedEntries, Entry, MemoryLog, RaftNode } from "@quorate/raft";
import { entryBytes } from "@quorate/raft/internal";
import type { EtcdCompatibility } from "@quorate/state-machine";
import type { RaftOptions } from "../contract/core-options.js";
import type { InputQueue } from "../contract/input-queue.js";
import type { CompactedLog } from "./compacted-log.js";
import type { SnapshotSender } from "./snapshot-sender.js";

/** A member that returns gets entries up to the database's size plus this. Beyond it a snapshot is cheaper. */
const returningExtraBytes = 67_108_864;
/** A member that is catching up may fall behind by this much, or by twice the database's size. */
const catchingUpBytesMin = 1_073_741_824;
/**
 * etcd's default for `--snapshot-catchup-entries`. An operator who lowers that flag wants lagging members to get
 * snapshots sooner, so a lower value also limits how many entries a returning member gets from the WAL.
 */
const catchUpEntriesDefault = 5000;

type Dependencies = Readonly<{
  state: {
    readonly mvcc: Pick<Mvcc, "size">;
    /** Both concern a migration from etcd. A member whose log ends before `unreplayableIndex` needs a snapshot. */
    readonly compatibility: Pick<EtcdCompatibility, "unreplayableIndex" | "isMigrating">;
  };
  raft: Pick<RaftNode, "status" | "isLeader">;
  log: Pick<MemoryLog, "firstIndex" | "lastIndex">;
  inputQueue: Pick<InputQueue, "push">;
  /** The entries that were dropped from memory, which it reads from the WAL. */
  compacted: CompactedLog;
  /** `pinnedIndex` is the index of the oldest snapshot that is being sent, or was a moment ago. */
  snapshotSender: Pick<SnapshotSender, "pinnedIndex">;
}>;
type Options = Pick<RaftOptions, "catchUpEntries" | "catchUpBytes">;
type Ports = Readonly<{ clock: Clock; logger: Logger; hasFreeSpace?: (() => boolean) | undefined }>;

/** The batch of entries that has been loaded from the WAL for one follower. */
type Reader = { entries: readonly Entry[]; isLoading: boolean };

/**
 * Supplies Raft with the entries that a lagging follower needs but that are no longer in the leader's memory. It reads
 * them from the WAL, and keeps the WAL from deleting them while they are cheaper than a snapshot, or are needed after
 * one.
 */
export class CatchUp implements CompactedEntries {
  readonly #dependencies: Dependencies;
  readonly #options: Options;
  readonly #ports: Ports;
  readonly #readers = new Map<MemberId, Reader>();
  readonly #stopping = new AbortController();
  /** This member itself does not need the WAL up to here. */
  #coveredIndex = 0;

  constructor(dependencies: Dependencies, options: Options, ports: Ports) {
    this.#dependencies = dependencies;
    this.#options = options;
    this.#ports = ports;
  }

  term(index: LogIndex): Term | undefined {
    return this.#dependencies.compacted.term(index);
  }

  entries(member: MemberId, from: LogIndex, maxBytes: number): readonly Entry[] | "loading" | undefined {
    if (!this.#canCatchUpFromLog(member, from - 1)) {
      this.#readers.delete(member);
      return undefined;
    }
    const reader = this.#readers.get(member) ?? this.#begin(member, from);
    const entries = sliceOf(reader.entries, from, maxBytes);
    if (entries.length > 0) return entries;
    if (!reader.isLoading) {
      reader.entries = [];
      reader.isLoading = true;
      this.#ports.clock.after(0, () => void this.#load(member, reader, from));
    }
    return "loading";
  }

  /** The database holds the entries up to `index` durably. The WAL may delete those that no other member needs. */
  release(index: LogIndex): void {
    this.#coveredIndex = index;
    this.ticked();
  }

  /** Releases the loaded entries and the WAL segments that no follower needs any more. */
  ticked(): void {
    const { raft, log, compacted, snapshotSender } = this.#dependencies;
    if (this.#stopping.signal.aborted) return;
    const progress = raft.isLeader ? raft.status().progress : [];
    for (const [id, reader] of this.#readers) {
      const follower = progress.find(({ member }) => member === id);
      if (follower === undefined || follower.match + 1 >= log.firstIndex) this.#readers.delete(id);
      else if (!follower.isActive && follower.state === "probe") reader.entries = [];
    }
    // For each member that still needs the WAL, the index up to which it does not.
    const needed = [this.#coveredIndex];
    if (raft.isLeader && this.#ports.hasFreeSpace?.() !== false) {
      for (const { member, state, match, next } of progress) {
        const index = state === "replicate" ? match : next - 1;
        if (index < this.#coveredIndex && this.#canCatchUpFromLog(member, index)) needed.push(index);
      }
      const { pinnedIndex } = snapshotSender;
      if (pinnedIndex !== undefined && this.#canCatchUpFromLog(undefined, pinnedIndex)) needed.push(pinnedIndex);
    }
    compacted.release(Math.min(...needed) as LogIndex);
  }

  stop(): void {
    this.#stopping.abort();
    this.#readers.clear();
  }

  /** Whether a member that has the log up to `index` gets the rest as entries, and not as a snapshot. */
  #canCatchUpFromLog(member: MemberId | undefined, index: number): boolean {
    const { state, log, compacted, snapshotSender } = this.#dependencies;
    const { catchUpEntries, catchUpBytes } = this.#options;
    if (index + 1 >= log.firstIndex) return true;
    if (index === 0 || index < state.compatibility.unreplayableIndex) return false;
    const bytes = compacted.bytesAfter(index);
    const databaseBytes = state.mvcc.size().inUseBytes;
    // A member that has reached the index of the prepared snapshot would gain nothing from it.
    const isAfterSnapshot = index >= (snapshotSender.pinnedIndex ?? Number.POSITIVE_INFINITY);
    if (isAfterSnapshot || (member !== undefined && this.#readers.has(member))) {
      return bytes <= Math.max(catchingUpBytesMin, 2 * databaseBytes);
    }
    const isLimitedByCount = catchUpEntries < catchUpEntriesDefault || state.compatibility.isMigrating;
    if (isLimitedByCount && log.lastIndex - index > catchUpEntries) return false;
    // A configured `catchUpBytes` limits the lag to the log in memory, which this member is already behind.
    return catchUpBytes === undefined && bytes <= databaseBytes + returningExtraBytes;
  }

  #begin(member: MemberId, from: LogIndex): Reader {
    const reader = { entries: [], isLoading: false };
    this.#readers.set(member, reader);
    this.#ports.logger.debug("sending entries from the WAL", { "remote-peer-id": member.toString(16), index: from });
    return reader;
  }

  /** After a failure the entries count as gone, so Raft's next attempt sends a snapshot. */
  async #load(member: MemberId, reader: Reader, from: LogIndex): Promise<void> {
    const { signal } = this.#stopping;
    if (signal.aborted) return;
    try {
      reader.entries = (await this.#dependencies.compacted.read(from, signal)) ?? [];
    } catch (error) {
      if (signal.aborted) return;
      const fields = { "remote-peer-id": member.toString(16), index: from, error: String(error) };
      this.#ports.logger.warn("failed to read entries from the WAL; the member gets a snapshot", fields);
    }
    reader.isLoading = false;
    this.#dependencies.inputQueue.push({ kind: "entries-loaded", peer: member });
  }
}

/** The entries from `from` on within `maxBytes`, but at least one. None when `from` is not among them. */
function sliceOf(entries: readonly Entry[], from: LogIndex, maxBytes: number): readonly Entry[] {
  const start = from - (entries[0]?.index ?? 0);
  const first = entries[start];
  if (first === undefined) return [];
  let end = start + 1;
  for (let bytes = entryBytes(first); end < entries.length; end++) {
    bytes += entryBytes(entries[end] as Entry);
    if (bytes > maxBytes) break;
  }
  return entries.slice(start, end);
}
