import type { Timer } from "@quorate/common";
import { productVersion } from "@quorate/common/internal";
import { isInconsistent, isProbableBug, MvccError } from "@quorate/mvcc";
import { isCorruptionError, isMountPoint } from "@quorate/mvcc/internal";
import { AlarmType, type IntegrityCondition } from "@quorate/proto";
import { electionTimeoutMs } from "../../core/contract/core-options.js";
import { listedVoters, toleratesFailure } from "../../core/contract/quorum.js";
import type { KernelView } from "../../core/kernel.js";
import { ClientDiversion, type DivertClients } from "./client-diversion.js";
import { readDamageNote, writeDamageNote } from "./damage-note.js";
import type { IntegrityFile } from "./integrity-file.js";
import { outvoted } from "./peer-comparison.js";
import { type Departure, findSources, isNeeded, isSoleVoter } from "./repair-survey.js";
import { checkWal } from "./wal-scrub.js";

type Kernel = KernelView<
  "state" | "witness" | "progress" | "leadership" | "otherMembers" | "walDirectory" | "disk" | "files" | "pacing"
>;

/**
 * Ends a member at once, as a kill would, and starts it again. Clients see their connections drop and move to another
 * member. Unless `isUrgent` is set, pending process signals are handled first.
 */
export type Restart = (cause: Error, options?: Readonly<{ isUrgent: boolean }>) => void;

/** Without `restart` the member is never repaired while it runs. */
export type DamagePorts = Readonly<{ restart: Restart | undefined; divertClients: DivertClients | undefined }>;

export const restoreAdvice =
  'If no other member has intact data, restore a backup with "quorateutl snapshot restore" or "quorateutl backup restore".';

/** Written to the file `forced`: the next start is an automatic restart, and must ignore --force-new-cluster. */
export const restartingMark = "restarting\n";

const bugAdvice =
  "Report it with the member's log. Overwriting or deleting the key and then compacting removes the record. " +
  'If only one member is affected, run "quoratectl member repair" for it.';
const quorumDepends = "the quorum depends on this member";

/** What is wrong with a database, with the affected keys if they are known. */
export function reasonOfDamage(error: Error): string {
  return error instanceof MvccError && "reason" in error.fault ? error.fault.reason : error.message;
}

/**
 * Decides what a running member does about a corrupt database. The member keeps voting until a repair can succeed and
 * the quorum can spare it. Then it writes a marker file, transfers leadership and restarts, and the startup code does
 * the repair. No in-memory state survives, so it does not matter which operation the corruption interrupted.
 */
export class DamageResponse {
  /** The number of times that corruption has been detected. */
  findings = 0;
  readonly #kernel: Kernel;
  readonly #file: IntegrityFile;
  readonly #restart: Restart | undefined;
  readonly #diversion: ClientDiversion;
  readonly #isFileMounted: boolean;
  readonly #stopping = new AbortController();
  /** The first corruption and the first probable bug since the last successful scrub. */
  #corruption: Error | undefined;
  #bug: string | undefined;
  #restartCause: Error | undefined;
  #failure: Error | undefined;
  /** While this is positive, the member reports to its peers that it is restarting, and checks that they are not. */
  #announcements = 0;
  #isConsidering = false;
  #retry: Timer | undefined;
  #loggedObstacle: string | undefined;
  #lacksEntries = false;

  constructor(kernel: Kernel, file: IntegrityFile, { restart, divertClients }: DamagePorts) {
    this.#kernel = kernel;
    this.#file = file;
    this.#restart = restart;
    this.#diversion = new ClientDiversion(kernel, divertClients);
    const path = kernel.options.databasePath;
    this.#isFileMounted = isMountPoint(path);
    if (this.#isFileMounted) {
      const advice = "Mount the data directory instead.";
      kernel.ports.logger.warn("the database file is a mount point, so no repair or snapshot can replace it", {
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
    const { files, options } = this.#kernel;
    const reason = readDamageNote(files)?.reason;
    if (reason === undefined) return;
    this.#distrust(new MvccError({ code: "mvcc/corrupt", kind: "inconsistent", path: options.databasePath, reason }));
  }

  /** True also after a restart that has not brought a repair, until a scrub passes. */
  get isCorrupt(): boolean {
    return this.#corruption !== undefined || this.#file.contents.isUnrepaired === true;
  }

  condition(): Partial<IntegrityCondition> {
    return {
      corruption: this.#corruption === undefined ? "" : reasonOfDamage(this.#corruption),
      probableBug: this.#bug ?? "",
      halted: this.#kernel.progress.halt !== undefined,
      repairState: this.#restartCause !== undefined || this.#announcements > 0 ? "restarting" : "",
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
  found(error: Error, { halts } = { halts: false }): void {
    // A halted member rejects requests with the error that halted it, which is not a new detection.
    if (error instanceof MvccError && error.fault === this.#kernel.progress.halt?.errorDetail) return;
    this.findings++;
    const isBug = isProbableBug(error) || this.#hasSurvivedRepair(error);
    if (isBug) this.#reportBug(error);
    else if (this.#corruption === undefined) this.#report(error);
    const refusesReads = !isBug && isInconsistent(error);
    if (halts || refusesReads) this.#halt(error, { refusesReads });
    if (!isBug) this.#considerRepair();
  }

  /**
   * Clears the corruption after a complete scrub has found none: a compaction or a snapshot has removed the cause.
   * @param findings the number of detections when the scrub began.
   */
  scrubPassed(findings: number): void {
    if (findings !== this.findings || this.#kernel.progress.halt !== undefined || this.#restartCause !== undefined)
      return;
    this.#corruption = this.#bug = this.#loggedObstacle = undefined;
    if (this.#file.contents.isUnrepaired === true) void this.#file.update({ isUnrepaired: undefined });
  }

  /**
   * Handles a store that can no longer write. The member can still vote, which needs only the WAL.
   * @returns false if the member cannot continue, and the caller must call `failed`.
   */
  storeFailed(error: Error): boolean {
    const isLeaving = this.#restartCause !== undefined || this.#stopping.signal.aborted;
    if (!isCorruptionError(error) || isProbableBug(error) || isLeaving) return false;
    if (this.#obstacle() !== undefined || isSoleVoter(this.#kernel)) return false;
    this.#distrust(error);
    return true;
  }

  /** Handles an error after which the member cannot even vote. @returns false if its process has to exit. */
  failed(error: Error): boolean {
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
    if (this.#automaticObstacle() !== undefined) return false;
    void this.#leave(error);
    return true;
  }

  /** Starts a repair that an operator has requested. @throws Error with the reason for rejecting it. */
  async request(): Promise<void> {
    const obstacle = this.#obstacle();
    if (obstacle !== undefined) throw new Error(obstacle);
    const { sources, refusals } = await findSources(this.#kernel);
    if (sources.length === 0) throw new Error(`no other member can provide a copy (${refusals})`);
    const mayLeave = await this.#mayLeave(this.#acceptsOutage() ? "outage-accepted" : "keeps-quorum");
    if (this.#restartCause !== undefined) return;
    if (!mayLeave) {
      const state = this.isCorrupt ? "" : "its data is not known to be corrupt, and ";
      const why =
        sources.length < this.#kernel.otherMembers.ids.length
          ? refusals
          : "another member is leaving; repair one at a time";
      throw new Error(`${state}the quorum depends on it (${why})`);
    }
    const cause = new Error("an operator has requested the repair");
    if (!(await this.#leaveNote(cause, { isRequested: true }))) throw new Error("its data directory cannot be written");
    // Delay the restart, so that the response is sent first.
    this.#kernel.ports.clock.after(this.#kernel.options.raft.heartbeatMs, () => this.#handOverAndRestart(cause));
  }

  /**
   * Checks that the cluster can spare this member, before every voluntary restart. The caller must call `#leaveNote`
   * before it awaits anything else, so that peers see this member as restarting without a gap.
   */
  async #mayLeave(departure: Departure): Promise<boolean> {
    this.#announcements++;
    const isKept = await isNeeded(this.#kernel, departure);
    this.#announcements--;
    return !isKept;
  }

  /**
   * Whether a requested repair may cost the quorum: if the member is corrupt, if the strict reconfiguration check is
   * off, or if the cluster is too small to tolerate any failure.
   */
  #acceptsOutage(): boolean {
    const { state, options } = this.#kernel;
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
    const [last, reason] = [repairs.at(-1), reasonOfDamage(error)];
    const isSpecific = (error instanceof MvccError && "keys" in error.fault) || reason.startsWith(outvoted);
    // An index that contradicts the history would mislead reads, whatever the cause is.
    if (!isSpecific || (isInconsistent(error) && !reason.startsWith(outvoted))) return false;
    return last?.reason === reason && last.version === productVersion && last.atMs >= scrubbedAtMs;
  }

  #distrust(error: Error): void {
    this.findings++;
    this.#report(error);
    this.#halt(error, { refusesReads: true });
    this.#considerRepair();
  }

  #report(error: Error): void {
    const { options, ports } = this.#kernel;
    this.#corruption ??= error;
    ports.logger.error("the database is corrupt", { path: options.databasePath, error: reasonOfDamage(error) });
  }

  #reportBug(error: Error): void {
    if (this.#bug !== undefined) return;
    const { options, ports } = this.#kernel;
    this.#bug = isProbableBug(error) ? reasonOfDamage(error) : `${reasonOfDamage(error)}, again right after a repair`;
    const fields = { path: options.databasePath, error: this.#bug, advice: bugAdvice };
    ports.logger.error("found a probable bug; a repair would not help, so only the affected requests fail", fields);
  }

  #halt(error: Error, { refusesReads }: { refusesReads: boolean }): void {
    const { progress, files, options, ports } = this.#kernel;
    if (progress.halt?.rejectsReads === true || (progress.halt !== undefined && !refusesReads)) return;
    const reason = reasonOfDamage(error);
    progress.halt = {
      errorDetail: { code: "mvcc/corrupt", path: options.databasePath, reason },
      rejectsReads: refusesReads,
    };
    const fields = { error: reason, "applied-index": progress.applied.index, "serves-reads": !refusesReads };
    ports.logger.error("stopped applying entries, which could depend on corrupt data; this member still votes", fields);
    this.#diversion.halted();
    // Persist the finding: reads do not detect this kind of corruption, so a restarted member would serve them.
    if (refusesReads && this.#restartCause === undefined) void writeDamageNote(files, { reason });
  }

  /** Restarts for a repair if that is possible now, and otherwise tries again later. */
  #considerRepair(): void {
    if (this.#isConsidering || this.#stopping.signal.aborted) return;
    this.#isConsidering = true;
    const { options, ports } = this.#kernel;
    void this.#tryRepair().then((obstacle) => {
      if (this.#stopping.signal.aborted) return;
      if (obstacle !== undefined) this.#logObstacle(obstacle);
      const pauseMs = electionTimeoutMs(options.raft);
      // The delay is random, so that members that found corruption at the same time do not block each other again.
      this.#retry = ports.clock.after(ports.random.integer(pauseMs, 3 * pauseMs), () => {
        this.#isConsidering = false;
        if (this.#corruption !== undefined) this.#considerRepair();
      });
    });
  }

  /** @returns the reason why the member does not restart for a repair, if it is worth logging. */
  async #tryRepair(): Promise<string | undefined> {
    if (this.#restartCause !== undefined) return undefined;
    const obstacle = this.#automaticObstacle();
    if (obstacle !== undefined) return obstacle;
    // A restart of the only voter stops the cluster. That is acceptable only if its own WAL suffices for the repair.
    const isAlone = isSoleVoter(this.#kernel);
    if (isAlone && this.#file.isAtRepairLimit(this.#kernel.options)) return "it has been repaired too often";
    const needsNobody = isAlone && (await this.#hasWholeLog());
    if (!needsNobody) {
      if (await isNeeded(this.#kernel, "keeps-quorum"))
        return isAlone ? "it is the only voter, and its WAL is too short" : quorumDepends;
      const { sources, refusals } = await findSources(this.#kernel);
      const hasSource = sources.length > 0 || (await this.#hasWholeLog());
      if (!hasSource) return `no other member can provide a copy (${refusals})`;
    }
    if (!(await this.#mayLeave(needsNobody ? "outage-accepted" : "keeps-quorum"))) return undefined;
    const cause = this.#corruption;
    if (cause === undefined || this.#restartCause !== undefined || this.#stopping.signal.aborted) return undefined;
    return (await this.#leave(cause)) ? undefined : "a file in its data directory cannot be written";
  }

  #logObstacle(obstacle: string): void {
    if (this.#corruption === undefined || obstacle === this.#loggedObstacle) return;
    this.#loggedObstacle = obstacle;
    const { options, state, otherMembers: others, ports } = this.#kernel;
    const repair = others.ids.length > 0 ? `Run "quoratectl member repair ${state.member.toString(16)}". ` : "";
    ports.logger.error("the database is not repaired automatically; requests for corrupt records fail", {
      path: options.databasePath,
      error: reasonOfDamage(this.#corruption),
      reason: obstacle,
      advice: `${obstacle === quorumDepends ? "Start the members that are down, or accept an outage. " : ""}${repair}${restoreAdvice}`,
    });
  }

  #obstacle(): string | undefined {
    const { state } = this.#kernel;
    if (this.#restart === undefined) return "it cannot restart itself on this system";
    if (state.compatibility.isMigrating) return "its migration from etcd is not finished";
    if (this.#isFileMounted) return "its database file is a mount point, which a copy cannot replace";
    return undefined;
  }

  #automaticObstacle(): string | undefined {
    return this.#kernel.options.integrity?.isAutoRepairOn === true ? this.#obstacle() : "--auto-repair is off";
  }

  /** @returns false if the marker file could not be written. */
  async #leave(cause: Error): Promise<boolean> {
    if (!(await this.#leaveNote(cause, { isRequested: false }))) return false;
    await this.#file.update({ isUnrepaired: true });
    // Restart in a later event loop iteration: the call that hit the corruption may still have to send its error.
    this.#kernel.ports.turn(() => this.#handOverAndRestart(cause));
    return true;
  }

  async #leaveNote(cause: Error, { isRequested }: { isRequested: boolean }): Promise<boolean> {
    const { state, files, options } = this.#kernel;
    const others = state.membership.known().filter(({ id }) => id !== state.member);
    const peers = others.map(({ id, peerURLs }) => ({ member: id, urls: peerURLs }));
    this.#restartCause = cause;
    const isForced = options.bootstrap.forcesNewCluster === true || files.has("forced");
    const isSafe =
      !isForced ||
      (await files.write("forced", restartingMark).then(
        () => true,
        () => false,
      ));
    const isWritten =
      isSafe &&
      (await writeDamageNote(files, {
        reason: reasonOfDamage(cause),
        peers,
        isRequested,
      }));
    if (isWritten) return true;
    this.#restartCause = undefined;
    if (this.#failure !== undefined) this.#kernel.ports.fatal(this.#failure);
    return false;
  }

  #handOverAndRestart(cause: Error): void {
    const { leadership, ports } = this.#kernel;
    ports.logger.warn("restarting to repair the database", { reason: reasonOfDamage(cause) });
    void leadership.transferBeforeStop().then(() => this.#restart?.(cause));
  }

  /** True if the WAL is intact from its first entry. A negative result is permanent, so it is cached. */
  async #hasWholeLog(): Promise<boolean> {
    this.#lacksEntries ||= !(await checkWal(this.#kernel, this.#stopping.signal).catch(() => false));
    return !this.#lacksEntries;
  }
}
