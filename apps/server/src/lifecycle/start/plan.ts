// Decides how a member starts, for every state that a crash, a lost volume or an operator can leave its directory in.
//
// The invariant is Raft's: a member may keep its ID only if its WAL still has every vote and entry that it has
// acknowledged. The database can always be rebuilt from the WAL or copied from a peer, but a lost WAL needs a new ID.
//
// `nextStep` is a pure function of the settings, the directory and the steps taken so far, so tests can enumerate all
// cases. `run.ts` carries out one step, inspects the directory again, and asks for the next.

/** The settings that decide a start. */
export type StartSettings = Readonly<{
  migratesFromEtcd: boolean;
  /** "itself": --join lists only this member's own URL. */
  join: "unset" | "itself" | "others";
  /** --initial-cluster-state. */
  clusterState: "new" | "existing";
  forcesNewCluster: boolean;
  repairsAutomatically: boolean;
  /** False for a member without a peer network. */
  canReachPeers: boolean;
}>;

/**
 * The state of the data directory, as far as file names, headers and markers (small files from earlier runs) show it.
 */
export type DirectoryState = Readonly<{
  /** Files of etcd: a whole member, an interrupted conversion, or a database without a log. */
  etcd: "none" | "member" | "converting" | "database";
  /** The state of a migration from etcd. "stopped": the member has stopped itself to protect an etcd cluster. */
  migration: "none" | "running" | "stopped";
  /** "outdated": an earlier run found that the WAL lacks entries. "half-moved": a "replace" step was interrupted. */
  log: "none" | "present" | "outdated" | "half-moved";
  /** "unused": there is no WAL, and the database has applied nothing. "corrupt": its header is corrupt. */
  database: "none" | "unused" | "present" | "corrupt";
  /**
   * The database is unchanged since a restore. A restore derives the same member ID each time, so the ID may have run.
   */
  isRestored: boolean;
  /** A complete snapshot or repair copy lies beside the database. */
  hasReceivedCopy: boolean;
  /**
   * The marker `db.suspect` of the last run. "restart": this version restarted itself for a repair, and had peers;
   * "restart-alone": it had none. "request": an operator asked for a repair. "suspect": corruption ended the member, or
   * another version reported it, possibly through a bug of its own.
   */
  corruptionMarker: "none" | "suspect" | "restart-alone" | "restart" | "request";
  /** The member has recently repaired itself as often as it may without an operator. */
  isAtRepairLimit: boolean;
}>;

/** Facts that need a read of the whole WAL. With "all" entries, it can rebuild the database. */
export type LogContents = Readonly<{ entries: "none" | "all" | "recent"; hasPeers: boolean }>;

/**
 * The peers' verdict on whether an ID is in use: "yes" if any of them says so, "no" if all deny it, and "unknown" if
 * some are silent.
 */
export type PeerVerdict = "yes" | "no" | "unknown";

export type RefusalReason =
  | "etcd-member"
  | "etcd-converting"
  | "etcd-database"
  | "migrating"
  | "migration-stopped"
  | "half-moved"
  | "log-outdated"
  | "already-bootstrapped"
  | "restored-again"
  | "database-without-log"
  | "force-without-log"
  | "join-without-others"
  | "database-missing"
  | "database-corrupt"
  | "repeated-repairs"
  /** The error of the last step that failed says why. */
  | "failure";

export type Step = Readonly<
  { reason: string } & (
    | { kind: "convert" | "lock" } // "convert" turns etcd's files into Quorate's. "lock" binds the listeners and locks the directory.
    /**
     * Asks the peers whether this ID has voted or acknowledged anything that its WAL lacks. With `waits`, silent peers
     * get time to start.
     */
    | { kind: "ask"; waits: boolean }
    /**
     * Creates a WAL under an ID that may have been used: "bootstrap" derives it from the settings, "enter" has it from
     * "member add".
     */
    | { kind: "bootstrap" | "enter" }
    /** Creates a WAL under a new ID from the cluster, which needs a quorum. "replace" also sets old files aside. */
    | { kind: "join" | "replace" }
    /** Continues under the ID in the WAL. */
    | { kind: "resume" }
    /**
     * "install" puts a received copy in the database's place. "check" verifies the whole database. "read-log" finds the
     * `LogContents`. "rebuild" sets the database aside, so that the WAL is applied from its first entry.
     */
    | { kind: "install" | "check" | "read-log" | "rebuild" }
    /**
     * Copies the database from a peer. With `givesUp` it ends when no peer provides a copy. Otherwise it waits for one.
     */
    | { kind: "repair"; givesUp: boolean }
    /**
     * Both open the member and remove `db.suspect`. `countsAsRepair` limits restarts over corruption that no check
     * finds.
     */
    | { kind: "open" | "force"; readsWholeLog: boolean; countsAsRepair: boolean }
    | { kind: "refuse"; rejection: RefusalReason }
  )
>;

/**
 * The result of a step. Any other error, such as an I/O error, does not show which file is at fault, and ends the
 * start.
 */
export type Outcome =
  | "done"
  /** The log has lost entries or votes that it once held. */
  | "log-lost"
  | "database-behind"
  | "database-corrupt"
  /** Some records fail their checksums. The indexes are intact, so every other read is right. */
  | "records-corrupt"
  /** No peer has provided a copy for a repair. */
  | "no-source";

/** A step that this start has taken. A successful "open" or "force" ends the start. */
export type CompletedStep = Readonly<{
  step: Step;
  outcome: Outcome;
  log?: LogContents | undefined;
  verdict?: PeerVerdict | undefined;
}>;

type PlanInput = Readonly<{ settings: StartSettings; directory: DirectoryState; attempts: readonly CompletedStep[] }>;

/** The steps that give the member an empty log. */
const logCreatingSteps: readonly Step["kind"][] = ["bootstrap", "enter", "join", "replace"];

/** Decides the next step of a start. */
export function nextStep(settings: StartSettings, directory: DirectoryState, attempts: readonly CompletedStep[]): Step {
  const input = { settings, directory, attempts };
  return planDirectory(input) ?? planIdentity(input) ?? planDatabase(input);
}

/**
 * The reaction of a member that learns at its start that it was removed. Only "retire" ends it with exit code 0.
 * @param hasSuccessor whether the cluster lists this host under another ID.
 */
export function afterRemoval(hasSuccessor: PeerVerdict): "replace" | "retire" | "fail" {
  return hasSuccessor === "yes" ? "replace" : hasSuccessor === "no" ? "retire" : "fail";
}

/** A conversion comes before the ports open, so that clients go to other members meanwhile. */
function planDirectory({ settings, directory, attempts }: PlanInput): Step | undefined {
  const { etcd, migration } = directory;
  if (etcd !== "none") {
    const mayConvert =
      settings.migratesFromEtcd && etcd !== "database" && lastOfKind(attempts, "convert") === undefined;
    const reason = "the directory holds files of etcd";
    return mayConvert ? { kind: "convert", reason } : refuse(`etcd-${etcd}`, reason);
  }
  if (migration !== "none" && !settings.migratesFromEtcd) return refuse("migrating", "a migration is not finished");
  if (lastOfKind(attempts, "lock") === undefined)
    return { kind: "lock", reason: "only one process may use the directory" };
  return undefined;
}

/**
 * Decides whether the member keeps its ID, gets a new one, or must not start.
 *
 * A first start cannot wait for all peers, since any quorum must be able to bootstrap. So after "unknown" the check
 * continues in each peer's handshake, before any vote. A "yes" there brings the member back here with an outdated log.
 */
function planIdentity({ settings, directory, attempts }: PlanInput): Step | undefined {
  const { join, forcesNewCluster } = settings;
  const mayJoin = join === "others" && !forcesNewCluster;
  // Whether this start has already given the member a new, empty log.
  const isNew = lastOfKind(attempts, ...logCreatingSteps) !== undefined;
  if (attempts.at(-1)?.outcome === "log-lost") {
    const reason = "the log is corrupt or incomplete";
    return mayJoin && !isNew ? { kind: "replace", reason } : refuse("failure", reason);
  }
  if (isNew) return undefined;
  const askStep = lastOfKind(attempts, "ask");
  const verdict = askStep && (askStep.verdict ?? "unknown");
  const unusedIdReason =
    verdict === "no" ? "no peer has seen this ID run" : "silent peers are asked about this ID when they connect";
  switch (directory.log) {
    case "none": {
      const hasData = directory.database === "present" || directory.database === "corrupt";
      const reason = hasData ? "the database has no log" : "the member has no data";
      if (mayJoin) return { kind: hasData ? "replace" : "join", reason };
      if (hasData) return refuse("database-without-log", reason);
      if (join !== "unset") return refuse(forcesNewCluster ? "force-without-log" : "join-without-others", reason);
      if (verdict === undefined) return { kind: "ask", waits: false, reason };
      if (verdict === "yes") return refuse("already-bootstrapped", "a peer has seen this ID run");
      return { kind: settings.clusterState === "new" ? "bootstrap" : "enter", reason: unusedIdReason };
    }
    case "half-moved": {
      const reason = "a replacement was interrupted";
      return mayJoin ? { kind: "replace", reason } : refuse("half-moved", reason);
    }
    case "outdated": {
      const reason = "the cluster has moved on without this log";
      // After a forced start, no other member relies on the lost entries. After "no", all peers have lost them too.
      if (forcesNewCluster || verdict === "no") break;
      if (verdict === undefined) return { kind: "ask", waits: true, reason };
      return mayJoin ? { kind: "replace", reason } : refuse("log-outdated", reason);
    }
    case "present": {
      if (!directory.isRestored || forcesNewCluster) break;
      if (verdict === undefined) return { kind: "ask", waits: false, reason: "the data was restored" };
      if (verdict !== "yes") break;
      const reason = "a peer has seen this ID run since the restore";
      return mayJoin ? { kind: "replace", reason } : refuse("restored-again", reason);
    }
  }
  if (directory.migration === "stopped") return refuse("migration-stopped", "the member has stopped itself");
  return lastOfKind(attempts, "resume") === undefined
    ? { kind: "resume", reason: "the log says who the member is" }
    : undefined;
}

function planDatabase(input: PlanInput): Step {
  const { directory, attempts } = input;
  const creationIndex = attempts.findLastIndex(({ step }) => logCreatingSteps.includes(step.kind));
  if (creationIndex !== -1) return openOnce(input, creationIndex, "the member is new");
  if (directory.hasReceivedCopy) {
    const reason = "a received copy of the database is waiting";
    return attempts.at(-1)?.step.kind === "install" ? refuse("failure", reason) : { kind: "install", reason };
  }
  // An error that recurs with a fresh database was not caused by the old one, so there is no second repair.
  const replacementIndex = attempts.findLastIndex(({ step, outcome }) => outcome === "done" && replacesDatabase(step));
  if (attempts[replacementIndex]?.step.kind === "rebuild")
    return openOnce(input, replacementIndex, "the log rebuilds the database", true);
  if (replacementIndex !== -1) return openOnce(input, replacementIndex, "the database is a copy from another member");

  const defect = defectOf(input);
  if (defect !== undefined) return planRepair(input, defect);
  if (directory.corruptionMarker === "none") return open(input, "nothing is known to be wrong");
  if (lastOfKind(attempts, "check") === undefined) return { kind: "check", reason: "the last run has met corruption" };
  return openSuspectDatabase(input, "the database has passed a full check");
}

/** "reported": the last run has asked for a copy, so no time is spent on a check. */
type Defect = "missing" | "behind" | "corrupt" | "records" | "reported";

const defectReasons: Readonly<Record<Defect, string>> = {
  missing: "the database is missing",
  behind: "the database is older than the log's snapshot",
  corrupt: "the database is corrupt",
  records: "the database has corrupt records",
  reported: "the last run has asked for a repair",
};

function defectOf({ settings, directory, attempts }: PlanInput): Defect | undefined {
  if (directory.database === "none") return "missing";
  if (directory.database === "corrupt") return "corrupt";
  const outcome = lastOfKind(attempts, "check", "open", "force")?.outcome;
  if (outcome === "database-behind") return "behind";
  if (outcome === "database-corrupt") return "corrupt";
  if (outcome === "records-corrupt") return "records";
  const isWanted =
    directory.corruptionMarker === "request" ||
    (directory.corruptionMarker === "restart" && settings.repairsAutomatically);
  return isWanted && !settings.forcesNewCluster && outcome === undefined ? "reported" : undefined;
}

function planRepair(input: PlanInput, defect: Defect): Step {
  const { settings, directory, attempts } = input;
  const reason = defectReasons[defect];
  const log = lastOfKind(attempts, "read-log")?.log;
  if (log === undefined) return { kind: "read-log", reason };
  const isRequested = directory.corruptionMarker === "request";
  const isOverLimit = directory.isAtRepairLimit && settings.repairsAutomatically && !isRequested;
  const mayCopy =
    (isRequested || settings.repairsAutomatically) &&
    settings.canReachPeers &&
    !settings.forcesNewCluster &&
    directory.migration === "none" &&
    log.entries !== "none" &&
    log.hasPeers;

  // A requested repair copies from a peer, because the member's own WAL could produce the same wrong data again.
  if (log.entries === "all" && !(isRequested && mayCopy)) {
    if (defect === "missing" || defect === "behind") {
      const hasTried = attempts.some(({ step }) => "readsWholeLog" in step && step.readsWholeLog);
      return hasTried ? refuse("failure", reason) : open(input, `${reason}, and the log has every entry`, true);
    }
    return isOverLimit ? refuse("repeated-repairs", reason) : { kind: "rebuild", reason };
  }

  const mayBeUsable = defect === "reported" || defect === "records";
  if (mayCopy && !(mayBeUsable && lastOfKind(attempts, "repair") !== undefined)) {
    return isOverLimit ? refuse("repeated-repairs", reason) : { kind: "repair", givesUp: mayBeUsable, reason };
  }

  // No copy is available. A member that votes and serves its intact keys is better than none.
  if (defect === "reported") return { kind: "check", reason: "no member provides a copy" };
  if (defect === "records") return openSuspectDatabase(input, `${reason}, but no member provides a copy`);
  // An empty WAL cannot show that a database beside it belongs to this member, so only a missing one is tolerated.
  if (log.entries === "none" && defect === "missing") return openOnce(input, 0, "the first start was interrupted");
  if (defect === "behind" || (log.entries === "none" && directory.database !== "corrupt"))
    return refuse("failure", reason);
  return refuse(defect === "missing" ? "database-missing" : "database-corrupt", reason);
}

/** Opens a database that the last run did not trust. */
function openSuspectDatabase(input: PlanInput, reason: string): Step {
  const { settings, directory, attempts } = input;
  // The repair limit does not count a restart that has waited for a copy in vain. The wait already slows such
  // restarts, and they are no evidence of a failing disk.
  const hasWaited =
    lastOfKind(attempts, "repair") !== undefined && lastOfKind(attempts, "check")?.outcome === "records-corrupt";
  const countsAsRepair = directory.corruptionMarker !== "suspect" && !hasWaited;
  const isOverLimit =
    directory.isAtRepairLimit && settings.repairsAutomatically && directory.corruptionMarker !== "request";
  if (countsAsRepair && isOverLimit) return refuse("repeated-repairs", reason);
  return { ...open(input, reason), countsAsRepair };
}

/** Opens the member, unless that has failed since the attempt at `since`. */
function openOnce(input: PlanInput, since: number, reason: string, readsWholeLog = false): Step {
  const hasFailed = lastOfKind(input.attempts.slice(since), "open", "force") !== undefined;
  return hasFailed ? refuse("failure", `${reason}, and does not open`) : open(input, reason, readsWholeLog);
}

function open({ settings }: PlanInput, reason: string, readsWholeLog = false) {
  return { kind: settings.forcesNewCluster ? "force" : "open", reason, readsWholeLog, countsAsRepair: false } as const;
}

function refuse(rejection: RefusalReason, reason: string): Step {
  return { kind: "refuse", rejection, reason };
}

function replacesDatabase({ kind }: Step): boolean {
  return kind === "rebuild" || kind === "repair";
}

function lastOfKind(attempts: readonly CompletedStep[], ...kinds: readonly Step["kind"][]): CompletedStep | undefined {
  return attempts.findLast(({ step }) => kinds.includes(step.kind));
}
