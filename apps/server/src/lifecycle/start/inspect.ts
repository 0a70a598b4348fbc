// Inspects a data directory for the start plan (`plan.ts`), which decides the next step of a start from the result.
// Nothing here changes the directory. Markers are small files in which earlier runs have recorded facts.
import { closeSync, openSync, readdirSync, readSync, statSync } from "node:fs";
import { join } from "node:path";
import type { Clock, ClusterId, Disk, Logger, MemberId } from "@quorate/common";
import { productVersion, systemCodeOf } from "@quorate/common/internal";
import { isRecovered, isUnusedRestore } from "@quorate/core/origin";
import { isReceived } from "@quorate/core/snapshot";
import type { LogMark, MemberFiles, MemberRecord } from "@quorate/datadir";
import { decodeSnapshotRecord, memberFromJson, migrationOf } from "@quorate/datadir/internal";
import { IntegrityFile, readCorruptionMarker, restartingMark } from "@quorate/features/integrity";
import { inspectDatabase } from "@quorate/mvcc";
import { Metadata } from "@quorate/proto";
import { decodeEntry, decodeHardState } from "@quorate/raft";
import { WalError } from "@quorate/wal";
import { type LogReadResult, readLog, readMetadata } from "@quorate/wal/internal";
import type { FormerCluster } from "../join/enroll.js";
import { possibleMembers, staleFlagMarker } from "../../member/force-new-cluster.js";
import type { MemberSettings } from "../../member/member-options.js";
import { readOutdatedLogMarker } from "../../member/outdated-log.js";
import type { DirectoryState, LogContents } from "./plan.js";

/** `logDisk` is the disk of the log. */
export type InspectPorts = Readonly<{ files: MemberFiles; logDisk: Disk; clock: Clock; logger: Logger }>;
type Settings = Pick<MemberSettings, "walDirectory" | "databasePath" | "integrity">;

/**
 * The part of the inspection that is safe before the lock is held, while another process may be using the directory.
 */
export function inspectUnlocked(settings: Settings, etcd: DirectoryState["etcd"], ports: InspectPorts): DirectoryState {
  const hasLog = hasSegments(settings.walDirectory, ports.logDisk);
  // Without a WAL, the record of a migration from etcd is only left over from deleted data.
  const record = hasLog && etcd === "none" ? migrationOf(ports.files) : undefined;
  const isMigrating = record !== undefined && record.isFinished !== true;
  const migration = record?.stoppedBecause !== undefined ? "stopped" : isMigrating ? "running" : "none";
  const rest = {
    database: "none",
    isRestored: false,
    hasReceivedCopy: false,
    corruptionMarker: "none",
    isAtRepairLimit: false,
  } as const;
  return { etcd, migration, log: hasLog ? "present" : "none", ...rest };
}

export function inspect(settings: Settings, ports: InspectPorts): DirectoryState {
  const { files } = ports;
  const found = inspectUnlocked(settings, "none", ports);
  const isOutdated = found.log === "present" && files.has("logOutdated");
  // "half-moved": setting the old files aside for a new ID was interrupted. "outdated": the WAL lacks entries or votes.
  const log = files.isHalfMoved ? "half-moved" : isOutdated ? "outdated" : found.log;
  return {
    ...found,
    log,
    database: databaseOf(settings.databasePath, log),
    hasReceivedCopy: namesIn(files.places.snapshots).some((name) => isReceived(join(files.places.snapshots, name))),
    corruptionMarker: corruptionMarkerOf(files),
    isAtRepairLimit: new IntegrityFile(files, ports).isAtRepairLimit(settings),
  };
}

/** True when the directory holds a log: then the settings that bootstrap a cluster no longer count. */
export function hasSegments(directory: string, disk: Disk): boolean {
  try {
    return disk.list(directory).some((name) => name.endsWith(".wal"));
  } catch (error) {
    // Preparing the directory reports why it cannot be read.
    if (systemCodeOf(error) === undefined) throw error;
    return false;
  }
}

function namesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch {
    return []; // Opening the database reports it.
  }
}

function databaseOf(path: string, log: DirectoryState["log"]): DirectoryState["database"] {
  try {
    if (statSync(path).size === 0) return "none";
    if (hasCorruptHeader(path)) return "corrupt";
    return log === "none" && inspectDatabase(path).applied.index === 0 ? "unused" : "present";
  } catch (error) {
    return (error as { code?: unknown }).code === "ENOENT" ? "none" : "present";
  }
}

/** Whether the database is as a snapshot restore has left it. */
export function isRestored({ databasePath }: Settings, { files }: InspectPorts): boolean {
  // A member with the `format` marker has already run, so its database need not be opened.
  const stored = files.has("format") ? undefined : storedMembers(databasePath);
  return stored !== undefined && isUnusedRestore(stored);
}

/** @returns undefined if the database is missing or corrupt. */
export function storedMembers(path: string): Readonly<{ term: number; members: readonly MemberRecord[] }> | undefined {
  try {
    const { applied, bucket } = inspectDatabase(path);
    const members = [...bucket("members").values()].map((json) => memberFromJson(Buffer.from(json).toString()));
    return { term: applied.term, members };
  } catch {
    return undefined;
  }
}

/**
 * "restart": a process that restarts itself for a repair still has the --force-new-cluster that it has already carried
 * out. "stale": the flag was set ever since the directory was empty, so a supervisor's restart would revive a member
 * that has just been stopped for running apart from its real cluster (`isSecondStore`).
 */
export function whyForceIsIgnored(files: MemberFiles): "restart" | "stale" | undefined {
  const marker = files.read("forced");
  if (marker === restartingMark) return "restart";
  return marker === staleFlagMarker && readOutdatedLogMarker(files)?.isSecondStore === true ? "stale" : undefined;
}

/** Classifies the last run's corruption marker. It lists `peers` only if that run has restarted itself for a repair. */
function corruptionMarkerOf(files: MemberFiles): DirectoryState["corruptionMarker"] {
  const savedMarker = readCorruptionMarker(files);
  if (savedMarker === undefined) return "none";
  if (savedMarker.isRequested === true) return "request";
  if (savedMarker.peers === undefined || savedMarker.version !== productVersion) return "suspect";
  return savedMarker.peers.length > 0 ? "restart" : "restart-alone";
}

/**
 * The members from which a repair may copy the database. Without `isComplete`, any other member that connects may be a
 * source too.
 */
export type RepairSources = Readonly<{ others: readonly MemberId[]; isComplete: boolean }>;

/** `firstKept` is the first entry after the log's snapshot. */
export type InspectedLog = LogContents & RepairSources & Readonly<{ firstKept: number }>;

/** Reads the whole log, which a healthy start leaves to the step that opens it. @throws WalError. */
export function inspectLog({ walDirectory: directory }: Settings, ports: InspectPorts): InspectedLog {
  const read = (isWhole: boolean) => readLog({ directory, isWhole }, { disk: ports.logDisk, logger: ports.logger });
  const { tail, entries } = read(false) as LogReadResult;
  const snapshotRecord = tail.snapshot && decodeSnapshotRecord(tail.snapshot);
  const found = peersOf({ tail, entries }, snapshotRecord, ports.files);
  if (snapshotRecord === undefined) return { ...found, entries: entries.length === 0 ? "none" : "all", firstKept: 1 };
  let isWhole = false;
  try {
    isWhole = (tail.segments[0]?.firstIndex ?? 0) <= 1 && read(true)?.isWhole === true;
  } catch (error) {
    // Corruption in old segments is tolerated, because the member runs without them.
    if (!(error instanceof WalError) || error.fault.code !== "wal/corrupt") throw error;
  }
  // "all" means that the log reaches back to the first entry, so that it can rebuild the database by itself.
  return { ...found, entries: isWhole ? "all" : "recent", firstKept: snapshotRecord.index + 1 };
}

function peersOf(
  { tail, entries }: Pick<LogReadResult, "tail" | "entries">,
  snapshotRecord: LogMark | undefined,
  files: MemberFiles,
): RepairSources & Pick<LogContents, "hasPeers"> {
  const { voters = [], learners = [] } = snapshotRecord?.confState ?? {};
  const self = Metadata.decode(tail.metadata).NodeID;
  const changes = entries.flatMap(({ data }) => {
    const entry = decodeEntry(data);
    return entry.kind === "normal" ? [] : [entry];
  });
  if (isRecovered(files) && tail.state !== undefined) {
    // After --force-new-cluster (`isRecovered`), the former members pass the handshake but have different data, and are
    // no sources.
    const log = { entries: changes, commit: decodeHardState(tail.state).commit };
    const others = possibleMembers([...voters, ...learners], log).filter((member) => member !== self);
    return { others, isComplete: true, hasPeers: others.length > 0 };
  }
  const peersInMarker = readCorruptionMarker(files)?.peers?.map(({ member }) => member);
  const others = (peersInMarker ?? [...voters, ...learners]).filter((member) => member !== self);
  // Members may have been added after the snapshot.
  const mayHaveOthers = peersInMarker === undefined && changes.length > 0;
  return { others, isComplete: false, hasPeers: tail.state !== undefined && (others.length > 0 || mayHaveOthers) };
}

/** Identifies the cluster that a member's remaining files belong to. */
export function formerCluster({ walDirectory, databasePath }: Settings, { logDisk }: InspectPorts): FormerCluster {
  const metadata = readMetadata(walDirectory, logDisk);
  if (metadata !== undefined) return { cluster: Metadata.decode(metadata).ClusterID as ClusterId };
  return { members: storedMembers(databasePath)?.members.map(({ id }) => id) ?? [] };
}

/**
 * Fields of SQLite's header with their maximum. SQLite reports a larger value as read-only or unsupported, not as
 * corruption.
 */
const headerFields = [
  { at: 18, bytes: 1, max: 2 },
  { at: 19, bytes: 1, max: 2 },
  { at: 44, bytes: 4, max: 4 },
  { at: 56, bytes: 4, max: 1 },
] as const;

/** Call it only while this process does not have the database open: closing a file drops SQLite's locks. */
export function hasCorruptHeader(path: string): boolean {
  const header = Buffer.alloc(100);
  try {
    const file = openSync(path, "r");
    try {
      readSync(file, header, 0, header.length, 0);
    } finally {
      closeSync(file);
    }
  } catch (error) {
    return (error as { code?: unknown }).code === "EIO"; // An unreadable sector.
  }
  const isSqlite = header.toString("latin1", 0, 16) === "SQLite format 3\0";
  return isSqlite && headerFields.some(({ at, bytes, max }) => header.readUIntBE(at, bytes) > max);
}
