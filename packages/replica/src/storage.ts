import type { LogIndex, MemberId, SpanContext, Term } from "@quorate/common";
import {
  decodeEntry,
  decodeHardState,
  type Entry,
  encodeEntry,
  encodeHardState,
  type HardState,
  type PersistRequest,
  type Snapshot,
} from "@quorate/raft";
import { openWal, type Recovered, type Wal, type WalPorts } from "@quorate/wal";
import { jsonCodec } from "./codec.js";
import type { Settings } from "./options.js";
import type { Divergence, RecordedDigest, SavedOutcomes } from "./outcomes.js";
import type { StateSummary } from "./state-summary.js";
import type { Ports } from "./ports.js";
import { check, ReplicaError } from "./replica-error.js";
import { confStateOf, randomMemberId, idOf, type MemberList } from "./member-list.js";
import { type SnapshotFile, SnapshotFiles } from "./snapshot-files.js";

/**
 * A snapshot's metadata, stored as JSON. `cluster` is the ID chosen at bootstrap or recovery, and `roster` the member
 * list.
 */
export type SnapshotHeader = Readonly<{
  index: LogIndex;
  term: Term;
  cluster: string;
  roster: MemberList;
  /**
   * The running hash of the commands' results, which members compare to detect divergence. Absent in the first snapshot
   * of a cluster, and in those of version 0.2.
   */
  outcomes?: SavedOutcomes;
}>;

/** The log's snapshot record, and the `data` of Raft's snapshots. */
export type StoredSnapshot = SnapshotHeader &
  Readonly<{
    file: SnapshotFile;
    /**
     * A fingerprint of the state, which shows whether a restore has reproduced it. Absent in snapshots of version 0.2.
     */
    summary?: StateSummary;
    /** Added when the snapshot is recorded or sent, because a divergence can be detected after it was taken. */
    difference?: Divergence | undefined;
  }>;

/** The WAL's metadata: the format of the directory, and the name and Raft ID of the member that owns it. */
type Identity = Readonly<{ format: string; name: string; id: string }>;

const format = "quorate-replica-1";
const epochBytes = 6;

export function toRaftSnapshot(snapshot: StoredSnapshot): Snapshot {
  const { index, term, roster } = snapshot;
  return { index, term, confState: confStateOf(roster), data: jsonCodec.encode(snapshot) };
}

export function decodeSnapshot({ data }: Pick<Snapshot, "data">): StoredSnapshot {
  return jsonCodec.decode(data) as StoredSnapshot;
}

/** What Raft needs from the log at a start. */
export type RestartState = Readonly<{ hardState: HardState | undefined; entries: readonly Entry[] }>;

/** A member's directory: its identity, its write-ahead log and its latest snapshot. */
export class Storage {
  readonly id: MemberId;
  /** The incarnation number. It grows with each start, so that proposal IDs are unique across restarts. */
  readonly epoch: number;
  readonly files: SnapshotFiles;
  /** Undefined until this member has created a cluster or received a snapshot. */
  snapshot: StoredSnapshot | undefined;
  /** The latest persisted outcome digest. Replaying the same entries after a restart must reproduce it. */
  digest: RecordedDigest | undefined;
  /** The latest known divergence between members. It may have been resolved. */
  difference: Divergence | undefined;
  readonly #wal: Wal;
  /** Resolves each pending call of `sync`. */
  readonly #syncs = new Set<() => void>();
  #isClosed = false;

  /** @param thread whether the WAL writes to the real disk from its own thread. Otherwise it uses `ports.disk`. */
  static async open(
    settings: Settings,
    ports: Ports & Pick<WalPorts, "fatal">,
    thread: boolean,
  ): Promise<{ storage: Storage; restart: RestartState }> {
    const { directory, name } = settings;
    const { disk, random } = ports;
    const files = new SnapshotFiles(`${directory}/snapshots`, ports);
    const hasLog = disk.exists(`${directory}/wal`) && disk.list(`${directory}/wal`).length > 0;
    if (!hasLog && files.list().length > 0) {
      throw new ReplicaError("replica/data-lost", `${directory} has a snapshot but no log; replace this member`);
    }
    const metadata = jsonCodec.encode({ format, name, id: String(randomMemberId(name, random)) } satisfies Identity);
    const segmentBytesMax = Math.min(Math.max(settings.snapshotAfterBytes, 16_384), 64_000_000);
    const options = { directory: `${directory}/wal`, thread, metadata, segmentBytesMax, segmentsKept: 1, lock: false };
    const { wal, recovered } = await openWal(options, ports);
    try {
      const isOurs = Buffer.from(recovered.metadata).includes(`"${format}"`);
      check(isOurs, `${directory} holds the log of another program or of a newer release`);
      const identity = jsonCodec.decode(recovered.metadata) as Identity;
      check(identity.name === name, `${directory} belongs to the member "${identity.name}", not to "${name}"`);
      const state = Buffer.from(recovered.state ?? new Uint8Array(epochBytes));
      // The increment is random so that a directory restored from an old copy does not repeat an epoch.
      const epoch = state.readUIntBE(0, epochBytes) + random.integer(1, 2 ** 20);
      const storage = new Storage({ id: idOf(identity), epoch, files, wal, recovered });
      const hardState = state.length > epochBytes ? decodeHardState(state.subarray(epochBytes)) : undefined;
      wal.append({ entries: [], state: storage.#encodeState(hardState), mustSync: true }, () => {});
      disk.makeDirectory(`${directory}/snapshots`);
      disk.syncDirectory(directory);
      for (const file of files.list()) if (file !== storage.snapshot?.file.name) files.remove(file);
      return { storage, restart: { hardState, entries: recovered.entries.map(({ data }) => decodeEntry(data)) } };
    } catch (error) {
      await wal.close();
      throw error;
    }
  }

  private constructor(parts: { id: MemberId; epoch: number; files: SnapshotFiles; wal: Wal; recovered: Recovered }) {
    this.id = parts.id;
    this.epoch = parts.epoch;
    this.files = parts.files;
    this.#wal = parts.wal;
    if (parts.recovered.snapshot === undefined) return;
    const { digest, ...snapshot }: StoredSnapshot & { digest?: RecordedDigest } = decodeSnapshot(
      parts.recovered.snapshot,
    );
    this.snapshot = snapshot;
    this.digest = digest;
    this.difference = differenceIn(snapshot, digest);
  }

  /** Writes what Raft needs persisted. `links` are the spans of the traced commands among the entries. */
  persist(request: Omit<PersistRequest, "done">, links: readonly SpanContext[], done: () => void): void {
    const { snapshot, entries, hardState, mustSync } = request;
    const deleteOldSnapshot = snapshot && this.#replaceSnapshot(decodeSnapshot(snapshot));
    const batch = {
      reset: snapshot && { index: snapshot.index, data: this.#encodeSnapshotRecord() },
      entries: entries.map((entry) => ({ index: entry.index, data: encodeEntry(entry) })),
      state: hardState && this.#encodeState(hardState),
      mustSync: mustSync || snapshot !== undefined,
      links: links.length > 0 ? links : undefined,
    };
    this.#wal.append(batch, () => {
      deleteOldSnapshot?.();
      done();
    });
  }

  /** Records a snapshot of this member's own state. */
  save(snapshot: StoredSnapshot): void {
    const deleteOldSnapshot = this.#replaceSnapshot(snapshot);
    this.#wal.saveSnapshot({ index: snapshot.index, data: this.#encodeSnapshotRecord() }, deleteOldSnapshot);
  }

  saveDifference(difference: Divergence): void {
    if (this.snapshot === undefined || this.#isClosed) return;
    this.difference = difference;
    this.#wal.saveSnapshot({ index: this.snapshot.index, data: this.#encodeSnapshotRecord(this.digest) }, () => {});
  }

  /** Repeats the snapshot's record with the digest added, which version 0.2 can still read. */
  saveDigest(digest: RecordedDigest): void {
    const { snapshot } = this;
    if (snapshot === undefined || digest.index <= Math.max(snapshot.index, this.digest?.index ?? 0)) return;
    this.digest = digest;
    this.#wal.saveSnapshot({ index: snapshot.index, data: this.#encodeSnapshotRecord(digest) }, () => {});
  }

  /** Resolves when everything written so far is durable, or the storage is closed. */
  sync(): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    return new Promise((resolve) => {
      this.#syncs.add(resolve);
      this.#wal.append({ entries: [], mustSync: true }, () => {
        this.#syncs.delete(resolve);
        resolve();
      });
    });
  }

  close(): Promise<void> {
    this.#isClosed = true;
    for (const resolve of this.#syncs) resolve();
    return this.#wal.close();
  }

  #encodeSnapshotRecord(digest?: RecordedDigest): Uint8Array {
    return jsonCodec.encode({ ...this.snapshot, digest, difference: this.difference });
  }

  /** @returns a function that deletes the old snapshot and WAL segments. Call it once the new record is durable. */
  #replaceSnapshot(snapshot: StoredSnapshot): () => void {
    const before = this.snapshot;
    this.snapshot = snapshot;
    const difference = differenceIn(snapshot);
    if (difference !== undefined && difference.index > (this.difference?.index ?? 0)) this.difference = difference;
    return () => {
      if (before !== undefined) this.files.remove(before.file.name);
      if (!this.#isClosed) this.#wal.release(snapshot.index);
    };
  }

  #encodeState(hardState: HardState | undefined): Uint8Array {
    const epoch = Buffer.alloc(epochBytes);
    epoch.writeUIntBE(this.epoch, 0, epochBytes);
    return hardState === undefined ? epoch : Buffer.concat([epoch, encodeHardState(hardState)]);
  }
}

/** The divergence that a snapshot records. Version 0.3 recorded only the flag `isDiverged`. */
function differenceIn(snapshot: StoredSnapshot, digest?: RecordedDigest): Divergence | undefined {
  const { index } = digest ?? snapshot;
  const isMarked = (digest ?? snapshot.outcomes)?.isDiverged === true;
  if (!isMarked || index <= (snapshot.difference?.index ?? 0)) return snapshot.difference;
  return { index, description: `version 0.3 found that members had other outcomes before index ${index + 1}` };
}
