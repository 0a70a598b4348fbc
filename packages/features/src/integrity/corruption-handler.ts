import type { Timer } from "@quorate/common";
import { productVersion } from "@quorate/common/internal";
import type { CoreView } from "@quorate/core";
import { electionTimeoutMs, listedVoters, toleratesFailure } from "@quorate/core/contract";
import { isInconsistent, isProbableBug, MvccError } from "@quorate/mvcc";
import { isCorruptionError, isMountPoint } from "@quorate/mvcc/internal";
import { AlarmType } from "@quorate/proto";
import type { IntegrityCondition } from "@quorate/proto/internal";
import { ClientDiversion, type DivertClients } from "./client-diversion.js";
import { readCorruptionMarker, writeCorruptionMarker } from "./corruption-marker.js";
import type { IntegrityFile } from "./integrity-file.js";
import { outvotedReasonPrefix } from "./peer-comparison.js";
import { type OutagePolicy, findSources, isNeededByCluster, isSoleVoter } from "./repair-preconditions.js";
import { checkWal } from "./wal-scrub.js";

type Core = CoreView<
  "state" | "witness" | "progress" | "leadership" | "otherMembers" | "walDirectory" | "disk" | "files" | "pacing"
>;

/**
 * Ends a member at once, as a kill would, and starts it again. Clients see their connections drop and move to another
 * member. Unless `isUrgent` is set, pending process signals are handled first.
 */
export type Restart = (cause: Error, options?: Readonly<{ isUrgent: boolean }>) => void;

/** Without `restart` the member is never repaired while it runs. */
export type CorruptionHandlerPorts = Readonly<{
  restart: Restart | undefined;
  divertClients: DivertClients | undefined;
}>;

export const restoreAdvice =
  'If no other member has intact data, restore a backup with "quorateutl snapshot restore" or "quorateutl backup restore".';

/** Written to the file `forced`: the next start is an automatic restart, and must ignore --force-new-cluster. */
export const restartingMark = "restarting\n";

const bugAdvice =
  "Report it with the member's log. Overwriting or deleting the key and then compacting removes the record. " +
  'If only one member is affected, run "quoratectl member repair" for it.';
const quorumObstacle = "the quorum depends on this member";

/** What is wrong with a database, with the affected keys if they are known. */
export function describeCorruption(error: Error): string {
  return error instanceof MvccError && "reason" in error.fault ? error.fault.reason : error.message;
}

/**
 * Decides what a running member does about a corrupt database. The member keeps voting until a repair can succeed and
 * the quorum can spare it. Then it writes a marker file, transfers leadership and restarts, and the startup code does
 * the repair. No in-memory state survives, so it does not matter which operation the corruption interrupted.
 *
 * A repair replaces the database with a peer's copy or rebuilds it from the WAL. A halted member still votes, but
 * applies no entries. A scrub is a full verification of the WAL and the database.
 */
export class CorruptionHandler {
  /** The number of times that corruption has been detected. */
  detectionCount = 0;
  readonly #core: Core;
  readonly #file: IntegrityFile;
  readonly #restart: Restart | undefined;
  readonly #diversion: ClientDiversion;
  readonly #isFileMounted: boolean;
  readonly #stopping = new AbortController();
  /** The first corruption, and the first error that a repair would not cure, since the last successful scrub. */
  #corruption: Error | undefined;
  #probableBug: string | undefined;
  /** Set once the member has decided to restart for a repair. */
  #restartCause: Error | undefined;
  /** The last error that was passed to `onFatalError`. */
  #failure: Error | undefined;
  /** While this is positive, the member reports to its peers that it is restarting, and checks that they are not. */
  #pendingLeaveChecks = 0;
  #isRepairAttemptPending = false;
  #retry: Timer | undefined;
  #loggedObstacle: string | undefined;
  #isWalIncomplete = false;

  constructor(core: Core, file: IntegrityFile, { restart, divertClients }: CorruptionHandlerPorts) {
    this.#core = core;
    this.#file = file;
    this.#restart = restart;
    this.#diversion = new ClientDiversion(core, divertClients);
    const path = core.options.databasePath;
    this.#isFileMounted = isMountPoint(path);
    if (this.#isFileMounted) {
      const advice = "Mount the data directory instead.";
      core.ports.logger.warn("the database file is a mount point, so no repair or snapshot can replace it", {
        path,
        advice,
      });
    }
  }

  /**
   * Halts the member if the marker file still exists, which means that startup kept a database that differs from the
   * other members'.
   */
  start(): void {
    const { files, options } = this.#core;
    const reason = readCorruptionMarker(files)?.reason;
    if (reason === undefined) return;
    this.#haltAndRepair(
      new MvccError({ code: "mvcc/corrupt", kind: "inconsistent", path: options.databasePath, reason }),
    );
  }

  /** True also after a restart that has not brought a repair, until a scrub passes. */
  get isCorrupt(): boolean {
    return this.#corruption !== undefined || this.#file.contents.isUnrepaired === true;
  }

  /** The corruption's part of this member's status report. */
  condition(): Partial<IntegrityCondition> {
    return {
      corruption: this.#corruption === undefined ? "" : describeCorruption(this.#corruption),
      probableBug: this.#probableBug ?? "",
      halted: this.#core.progress.halt !== undefined,
      repairState: this.#restartCause !== undefined || this.#pendingLeaveChecks > 0 ? "restarting" : "",
    };
  }

  stop(): void {
    this.#stopping.abort();
    this.#retry?.cancel();
    this.#diversion.stop();
  }

  /**
   * Handles corruption that made an operation fail without side effects. `halts` is set if the operation was applying
   * an entry.
   */
  onCorruption(error: Error, { halts: haltsApply } = { halts: false }): void {
    // A halted member rejects requests with the error that halted it, which is not a new detection.
    if (error instanceof MvccError && error.fault === this.#core.progress.halt?.fault) return;
    this.detectionCount++;
    const isBug = isProbableBug(error) || this.#hasSurvivedRepair(error);
    if (isBug) this.#reportBug(error);
    else if (this.#corruption === undefined) this.#report(error);
    const refusesReads = !isBug && isInconsistent(error);
    if (haltsApply || refusesReads) this.#halt(error, { refusesReads });
    if (!isBug) this.#considerRepair();
  }

  /**
   * Clears the corruption after a complete scrub has found none: a compaction or a snapshot has removed the cause.
   * @param detectionCount the number of detections when the scrub began.
   */
  onScrubPassed(detectionCount: number): void {
    if (
      detectionCount !== this.detectionCount ||
      this.#core.progress.halt !== undefined ||
      this.#restartCause !== undefined
    )
      return;
    this.#corruption = this.#probableBug = this.#loggedObstacle = undefined;
    if (this.#file.contents.isUnrepaired === true) void this.#file.update({ isUnrepaired: undefined });
  }

  /**
   * Handles a store that can no longer write. The member can still vote, which needs only the WAL.
   * @returns false if the member cannot continue, and the caller must call `onFatalError`.
   */
  onStoreFailure(error: Error): boolean {
    const isLeaving = this.#restartCause !== undefined || this.#stopping.signal.aborted;
    if (!isCorruptionError(error) || isProbableBug(error) || isLeaving) return false;
    if (this.#repairObstacle() !== undefined || isSoleVoter(this.#core)) return false;
    this.#haltAndRepair(error);
    return true;
  }

  /** Handles an error after which the member cannot even vote. @returns false if its process has to exit. */
  onFatalError(error: Error): boolean {
    // The marker file could not be written.
    if (this.#failure === error && this.#restartCause === undefined) return false;
    this.#failure = error;
    if (this.#restartCause !== undefined) {
      // Further corruption errors are expected from the failed store's other users. Any other error leaves no time for
      // the leadership transfer.
      if (!isCorruptionError(error)) this.#restart?.(this.#restartCause, { isUrgent: true });
      return true;
    }
    if (!isCorruptionError(error)) return false;
    if (isProbableBug(error)) {
      this.#reportBug(error);
      return false;
    }
    this.#report(error);
    if (this.#autoRepairObstacle() !== undefined) return false;
    void this.#leaveForRepair(error);
    return true;
  }

  /** Starts a repair that an operator has requested. @throws Error with the reason for rejecting it. */
  async requestRepair(): Promise<void> {
    const obstacle = this.#repairObstacle();
    if (obstacle !== undefined) throw new Error(obstacle);
    const { sources, rejectionReasons } = await findSources(this.#core);
    if (sources.length === 0) throw new Error(`no other member can provide a copy (${rejectionReasons})`);
    const mayLeave = await this.#mayLeave(this.#acceptsOutage() ? "outage-accepted" : "keeps-quorum");
    if (this.#restartCause !== undefined) return;
    if (!mayLeave) {
      const state = this.isCorrupt ? "" : "its data is not known to be corrupt, and ";
      const why =
        sources.length < this.#core.otherMembers.ids.length
          ? rejectionReasons
          : "another member is stopping or repairing; repair one at a time";
      throw new Error(`${state}the quorum depends on it (${why})`);
    }
    const cause = new Error("an operator has requested the repair");
    if (!(await this.#writeMarker(cause, { isRequested: true })))
      throw new Error("its data directory cannot be written");
    // Delay the restart, so that the response is sent first.
    this.#core.ports.clock.after(this.#core.options.raft.heartbeatMs, () => this.#handOverAndRestart(cause));
  }

  /**
   * Checks that the cluster can spare this member, before every voluntary restart. The caller must call `#writeMarker`
   * before it awaits anything else, so that peers see this member as restarting without a gap.
   * @param departure whether the restart may cost the cluster its quorum.
   */
  async #mayLeave(departure: OutagePolicy): Promise<boolean> {
    this.#pendingLeaveChecks++;
    const isKept = await isNeededByCluster(this.#core, departure);
    this.#pendingLeaveChecks--;
    return !isKept;
  }

  /**
   * Whether a requested repair may cost the quorum: if the member is corrupt, if the strict reconfiguration check is
   * off, or if the cluster is too small to tolerate any failure.
   */
  #acceptsOutage(): boolean {
    const { state, options } = this.#core;
    const isCorrupt =
      this.isCorrupt ||
      state.alarms.list(AlarmType.CORRUPT).some(({ memberID }) => memberID === state.member || memberID === 0n);
    return (
      isCorrupt || !options.bootstrap.strictReconfigCheck || !toleratesFailure(listedVoters(state.membership.list()))
    );
  }

  /** True when the database is fresh from a repair, and fails at the same record or differs in the same way. */
  #hasSurvivedRepair(error: Error): boolean {
    const { repairs, scrubbedAtMs = 0 } = this.#file.contents;
    const [last, reason] = [repairs.at(-1), describeCorruption(error)];
    // The reason is specific if it names keys, or the data in which a majority of the members differs from this one.
    const isSpecific = (error instanceof MvccError && "keys" in error.fault) || reason.startsWith(outvotedReasonPrefix);
    // An index that contradicts the history would mislead reads, whatever the cause is.
    if (!isSpecific || (isInconsistent(error) && !reason.startsWith(outvotedReasonPrefix))) return false;
    return last?.reason === reason && last.version === productVersion && last.atMs >= scrubbedAtMs;
  }

  #haltAndRepair(error: Error): void {
    this.detectionCount++;
    this.#report(error);
    this.#halt(error, { refusesReads: true });
    this.#considerRepair();
  }

  #report(error: Error): void {
    const { options, ports } = this.#core;
    this.#corruption ??= error;
    ports.logger.error("the database is corrupt", { path: options.databasePath, error: describeCorruption(error) });
  }

  #reportBug(error: Error): void {
    if (this.#probableBug !== undefined) return;
    const { options, ports } = this.#core;
    this.#probableBug = isProbableBug(error)
      ? describeCorruption(error)
      : `${describeCorruption(error)}, again right after a repair`;
    const fields = { path: options.databasePath, error: this.#probableBug, advice: bugAdvice };
    ports.logger.error("found a probable bug; a repair would not help, so only the affected requests fail", fields);
  }

  #halt(error: Error, { refusesReads: rejectsReads }: { refusesReads: boolean }): void {
    const { progress, files, options, ports } = this.#core;
    if (progress.halt?.rejectsReads === true || (progress.halt !== undefined && !rejectsReads)) return;
    const reason = describeCorruption(error);
    progress.halt = { fault: { code: "mvcc/corrupt", path: options.databasePath, reason }, rejectsReads };
    const fields = { error: reason, "applied-index": progress.applied.index, "serves-reads": !rejectsReads };
    ports.logger.error("stopped applying entries, which could depend on corrupt data; this member still votes", fields);
    this.#diversion.onApplyHalted();
    // Persist the finding: reads do not detect this kind of corruption, so a restarted member would serve them.
    if (rejectsReads && this.#restartCause === undefined) void writeCorruptionMarker(files, { reason });
  }

  /** Restarts for a repair if that is possible now, and otherwise tries again later. */
  #considerRepair(): void {
    if (this.#isRepairAttemptPending || this.#stopping.signal.aborted) return;
    this.#isRepairAttemptPending = true;
    const { options, ports } = this.#core;
    void this.#tryRepair().then((obstacle) => {
      if (this.#stopping.signal.aborted) return;
      if (obstacle !== undefined) this.#logObstacle(obstacle);
      const pauseMs = electionTimeoutMs(options.raft);
      // The delay is random, so that members that found corruption at the same time do not block each other again.
      this.#retry = ports.clock.after(ports.random.integer(pauseMs, 3 * pauseMs), () => {
        this.#isRepairAttemptPending = false;
        if (this.#corruption !== undefined) this.#considerRepair();
      });
    });
  }

  /** @returns the reason why the member does not restart for a repair, if it is worth logging. */
  async #tryRepair(): Promise<string | undefined> {
    if (this.#restartCause !== undefined) return undefined;
    const obstacle = this.#autoRepairObstacle();
    if (obstacle !== undefined) return obstacle;
    // A restart of the only voter stops the cluster. That is acceptable only if its own WAL suffices for the repair.
    const isAlone = isSoleVoter(this.#core);
    if (isAlone && this.#file.isAtRepairLimit(this.#core.options)) return "it has been repaired too often";
    const canRepairFromWal = isAlone && (await this.#hasCompleteWal());
    if (!canRepairFromWal) {
      if (await isNeededByCluster(this.#core, "keeps-quorum"))
        return isAlone ? "it is the only voter, and its WAL is too short" : quorumObstacle;
      const { sources, rejectionReasons } = await findSources(this.#core);
      const hasSource = sources.length > 0 || (await this.#hasCompleteWal());
      if (!hasSource) return `no other member can provide a copy (${rejectionReasons})`;
    }
    if (!(await this.#mayLeave(canRepairFromWal ? "outage-accepted" : "keeps-quorum"))) return undefined;
    const cause = this.#corruption;
    if (cause === undefined || this.#restartCause !== undefined || this.#stopping.signal.aborted) return undefined;
    return (await this.#leaveForRepair(cause)) ? undefined : "a file in its data directory cannot be written";
  }

  #logObstacle(obstacle: string): void {
    if (this.#corruption === undefined || obstacle === this.#loggedObstacle) return;
    this.#loggedObstacle = obstacle;
    const { options, state, otherMembers, ports } = this.#core;
    const repair = otherMembers.ids.length > 0 ? `Run "quoratectl member repair ${state.member.toString(16)}". ` : "";
    ports.logger.error("the database is not repaired automatically; requests for corrupt records fail", {
      path: options.databasePath,
      error: describeCorruption(this.#corruption),
      reason: obstacle,
      advice: `${obstacle === quorumObstacle ? "Start the members that are down, or accept an outage. " : ""}${repair}${restoreAdvice}`,
    });
  }

  /** Why this member cannot be repaired at all, or undefined if it can. */
  #repairObstacle(): string | undefined {
    const { state } = this.#core;
    if (this.#restart === undefined) return "it cannot restart itself on this system";
    if (state.compatibility.isMigrating) return "its migration from etcd is not finished";
    if (this.#isFileMounted) return "its database file is a mount point, which a copy cannot replace";
    return undefined;
  }

  #autoRepairObstacle(): string | undefined {
    return this.#core.options.integrity?.isAutoRepairOn === true ? this.#repairObstacle() : "--auto-repair is off";
  }

  /** @returns false if the marker file could not be written. */
  async #leaveForRepair(cause: Error): Promise<boolean> {
    if (!(await this.#writeMarker(cause, { isRequested: false }))) return false;
    await this.#file.update({ isUnrepaired: true });
    // Restart in a later event loop iteration: the call that hit the corruption may still have to send its error.
    this.#core.ports.turn(() => this.#handOverAndRestart(cause));
    return true;
  }

  async #writeMarker(cause: Error, { isRequested }: { isRequested: boolean }): Promise<boolean> {
    const { state, files, options } = this.#core;
    const otherMembers = state.membership.known().filter(({ id }) => id !== state.member);
    const peers = otherMembers.map(({ id, peerURLs }) => ({ member: id, urls: peerURLs }));
    this.#restartCause = cause;
    // The restart keeps the flags, and must not force a new cluster a second time.
    const isForced = options.bootstrap.forcesNewCluster === true || files.has("forced");
    const isSafe =
      !isForced ||
      (await files.write("forced", restartingMark).then(
        () => true,
        () => false,
      ));
    const isWritten =
      isSafe &&
      (await writeCorruptionMarker(files, {
        reason: describeCorruption(cause),
        peers,
        isRequested,
      }));
    if (isWritten) return true;
    this.#restartCause = undefined;
    if (this.#failure !== undefined) this.#core.ports.fatal(this.#failure);
    return false;
  }

  #handOverAndRestart(cause: Error): void {
    const { leadership, ports } = this.#core;
    ports.logger.warn("restarting to repair the database", { reason: describeCorruption(cause) });
    void leadership.transferBeforeStop().then(() => this.#restart?.(cause));
  }

  /** True if the WAL is intact from its first entry. A negative result is permanent, so it is cached. */
  async #hasCompleteWal(): Promise<boolean> {
    this.#isWalIncomplete ||= !(await checkWal(this.#core, this.#stopping.signal).catch(() => false));
    return !this.#isWalIncomplete;
  }
}
