// A pure state machine that tracks where a member's data came from: a bootstrap, a restored snapshot or an import from
// etcd. Raft cannot tell apart members that began with different data, so each records its origin in marker files and
// states it to its peers. A generation, the hash of the cluster's first request, distinguishes clusters that began with
// the same data and IDs.
//
// Callers pass in what they have read, and perform the writes that are returned.
// contributing/decisions/0090-one-owner-of-the-origin.md has the states and the limits.
import { createHash } from "node:crypto";
import type { LogIndex, MemberId } from "@quorate/common";
import type { DataOrigin, Fingerprint } from "@quorate/datadir";
import { decodeOrigin, encodeOrigin } from "@quorate/datadir/internal";
import type { MemoryLog } from "@quorate/raft";
import type { OriginStatement } from "./statement.js";

/**
 * The marker files: small files in which a member records facts about its data. "logOrigin" is the copy of "origin"
 * that is kept with the log. `stateFiles` in the package `datadir` has their paths.
 */
export type Marker = "origin" | "logOrigin" | "generation" | "recovered" | "migration";
export type Markers = Readonly<{ has(file: Marker): boolean; read(file: Marker): string | undefined }>;

/** Replaces a marker file, or removes it if `text` is undefined. Writes are carried out in order. */
export type MarkerWrite = Readonly<{
  file: Marker;
  text: string | undefined;
  /** The start continues if this write fails. A running member always continues. */
  isOptional?: boolean;
  /** The file must be on disk before the member takes another step. */
  isBlocking?: boolean;
}>;

type EntryId = Readonly<{ index: number; term: number }>;

/** A bootstrap and a restore write their entries in term 1. Every leader has a later term, and so has every request. */
export const isBeforeElection = (term: number): boolean => term <= 1;

// Before the member runs.

/** What a start has found in the WAL. */
export type LogShape = Readonly<{
  hasHardState: boolean;
  /** The snapshot record of the log, if it has one. */
  snapshot: EntryId | undefined;
  /** Whether entries follow that record. */
  hasEntries: boolean;
}>;

export type DataDirectoryView = Readonly<{
  markers: Markers;
  hasDatabase: boolean;
  /** Identifies the database's file as it is now. */
  fileStamp?: string | undefined;
  /**
   * A digest of the database's content and its revision, for which the whole database is read. Undefined if the
   * database is empty, or is not at the log's snapshot record.
   */
  fingerprint(): Fingerprint | undefined;
}>;

/** The first step of a start: removes markers that, next to a new log, can only be left over from deleted data. */
export function staleMarkers({ snapshot, hasEntries }: LogShape): readonly MarkerWrite[] {
  if (hasEntries || !isBeforeElection(snapshot?.term ?? 0)) return [];
  return [
    { file: "generation", text: undefined },
    { file: "recovered", text: undefined },
  ];
}

/**
 * The second step of a start. It takes the fingerprint unless the restore has recorded it, which etcd's tool and
 * earlier releases do not.
 * @returns no record for data that has come entirely through the cluster's log.
 */
export function openDirectory(
  log: LogShape,
  directory: DataDirectoryView,
): Readonly<{ record: DataOrigin | undefined; writes: readonly MarkerWrite[] }> {
  const { markers, hasDatabase } = directory;
  // A record without a log and a database is left over from deleted data.
  const isEmpty = !log.hasHardState && log.snapshot === undefined && !hasDatabase;
  let record = isEmpty ? undefined : storedRecord(directory);
  const writes: MarkerWrite[] = [];
  const looksRestored = log.snapshot?.term === 1 && !log.hasEntries && hasDatabase;
  if (record?.fileStamp !== undefined) {
    // The restore's fingerprint holds only for the file that it wrote, which may have been replaced since.
    const { fileStamp, ...rest } = record;
    record = looksRestored && fileStamp !== directory.fileStamp ? undefined : rest;
  }
  const isMigrated = markers.has("migration");
  // Earlier releases stated no origin during a migration, so peers may have this snapshot without saying so.
  if (isMigrated && record?.snapshot !== undefined && !isVerified(record)) {
    record = { ...record, isMixed: true, restoredIndex: undefined, unverified: [] };
  }
  // A record that is verified or has a generation has been in use, so it predates this restore and is replaced.
  if (looksRestored && (record?.snapshot === undefined || isVerified(record) || record.generation !== undefined)) {
    const snapshot = directory.fingerprint();
    // A migration compares the data itself, in a way that does not burden etcd members.
    const verified = isMigrated ? { unverified: [] } : {};
    if (snapshot !== undefined) record = { snapshot, restoredIndex: log.snapshot.index, ...verified };
    // An empty snapshot has no fingerprint, so only this marker shows that the operator wanted a new cluster.
    else if (record === undefined) writes.push({ ...markRecovered, isOptional: true });
  }
  return { record, writes: [...writes, ...storeRecord(record)] };
}

/** The write of the "recovered" marker. A start with --force-new-cluster performs it before it changes the log. */
export const markRecovered: MarkerWrite = { file: "recovered", text: "" };

/** Whether an operator has made a new cluster of this data, so that members of the old one may still call. */
export const isRecovered = (markers: Markers): boolean => markers.has("recovered");

/** Whether the data may be served. Restored and imported data is first compared with that of a quorum. */
export const isVerified = (record: DataOrigin | undefined): boolean =>
  record === undefined || record.unverified !== undefined;

/** Whether a database is as a restore has left it. Only a restore names the members before the first election. */
export function isUnusedRestore(database: Readonly<{ term: number; members: readonly { name: string }[] }>): boolean {
  return database.term === 1 && database.members.some(({ name }) => name !== "");
}

/** The statement that a starting member compares with its peers' when it asks them whether its ID has run before. */
export function statementBeforeStart(directory: DataDirectoryView, lastIndex: number): OriginStatement {
  if (lastIndex === 0) return { kind: "empty" };
  const snapshot = storedRecord(directory)?.snapshot ?? directory.fingerprint();
  return statementOfData(snapshot && { snapshot }, undefined);
}

/** What a member states while it waits for a copy of the database. */
export function statementDuringRepair(directory: Omit<DataDirectoryView, "fingerprint">): OriginStatement {
  return statementOfData(storedRecord(directory), storedGeneration(directory.markers));
}

/**
 * The writes before a copy of the database is installed. The log's copy of the record counts only without a database.
 */
export function beforeInstall(directory: Omit<DataDirectoryView, "fingerprint">): readonly MarkerWrite[] {
  return [{ file: "origin", text: encodeOrigin(storedRecord(directory)) }];
}

// While the member runs.

export type OriginState = Readonly<{
  /** The restore or import that the data comes from. */
  record: DataOrigin | undefined;
  /** The generation of a cluster that began empty. That of a restored cluster is in `record`. */
  generation: string | undefined;
  /** The generation that an admitted peer has stated last. */
  peerGeneration: string | undefined;
  /** The search for the cluster's first request has found none up to this index. */
  searchedIndex: number;
  /** The number of transitions whose writes have not completed. */
  pendingSaves: number;
  /** The commit index when the log was opened. */
  openedCommit: number;
  isRecovered: boolean;
  /** The member takes part in a migration from an etcd cluster, or once did. */
  isMigrated: boolean;
  /** The data was migrated or imported from etcd, which does not record how a cluster began. */
  isFromEtcd: boolean;
  isStopped: boolean;
}>;

/** The member's log and its last applied entry. */
export type LogPosition = Readonly<{
  log: Pick<MemoryLog, "firstIndex" | "lastIndex" | "at" | "term">;
  applied: EntryId;
}>;

/** The members as the applied entries list them. IDs are hexadecimal. */
export type MemberIds = Readonly<{
  self: string;
  listed: readonly string[];
  /** Those that have published their client URLs. */
  started: readonly string[];
  removed: readonly string[];
}>;

export type OriginEvent =
  /** Entries were applied. This event must come before the log drops them, and before each statement. */
  | Readonly<{ kind: "applied"; position: LogPosition }>
  /** `decideCall` has admitted a peer. `own` is the statement that was passed to it. */
  | Readonly<{ kind: "admitted"; self: string; own: OriginStatement; theirs: OriginStatement | undefined }>
  /** A member of this cluster runs etcd, or has run it. */
  | Readonly<{ kind: "met-etcd" }>
  /** A quorum has the same data. The data of these members is still to be compared. */
  | Readonly<{ kind: "verified"; unverified: readonly MemberId[] }>
  /** The writes of one transition have ended, or one of them has failed. */
  | Readonly<{ kind: "saved" }>
  | Readonly<{ kind: "stopped" }>;

export type Transition = Readonly<{ state: OriginState; writes: readonly MarkerWrite[] }>;

/** The state in which a member begins to run. @param record the result of `openDirectory`. */
export function initialState(
  record: DataOrigin | undefined,
  markers: Markers,
  { isMigrating, openedCommit }: Readonly<{ isMigrating: boolean; openedCommit: number }>,
): OriginState {
  const isMigrated = markers.has("migration");
  return {
    // A migrating member compares hashes itself, without an alarm.
    record: isMigrating && record?.snapshot === undefined ? undefined : record,
    generation: storedGeneration(markers),
    peerGeneration: undefined,
    searchedIndex: 0,
    pendingSaves: 0,
    openedCommit,
    isRecovered: isRecovered(markers),
    isMigrated,
    isFromEtcd: isMigrated || (record !== undefined && record.snapshot === undefined),
    isStopped: false,
  };
}

/** Returns the state after an event, and the marker files that the caller must write. */
export function step(state: OriginState, event: OriginEvent): Transition {
  switch (event.kind) {
    case "applied":
      return findGeneration(state, event.position);
    case "admitted":
      return learnFromPeer(state, event);
    case "met-etcd":
      // Once Quorate replaces that etcd member, it has this snapshot without a record of it.
      return markMixed(state);
    case "verified":
      return withRecord(state, { ...state.record, unverified: event.unverified });
    case "saved":
      return { state: { ...state, pendingSaves: state.pendingSaves - 1 }, writes: [] };
    case "stopped":
      return { state: { ...state, isStopped: true }, writes: [] };
  }
}

/** The most current and removed member IDs that a statement lists in `known`, which keeps it below 2 KiB. */
const knownMax = 64;

/** What the member states in every call to a peer. */
export function statementOf(state: OriginState, { log, applied }: LogPosition, members: MemberIds): OriginStatement {
  const { self, listed, started, removed } = members;
  const isFresh = isBeforeElection(applied.term) && isBeforeElection(log.term(log.lastIndex) ?? 0);
  // The first entries of an initial member are committed before they reach its log.
  const hasEntries = state.openedCommit > 0 || applied.index > 0 || log.at(1 as LogIndex) !== undefined;
  const data: OriginStatement =
    state.record === undefined && !hasEntries
      ? { kind: "empty" }
      : statementOfData(state.record, isFresh ? undefined : state.generation);
  // A member that is still joining has yet to learn who has run.
  const waiting = listed.includes(self) ? listed.filter((id) => !started.includes(id)) : [];
  const unstarted = applied.index >= state.openedCommit ? waiting : undefined;
  const known = listed.length + removed.length <= knownMax ? [...listed, ...removed] : undefined;
  return { ...data, isFresh, started, unstarted, known };
}

/**
 * Whether the log may get a snapshot record at this entry. A start reads only the entries after that record.
 * An "applied" event must come first.
 */
export function mayRecordSnapshot(state: OriginState, { index, term }: EntryId): boolean {
  // A log that holds only a record of term 1 looks restored.
  if (isBeforeElection(term)) return false;
  // The next start could not tell that the first request is still to come.
  if (lacksGeneration(state) && index <= state.searchedIndex) return false;
  // A crash would lose a generation that is not on disk yet.
  return state.pendingSaves === 0;
}

/**
 * A generation distinguishes clusters that began with the same data and IDs. It is the hash of the cluster's first
 * request, whose ID contains the start time of a member. A member whose log has dropped that entry adopts a peer's.
 */
function findGeneration(state: OriginState, position: LogPosition): Transition {
  if (!lacksGeneration(state) || state.isStopped) return { state, writes: [] };
  const { log, applied } = position;
  const dropped = (log.firstIndex - 1) as LogIndex;
  // A member that has joined a restored cluster has the record from a peer, and has not seen the log's beginning.
  const isInherited = state.record !== undefined && state.record.restoredIndex === undefined;
  const hasFirstRequest =
    !isInherited && (dropped <= state.searchedIndex || isBeforeElection(log.term(dropped) ?? Infinity));
  const generation = hasFirstRequest
    ? hashFirstRequest(position, Math.max(dropped, state.searchedIndex))
    : state.peerGeneration;
  if (generation === undefined) {
    return { state: hasFirstRequest ? { ...state, searchedIndex: applied.index } : state, writes: [] };
  }
  if (state.record !== undefined) return withRecord(state, { ...state.record, generation });
  return withWrites({ ...state, generation }, [{ file: "generation", text: `${generation}\n` }]);
}

/** A cluster that has begun under etcd gets no generation, because most of its members have dropped the first request. */
function lacksGeneration({ record, generation, isMigrated, isRecovered }: OriginState): boolean {
  if (record === undefined) return generation === undefined && (!isMigrated || isRecovered);
  return record.snapshot !== undefined && record.generation === undefined;
}

function hashFirstRequest({ log, applied }: LogPosition, after: number): string | undefined {
  for (let index = after + 1; index <= applied.index; index++) {
    const entry = log.at(index as LogIndex);
    if (entry === undefined) return undefined;
    if (entry.kind !== "normal" || entry.data.length === 0) continue;
    return createHash("sha256").update(entry.data).digest("hex").slice(0, 12);
  }
  return undefined;
}

/** Updates the state from the origin statement of an admitted peer. */
function learnFromPeer(before: OriginState, { self, own, theirs }: OriginEvent & { kind: "admitted" }): Transition {
  // A member that has run trusts only a peer that has seen it run. Any other may belong to a second cluster.
  const isCredible = theirs?.started?.includes(self) === true || own.started?.includes(self) !== true;
  const isSameKind = theirs?.kind === (own.kind === "restored" ? "restored" : "log");
  const peerGeneration = isCredible && isSameKind ? theirs?.generation : undefined;
  const state = { ...before, peerGeneration: peerGeneration ?? before.peerGeneration };
  if (own.kind === "empty" && theirs?.snapshot !== undefined) {
    // A joining member gets its data from its callers, so it inherits their origin. The origin must be on disk first.
    const { snapshot, generation, isMixed } = theirs;
    return withRecord(state, { snapshot, generation, isMixed, unverified: [] }, { isBlocking: true });
  }
  return theirs === undefined || theirs.isMixed === true ? markMixed(state) : { state, writes: [] };
}

/** Records that the cluster has had a member that states no origin: etcd, or an early release. */
function markMixed(state: OriginState): Transition {
  const { record } = state;
  if (record?.snapshot === undefined || record.isMixed === true) return { state, writes: [] };
  return withRecord(state, { ...record, isMixed: true });
}

function withRecord(state: OriginState, record: DataOrigin, options?: Pick<MarkerWrite, "isBlocking">): Transition {
  return withWrites({ ...state, record }, storeRecord(record, options));
}

function withWrites(state: OriginState, writes: readonly MarkerWrite[]): Transition {
  return { state: { ...state, pendingSaves: state.pendingSaves + 1 }, writes };
}

// The marker files.

function statementOfData(record: DataOrigin | undefined, generation: string | undefined): OriginStatement {
  if (record === undefined) return { kind: "log", generation };
  const { snapshot, isMixed } = record;
  const kind = snapshot ? "restored" : "imported";
  return { kind, snapshot, generation: record.generation, isMixed, isNew: !isVerified(record) };
}

/** The log may outlive the database's volume, so it has a copy of the record. */
function storedRecord({ markers, hasDatabase }: Omit<DataDirectoryView, "fingerprint">): DataOrigin | undefined {
  return decodeOrigin(markers.read("origin") ?? (hasDatabase ? undefined : markers.read("logOrigin")));
}

function storeRecord(
  record: DataOrigin | undefined,
  options?: Pick<MarkerWrite, "isBlocking">,
): readonly MarkerWrite[] {
  const text = encodeOrigin(record);
  return [
    { file: "origin", text, ...options },
    { file: "logOrigin", text, isOptional: true },
  ];
}

function storedGeneration(markers: Markers): string | undefined {
  return /^[0-9a-f]{12}$/m.exec(markers.read("generation") ?? "")?.[0];
}
