// The conflict rules for the database file: whether a use starts, waits, is rejected or cancels other uses.
// They give priority to a peer's copy, on which a quorum may depend, and bound how long clients can delay maintenance.
// These functions are pure, and `FileOwner` carries out their decisions.
import type { CopyPurpose } from "../mvcc.js";
import { findShortage, freeBytesMin } from "./space.js";

export type UseKind =
  /** Reads the history at `revision`. */
  | "reader"
  /**
   * These open the file by its name. A scrub verifies it, "copy" writes a temporary file, "stream" passes a copy
   * directly to its reader, and "live" sends the file itself as a backup. All but the scrub need the existing rows to
   * stay unchanged.
   */
  | "scrub"
  | "copy"
  | "stream"
  | "live"
  /** The rest of a slow client's response or stream, in a temporary file. */
  | "spill"
  /**
   * These request permission before each slice of their work, and hold nothing in between. A conversion rewrites rows
   * in the newer data format.
   */
  | "compaction"
  | "conversion"
  | "defragmentation"
  /** The new file of a defragmentation, and that of a compaction. */
  | "rewrite"
  | "compaction-rewrite";

export type UseDescriptor = Readonly<{
  kind: UseKind;
  /** For whom the file is used. Absent for the member's own work. */
  purpose?: CopyPurpose;
  /** The oldest revision that a reader needs, or the revision of a compaction. */
  revision?: number;
  /** The number of bytes that the use writes or sends. */
  bytes?: number;
  /** Its temporary file is complete, so it holds only disk space. */
  isWritten?: boolean;
  /** A live backup has been verified, so its thread has ended. */
  isVerified?: boolean;
}>;

/**
 * How long copies and clients have delayed a request. `growth` is the database's growth meanwhile, as a share of
 * `growthBytesMax`.
 */
export type Delay = Readonly<{ ms: number; growth: number }>;

export type LockState<U> = Readonly<{
  holders: readonly U[];
  /** The waiting requests, in order. `isBlocked` means that the last decision on the request was to wait. */
  queue: readonly Readonly<{ use: U; isBlocked: boolean; delay: Delay }>[];
  freeBytes: number | undefined;
  /** The limit on concurrent copies and scrubs, each of which takes a thread and its memory. */
  threadsMax?: number | undefined;
}>;

/**
 * `others` are the conflicting uses. After "cancel" they are aborted, and the request is decided again once they have
 * ended.
 */
export type Decision<U> = Readonly<{ action: "start" | Conflict; others: readonly U[]; reason: string }>;
type Conflict = "wait" | "refuse" | "cancel";

/** After this delay, the rest of a slow client's response goes to a spill file. */
export const spillAfterMs = 2000;
/** A transfer may hold the file this long, and for the time that its size takes at 10 MB/s. */
const heldMsMin = 30_000;
/** After this delay, new copies for clients wait for the delayed work, but at most for `maintenancePriorityMsMax`. */
const starvedMs = 60_000;
export const maintenancePriorityMsMax = 300_000;
/** No further spill file is begun beyond either of these. */
const spillsMax = 256;
const spilledBytesMax = 2 * 1024 * 1024 * 1024;

const threadKinds: readonly UseKind[] = ["scrub", "copy", "stream", "live"];
export const noThreadReason = "the memory limit allows no further copy or scrub";

const copies = (conflict: Conflict) => ({ copy: conflict, stream: conflict, live: conflict });
const cancelsCompactionRewrite = { "compaction-rewrite": "cancel" } as const;

/** The conflict matrix, as `conflicts[request][holder]`. All other pairs run concurrently. */
const conflicts: Readonly<Partial<Record<UseKind, Partial<Record<UseKind, Conflict>>>>> = {
  scrub: cancelsCompactionRewrite,
  stream: cancelsCompactionRewrite,
  copy: { ...cancelsCompactionRewrite, copy: "wait" },
  live: { ...cancelsCompactionRewrite, live: "refuse" },
  compaction: { ...copies("wait"), rewrite: "wait", reader: "wait" },
  conversion: { ...copies("wait"), rewrite: "wait", "compaction-rewrite": "wait" },
  defragmentation: { ...copies("wait"), scrub: "wait", ...cancelsCompactionRewrite },
  "compaction-rewrite": { ...copies("refuse"), scrub: "refuse", rewrite: "refuse", "compaction-rewrite": "refuse" },
};

export function decide<U extends UseDescriptor>(request: U, situation: LockState<U>): Decision<U> {
  const holding = (conflict: Conflict) => situation.holders.filter((one) => conflictOf(request, one) === conflict);
  const decisions: Decision<U>[] = [
    { action: "refuse", others: holding("refuse"), reason: "the file is in use" },
    { action: "wait", others: holding("wait"), reason: "the file is in use" },
    { action: "wait", others: requestsAhead(request, situation), reason: "other requests come first" },
    decideThread(request, situation),
    { action: "cancel", others: holding("cancel"), reason: `a ${request.kind} needs the file` },
  ];
  return decisions.find(({ others }) => others.length > 0) ?? decideSpace(request, situation);
}

function conflictOf(request: UseDescriptor, holder: UseDescriptor): Conflict | undefined {
  if (holder.isWritten === true) return undefined;
  if (holder.kind === "reader" && (holder.revision ?? 0) >= (request.revision ?? 0)) return undefined;
  // A quorum may depend on a peer's copy.
  if (holder.kind === "copy" && request.purpose === "peer" && holder.purpose !== "peer") return undefined;
  return conflicts[request.kind]?.[holder.kind];
}

function requestsAhead<U extends UseDescriptor>(request: U, { holders, queue }: LockState<U>): U[] {
  const isClientCopy = request.purpose === "client" && (request.kind === "copy" || request.kind === "stream");
  const position = queue.findIndex(({ use }) => use === request);
  const ahead = queue.filter(({ use, isBlocked, delay }, at) => {
    if (use.kind === "copy" && request.kind === "copy") {
      return (use.purpose === "peer") === (request.purpose === "peer") ? at < position : use.purpose === "peer";
    }
    // A stream of consecutive or overlapping readers must not starve maintenance.
    const isNext = use.kind === "defragmentation" && isBlocked && !holders.some((one) => conflictOf(use, one));
    const isStarved =
      ["compaction", "defragmentation"].includes(use.kind) && (delay.ms >= starvedMs || delay.growth >= 1);
    return isClientCopy ? isNext || isStarved : isNext && request.kind === "scrub";
  });
  return ahead.map(({ use }) => use);
}

export function hasSpareThread(holders: readonly UseDescriptor[], threadsMax = Infinity): boolean {
  return holders.filter(takesThread).length < threadsMax;
}

function decideThread<U extends UseDescriptor>(request: U, { holders, queue, threadsMax }: LockState<U>): Decision<U> {
  const waitingPeers = queue.flatMap(({ use }) => (use.purpose === "peer" && request.purpose !== "peer" ? [use] : []));
  const users = [...holders, ...waitingPeers].filter(takesThread);
  const others = takesThread(request) && !hasSpareThread(users, threadsMax) ? users : [];
  const preempted = others.findLast(({ purpose }) => request.purpose === "peer" && purpose !== "peer");
  return { action: preempted ? "cancel" : "wait", others: preempted ? [preempted] : others, reason: noThreadReason };
}

/** A rewrite applies `reserveFor` in the store thread instead, before each slice. */
function decideSpace<U extends UseDescriptor>(
  request: U,
  { holders, freeBytes = Infinity }: LockState<U>,
): Decision<U> {
  const { kind, purpose, bytes = 0 } = request;
  const start = { action: "start", others: [], reason: "nothing is in the way" } as const;
  if (kind !== "copy" && kind !== "spill") return start;
  const spills = holders.filter((one) => one.kind === "spill");
  if (kind === "spill" && (spills.length >= spillsMax || bytesOf(spills) >= spilledBytesMax)) {
    return { action: "refuse", others: spills, reason: "there are too many spill files" };
  }
  const reservedBytes = bytesOf(holders.filter((one) => isTemporaryFile(one) && one.isWritten !== true));
  const shortage = findShortage(kind, bytes, freeBytes - reservedBytes);
  if (shortage === undefined) return start;
  const others = holders.filter((one) => purpose === "peer" && one.purpose !== "peer" && takesSpace(one));
  return others.length > 0 && findShortage(kind, bytes, freeBytes + bytesOf(others)) === undefined
    ? { action: "cancel", others, reason: "another member needs a copy of the database" }
    : { action: "refuse", others: [], reason: shortage };
}

/**
 * Selects the holder to cancel when the disk is nearly full, because of low estimates or other writers. A peer's copy
 * goes last.
 */
export function findEvicted<U extends UseDescriptor>(
  holders: readonly U[],
  freeBytes: number,
  fileBytes: number,
): U | undefined {
  // The holders that leave less free space than their kind must.
  const short = holders.filter(({ kind, bytes = 0 }) => {
    if (kind !== "live") return (kind === "copy" || kind === "spill") && freeBytes < freeBytesMin[kind];
    // New pages pile up in SQLite's log, and the next checkpoint needs their space again. As much is left for further writes.
    return fileBytes > bytes && freeBytes < freeBytesMin.copy + 2 * (fileBytes - bytes);
  });
  return (
    short.findLast(({ kind }) => kind !== "copy") ?? short.findLast(({ purpose }) => purpose !== "peer") ?? short.at(-1)
  );
}

/**
 * The demand on a holder whose slow client has caused this delay. "end" takes effect only if the holder cannot spill.
 */
export function pressureOn({ bytes = 0 }: UseDescriptor, { ms, growth }: Delay): "spill" | "end" | undefined {
  if (ms >= heldMsMax(bytes) || growth >= 1) return "end";
  return ms >= spillAfterMs || growth >= 0.5 ? "spill" : undefined;
}

/** A watcher that still reads compacted history. `stalledMs` is for how long its client has read nothing. */
export type Lag = Readonly<{ revisions: number; stalledMs: number }>;

/**
 * The state of an applied compaction whose rows still exist. `isAwaited`: a request or a defragmentation waits for
 * their removal.
 */
export type PendingRemoval = Delay & Readonly<{ isAwaited: boolean; usedQuotaShare: number }>;

/**
 * The default grace period. Its `stalledMs` is below etcdctl's timeout for a physical compaction or a defragmentation.
 */
const shortGrace = { totalMs: 10_000, stalledMs: 3000 };
/** For a watcher whose events would fit into etcd's queue, unless the removal is urgent. */
const longGrace = { totalMs: 60_000, stalledMs: 60_000, revisionsMax: 128 };

/** Whether a watcher may go on delaying the removal of compacted rows. */
export function isWithinGracePeriod({ revisions, stalledMs }: Lag, removal: PendingRemoval): boolean {
  const isUrgent = removal.isAwaited || removal.growth >= 0.5 || removal.usedQuotaShare >= 0.9;
  const grace = isUrgent || revisions > longGrace.revisionsMax ? shortGrace : longGrace;
  return removal.ms < grace.totalMs && stalledMs < grace.stalledMs;
}

/**
 * Whether a watcher that has stalled within a large revision must end now, even if `pressureOn` does not demand it yet.
 */
export const blocksRemoval = (stalledMs: number, isAwaited: boolean): boolean =>
  isAwaited && stalledMs >= shortGrace.stalledMs;

/** How long a transfer of this size may hold the database file while other work waits. */
export const heldMsMax = (bytes: number): number => heldMsMin + bytes / 10_000;

/**
 * How much the database may grow while clients delay a compaction: the larger of 64 MiB and a quarter of its size, but
 * at most half of the remaining quota.
 */
export function growthBytesMax(usedBytes: number, quotaBytes: number): number {
  return Math.max(2 ** 20, Math.min(Math.max(2 ** 26, usedBytes / 4), (quotaBytes - usedBytes) / 2));
}

const takesThread = (use: UseDescriptor): boolean =>
  threadKinds.includes(use.kind) && !use.isWritten && !use.isVerified;
/** Clients may delay such work only within the bounds of `pressureOn`. */
export const isMaintenance = ({ kind, purpose }: UseDescriptor): boolean => purpose === undefined && kind !== "scrub";
export const isTemporaryFile = ({ kind }: UseDescriptor): boolean => kind === "copy" || kind === "spill";
export const takesSpace = ({ kind }: UseDescriptor): boolean => kind in freeBytesMin;
export const bytesOf = (uses: readonly UseDescriptor[]): number => uses.reduce((sum, { bytes = 0 }) => sum + bytes, 0);
