// Carries out the start plan of `plan.ts`. All decisions are made there, and all side effects happen here.
//
// A start leaves facts for later starts in marker files, which `files` reads and writes by name: "forced" for a
// --force-new-cluster that was used, "joining" for a --join, "logOutdated" for a WAL that lacks entries or votes,
// "migration" for a migration from etcd, and "format" for the data format. Writing `undefined` removes a marker.
import { assert } from "@quorate/common";
import { encodeMigration } from "@quorate/datadir/internal";
import { restoreAdvice } from "@quorate/features/integrity";
import { setForeignLogAside } from "@quorate/mvcc/internal";
import { type Member, startMember } from "../../member/member.js";
import type { ConfirmForce, MemberSettings } from "../../member/member-options.js";
import { staleFlagMarker } from "../../member/force-new-cluster.js";
import { askPeers } from "./ask-peers.js";
import {
  causeOf,
  checkSuspectDatabase,
  classify,
  discardDatabase,
  type Failure,
  installReceived,
  removeCorruptionMarker,
} from "./database-steps.js";
import { inspect, inspectLog, inspectUnlocked, isRestored, type InspectedLog, whyForceIsIgnored } from "./inspect.js";
import { JoinSteps, type StartedMember } from "./join-steps.js";
import { PeerRepair } from "./peer-repair.js";
import {
  type PeerVerdict,
  type CompletedStep,
  type DirectoryState,
  nextStep,
  type Outcome,
  type StartSettings,
  type Step,
} from "./plan.js";
import { type Join, type MemberIdentity, type StartHost, StartRefused } from "./host.js";
import { errorForRefusal } from "./refusal-error.js";
import type { StartPorts } from "./start-ports.js";

/** The tests of the plan show that no start takes this many. */
export const stepsMax = 16;

/**
 * Starts a member: inspects its directory, takes the step that the plan names, and repeats that until the member is open.
 * @throws WalError, MvccError, RecoverError, StartRefused, JoinRefused, and what the host throws.
 */
export function runStart(settings: MemberSettings, ports: StartPorts, host: StartHost): Promise<StartedMember> {
  return new StartRunner(settings, ports, host).run();
}

class StartRunner {
  readonly #ports: StartPorts;
  readonly #host: StartHost;
  readonly #joinSteps: JoinSteps;
  readonly #attempts: CompletedStep[] = [];
  #settings: MemberSettings;
  /** The latest step that has found the log or the database at fault. */
  #failure: Failure | undefined;
  /** The result of the "read-log" step. */
  #log: InspectedLog | undefined;
  /** Whether the peers remember votes or entries of this member's ID that its WAL lacks. */
  #peerVerdict: PeerVerdict | undefined;
  /** The identity that a member without a WAL would take. */
  #candidateIdentity: MemberIdentity | undefined;
  #ignoresForce = false;
  #member: Member | undefined;

  constructor(settings: MemberSettings, ports: StartPorts, host: StartHost) {
    this.#settings = settings;
    this.#ports = ports;
    this.#host = host;
    this.#joinSteps = new JoinSteps(settings, ports, host.join);
  }

  async run(): Promise<StartedMember> {
    while (this.#member === undefined) {
      assert(this.#attempts.length < stepsMax, "a start ends");
      const directory = this.#inspect();
      const step = nextStep(startSettingsOf(this.#settings, this.#host), directory, this.#attempts);
      this.#ports.logger.info("next step of the start", { step: step.kind, reason: step.reason });
      if (step.kind === "refuse") throw this.#errorForRefusal(step);
      const outcome = await this.#runStep(step, directory).catch((error: unknown) => {
        // Only the steps that read the log or the database can tell that one of them is at fault.
        const failure = diagnosingSteps.includes(step.kind) ? classify(error) : undefined;
        if (failure === undefined) throw error;
        this.#failure = failure;
        return failure.outcome;
      });
      this.#attempts.push({ step, outcome, log: this.#log, verdict: this.#peerVerdict });
    }
    // From now on, starting peers can fetch what this member remembers of them.
    this.#host.histories?.publish(this.#member.core.history);
    return this.#joinSteps.supervise(this.#member);
  }

  #inspect(): DirectoryState {
    const [settings, ports] = [this.#settings, this.#ports];
    const hasTaken = (kind: Step["kind"]): boolean => this.#attempts.some(({ step }) => step.kind === kind);
    if (!hasTaken("lock")) return inspectUnlocked(settings, this.#host.etcd?.find() ?? "none", ports);
    const directory = inspect(settings, ports);
    const mayAsk = this.#host.histories !== undefined && directory.database === "present" && !hasTaken("resume");
    return { ...directory, isRestored: mayAsk && isRestored(settings, ports) };
  }

  async #runStep(step: Exclude<Step, { kind: "refuse" }>, directory: DirectoryState): Promise<Outcome> {
    const [settings, ports, host] = [this.#settings, this.#ports, this.#host];
    switch (step.kind) {
      case "convert":
        await host.etcd?.convert();
        return "done";
      case "lock":
        await host.lock();
        // SQLite's write-ahead log beside the database may belong to another database file.
        setForeignLogAside(settings.databasePath, ports.logger);
        await this.#ignoreLeftoverForce();
        return "done";
      case "ask":
        if (directory.log === "none") this.#candidateIdentity = await host.identify({ hasLog: false });
        this.#peerVerdict =
          directory.log === "none" ? this.#candidateIdentity?.hasRun : await askPeers(settings, ports, host, step);
        return "done";
      case "bootstrap":
      // "enter" starts a member that an operator has added with "member add".
      case "enter":
        assert(this.#candidateIdentity !== undefined, "the peers are asked before an ID is taken");
        // Clear the marker of an earlier --join, so that a learner which an operator has added does not promote itself.
        await ports.files.ensure("joining", undefined);
        return this.#prepareNewLog(this.#candidateIdentity);
      case "join":
      case "replace":
        return this.#prepareNewLog(
          await this.#joinSteps.joinAsLearner(this.#failure?.outcome === "log-lost" ? this.#failure : undefined),
        );
      case "resume": {
        const isJoining = ports.files.has("joining");
        const identified = isJoining ? { isJoining } : (await host.identify({ hasLog: true })).settings;
        this.#settings = { ...settings, ...identified };
        return "done";
      }
      case "install":
        await installReceived(settings, ports);
        return "done";
      case "check": {
        const failure = checkSuspectDatabase(settings, ports);
        this.#failure = failure ?? this.#failure;
        return failure?.outcome ?? "done";
      }
      case "read-log":
        this.#log = inspectLog(settings, ports);
        return "done";
      case "rebuild":
        await discardDatabase(settings, causeOf(this.#failure, ports), ports);
        return "done";
      case "repair":
        return this.#repair(step);
      case "open":
      case "force":
        return this.#open(step);
    }
  }

  async #ignoreLeftoverForce(): Promise<void> {
    const { files, logger } = this.#ports;
    const { bootstrap } = this.#settings;
    if (bootstrap.forcesNewCluster !== true) {
      if (files.read("forced") === staleFlagMarker) await files.ensure("forced", undefined);
      return;
    }
    const reason = whyForceIsIgnored(files);
    if (reason === undefined) return;
    if (reason === "restart") {
      await files.write("forced", "");
      logger.info("ignoring --force-new-cluster: the member has restarted itself");
    } else logger.warn("ignoring --force-new-cluster: it was already set when the data directory was empty");
    this.#ignoresForce = true;
    this.#settings = { ...this.#settings, bootstrap: { ...bootstrap, forcesNewCluster: false } };
  }

  /** Writes the marker files before the WAL is created, because a member with a WAL does not ask its peers again. */
  async #prepareNewLog({ settings, migration }: MemberIdentity): Promise<Outcome> {
    const { files } = this.#ports;
    this.#settings = { ...this.#settings, ...settings };
    this.#host.createLogDirectory?.();
    // An existing marker is left over from deleted data, unless an embedding program has written it for a migration.
    if (this.#host.etcd !== undefined) await files.ensure("migration", encodeMigration(migration));
    await files.ensure("logOutdated", undefined);
    await files.ensure("format", undefined);
    return "done";
  }

  async #repair({ givesUp }: Extract<Step, { kind: "repair" }>): Promise<Outcome> {
    const [log, run] = [this.#log, this.#host.repair];
    assert(log !== undefined && run !== undefined, "a repair follows the reading of the log, and has a network");
    const reason = causeOf(this.#failure, this.#ports);
    const end = await run(new PeerRepair(this.#settings, this.#ports, { ...log, reason, givesUp }));
    if (end !== "removed") return end;
    await this.#joinSteps.rejoinIfReplaced();
    throw new StartRefused("removed", "it has been removed from the cluster");
  }

  async #open(step: Extract<Step, { kind: "open" | "force" }>): Promise<Outcome> {
    const { files, logger } = this.#ports;
    const path = this.#settings.databasePath;
    if (this.#attempts.at(-1)?.outcome === "records-corrupt" || this.#attempts.at(-1)?.outcome === "no-source") {
      logger.error("the database is not repaired; requests for corrupt records fail", {
        path,
        error: causeOf(this.#failure, this.#ports),
        advice: restoreAdvice,
      });
    }
    if (step.readsWholeLog) logger.warn("the database is built again from the log", { path });
    const isChecked = this.#attempts.some(({ step: { kind } }) => kind === "check");
    const isReplaced = this.#attempts.some(
      ({ step: { kind }, outcome }) => databaseReplacingSteps.includes(kind) && outcome === "done",
    );
    await removeCorruptionMarker(
      { ...step, keepsDatabase: step.kind === "open" && isChecked && !isReplaced },
      this.#ports,
    );
    if (step.kind === "open" && !this.#ignoresForce) await files.ensure("forced", undefined);
    if (step.kind === "open") await files.ensure("logOutdated", undefined);
    const confirmForce: ConfirmForce = async (cluster) => {
      const isForced = (await this.#ports.confirmForce?.(cluster)) ?? true;
      // The plan has admitted an outdated log only for a cluster of this member alone.
      if (isForced || !files.has("logOutdated")) return isForced;
      throw this.#errorForRefusal({
        kind: "refuse",
        rejection: "log-outdated",
        reason: "--force-new-cluster is ignored",
      });
    };
    const fatal = (error: Error): void => this.#joinSteps.fatal(error);
    const ports = { ...this.#ports, confirmForce, confirmMove: this.#host.confirmMove, fatal };
    this.#member = await startMember(this.#settings, ports, step);
    if (step.kind === "force") await files.ensure("logOutdated", undefined);
    return "done";
  }

  #errorForRefusal(step: Extract<Step, { kind: "refuse" }>): unknown {
    const member = this.#candidateIdentity?.settings.identity?.member;
    const findings = { path: this.#settings.databasePath, failure: this.#failure, log: this.#log, member };
    return errorForRefusal(step, findings, this.#ports);
  }
}

const databaseReplacingSteps: readonly Step["kind"][] = ["install", "rebuild", "repair", "replace"];
/** The steps that read the log or the database, and whose errors can therefore show which of them is at fault. */
const diagnosingSteps: readonly Step["kind"][] = ["ask", "install", "check", "read-log", "open", "force"];

export function startSettingsOf(
  { bootstrap, integrity }: MemberSettings,
  {
    etcd,
    join,
    repair,
    clusterState,
  }: Pick<StartHost, "repair" | "clusterState"> &
    Readonly<{ etcd?: Readonly<{ isAllowed: boolean }>; join?: Pick<Join, "urls"> | undefined }>,
): StartSettings {
  return {
    migratesFromEtcd: etcd?.isAllowed ?? true,
    join: join === undefined ? "unset" : join.urls.length === 0 ? "itself" : "others",
    clusterState,
    forcesNewCluster: bootstrap.forcesNewCluster === true,
    repairsAutomatically: integrity?.isAutoRepairOn === true,
    canReachPeers: repair !== undefined,
  };
}
