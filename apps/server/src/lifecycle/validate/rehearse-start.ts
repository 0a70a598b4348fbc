// Follows the start plan (`start/plan.ts`) as `start/run.ts` does, but with steps that only read. No peer is asked, so
// each verdict is "unknown", as in a start while the peers are down.
import { assert, type Clock, CodedError, silentLogger } from "@quorate/common";
import { isReceived, receivedPath } from "@quorate/core/snapshot";
import { DatadirError, findEtcdFiles, MemberFiles } from "@quorate/datadir";
import { checkConversion, decodeSnapshotRecord, directoriesOf, isOpenInSqlite } from "@quorate/datadir/internal";
import { type DatabaseFacts, inspectDatabase } from "@quorate/mvcc";
import { decodeHardState, MemoryLog } from "@quorate/raft";
import { type LogReadResult, RealDisk, readLog } from "@quorate/wal/internal";
import { checkGeneratedCertificate } from "../../serving/listen/generated-peer-certificate.js";
import type { Config } from "../../config/config.js";
import type { LogLine } from "../../config/log-line.js";
import { bootstrapFailed, type StartFailure, StartFailureError, withAdvice } from "../../failure/start-failure.js";
import { type AppliedState, findSurvivor, membershipAfter } from "../../member/force-new-cluster.js";
import type { MemberSettings } from "../../member/member-options.js";
import {
  bootstrapStartOf,
  checkLogMatchesDatabase,
  entriesOf,
  identityOf,
  isUninitialized,
} from "../../member/recover.js";
import { rejectCopiedDirectory } from "../../member/reject-copied-directory.js";
import { memberSettings } from "../process/member-settings.js";
import { readMembers } from "../start/check-migration.js";
import { explainConversion } from "../start/convert-directory.js";
import { checkSuspectDatabase, classify, type Failure } from "../start/database-steps.js";
import { failureOfStart } from "../start/explain-rejection.js";
import { StartRefused } from "../start/host.js";
import {
  type InspectedLog,
  inspect,
  inspectLog,
  inspectUnlocked,
  type InspectPorts,
  whyForceIsIgnored,
} from "../start/inspect.js";
import { type CompletedStep, type DirectoryState, nextStep, type Outcome, type Step } from "../start/plan.js";
import { errorForRefusal } from "../start/refusal-error.js";
import { startSettingsOf, stepsMax } from "../start/run.js";
import { checkJoin, checkNewIdentity, type IdentityServices, initialSettings } from "./check-identity.js";
import { checkDirectories } from "./check-paths.js";
import { withReadableDatabase } from "./readable-database.js";

export type RehearsalServices = IdentityServices & Readonly<{ clock: Clock }>;

/** A running member changes its files between two reads, which can look like damage. Real damage is found each time. */
const attemptsMax = 3;
const emptyDatabase = { applied: { index: 0, term: 0 } as DatabaseFacts["applied"], bucket: () => new Map() };

/** @returns what a start would do to the member's data beyond opening it, and the lines of its failure. */
export async function rehearseStart(config: Config, services: RehearsalServices): Promise<readonly LogLine[]> {
  for (let attempt = 1; ; attempt++) {
    const rehearsal = new Rehearsal(config, services);
    const failure = await rehearsal.run().catch((error: unknown) => failureOfStart(error, config));
    if (!rehearsal.hasFoundDamage || attempt === attemptsMax) return [...rehearsal.lines, ...(failure?.lines ?? [])];
  }
}

class Rehearsal {
  readonly lines: LogLine[] = [];
  hasFoundDamage = false;
  readonly #config: Config;
  readonly #services: RehearsalServices;
  readonly #ports: InspectPorts & Readonly<{ fatal(): void }>;
  readonly #attempts: CompletedStep[] = [];
  /** Its `databasePath` is the file that the start would open. */
  #settings: MemberSettings;
  #failure: Failure | undefined;
  #log: InspectedLog | undefined;

  constructor(config: Config, services: RehearsalServices) {
    const directories = directoriesOf(config.dataDir, config.walDir);
    const files = new MemberFiles(directories);
    this.#config = config;
    this.#services = services;
    this.#ports = { files, logDisk: new RealDisk(), clock: services.clock, logger: silentLogger, fatal: () => {} };
    this.#settings = memberSettings(config, directories, undefined);
  }

  /** @throws what a start throws. */
  async run(): Promise<undefined> {
    const etcd = findEtcdFiles(this.#config);
    const first = this.#next(inspectUnlocked(this.#settings, etcd === "other-log" ? "none" : etcd, this.#ports));
    this.#fail(checkDirectories(this.#config));
    if (first.kind === "convert") return void this.#convert();
    this.#attempts.push({ step: first, outcome: "done" });
    if (whyForceIsIgnored(this.#ports.files) !== undefined)
      this.#settings = { ...this.#settings, bootstrap: { ...this.#settings.bootstrap, forcesNewCluster: false } };
    await withReadableDatabase(directoriesOf(this.#config.dataDir, this.#config.walDir), (databasePath) => {
      this.#settings = { ...this.#settings, databasePath };
      return this.#runLockedSteps();
    });
  }

  async #runLockedSteps(): Promise<void> {
    for (;;) {
      assert(this.#attempts.length < stepsMax, "a start ends");
      const directory = this.#inspect();
      const step = this.#next(directory);
      const outcome = await this.#runStep(step, directory).catch((error: unknown) => {
        this.#failure = classify(error);
        this.hasFoundDamage ||= error instanceof CodedError;
        if (this.#failure === undefined) throw error;
        return this.#failure.outcome;
      });
      if (outcome === "started") return;
      this.#attempts.push({ step, outcome, log: this.#log, verdict: "unknown" });
    }
  }

  /** The directory as the steps so far would have left it. */
  #inspect(): DirectoryState {
    const found = inspect(this.#settings, this.#ports);
    const hasTaken = (kind: Step["kind"]): boolean => this.#attempts.some(({ step }) => step.kind === kind);
    const isInstalled = isReceived(this.#settings.databasePath);
    // A running member flushes its database when it stops, at the latest.
    const isAboutToFlush = found.database === "unused" && isOpenInSqlite(this.#settings.databasePath);
    return {
      ...found,
      ...(isAboutToFlush && { database: "present" }),
      ...(hasTaken("install") && { hasReceivedCopy: false }),
      ...(isInstalled && { corruptionMarker: "none" }),
      ...(hasTaken("rebuild") && { database: "none" }),
    };
  }

  #next(directory: DirectoryState): Exclude<Step, { kind: "refuse" }> {
    const { migrateFromEtcd, bootstrap } = this.#config;
    const settings = startSettingsOf(this.#settings, {
      etcd: { isAllowed: migrateFromEtcd },
      join: bootstrap.join && { urls: bootstrap.join.endpoints.map(({ url }) => url) },
      clusterState: bootstrap.isNewCluster ? "new" : "existing",
    });
    const step = nextStep({ ...settings, canReachPeers: true }, directory, this.#attempts);
    if (step.kind !== "refuse") return step;
    const findings = { path: this.#settings.databasePath, failure: this.#failure, log: this.#log };
    throw errorForRefusal(step, findings, this.#ports);
  }

  /** @returns "started" if the rest of the start depends on the peers alone. */
  async #runStep(step: Exclude<Step, { kind: "refuse" }>, directory: DirectoryState): Promise<Outcome | "started"> {
    const [config, settings, ports] = [this.#config, this.#settings, this.#ports];
    switch (step.kind) {
      case "convert":
      case "lock":
      case "ask":
        return "done";
      case "bootstrap":
      case "enter":
        this.#warn(`there is no log in ${settings.walDirectory}, so the member would start without data`);
        this.#fail(await checkNewIdentity(config, this.#services));
        return "started";
      case "join":
      case "replace":
        this.#warn(
          step.kind === "join"
            ? `there is no log in ${settings.walDirectory}, so the member would start without data`
            : `${step.reason}, so the member would set its data aside and join under a new ID`,
        );
        checkJoin(config);
        this.#fail(checkGeneratedCertificate(config));
        return "started";
      case "resume":
        this.#settings = { ...settings, ...(await initialSettings(config, ports.files, this.#services)) };
        return "done";
      case "install": {
        const { snapshotRecord } = this.#readLog(false);
        const copy = snapshotRecord && receivedPath(ports.files.places.database, snapshotRecord.index);
        if (copy !== undefined && isReceived(copy)) this.#settings = { ...settings, databasePath: copy };
        return "done";
      }
      case "check": {
        const failure = checkSuspectDatabase(settings, ports);
        this.#failure = failure ?? this.#failure;
        return failure?.outcome ?? "done";
      }
      case "read-log":
        this.#log = inspectLog(settings, ports);
        return "done";
      case "rebuild":
        return "done";
      case "repair":
        this.#warn(`${step.reason}, so the member would copy the database from another member`);
        return "started";
      case "open":
      case "force": {
        if (step.readsWholeLog) this.#warn("the member would build its database again from the log");
        const database = directory.database === "none" ? emptyDatabase : inspectDatabase(settings.databasePath);
        await this.#open(step, database);
        return "started";
      }
    }
  }

  /** The checks of `recoverMember`, and those that the daemon makes of an open member. */
  async #open({ kind, readsWholeLog }: Extract<Step, { kind: "open" | "force" }>, mvcc: AppliedState): Promise<void> {
    const settings = this.#settings;
    const stored = this.#readLog(readsWholeLog);
    const { snapshotRecord, recovered } = stored;
    const [entries, identity] = [entriesOf(stored), identityOf(recovered)];
    checkLogMatchesDatabase(mvcc, { snapshotRecord, entries, databasePath: this.#ports.files.places.database });
    if (isUninitialized(stored)) bootstrapStartOf(settings, identity.member);
    else if (kind === "force") return void findSurvivor(entries, mvcc, identity);
    const log = new MemoryLog({ entries, ...(snapshotRecord && { base: snapshotRecord }) });
    await rejectCopiedDirectory({ mvcc, log, identity }, settings, {});
    const commit = recovered.state === undefined ? 0 : decodeHardState(recovered.state).commit;
    const committed = entries.filter(({ index }) => index <= commit);
    const membership = membershipAfter(committed, mvcc, identity.cluster);
    if (membership.isRemoved(identity.member))
      throw new StartRefused("removed", "it has been removed from the cluster");
    const members = membership.list().length > 0 ? membership.list() : settings.initialMembers;
    if (members.some(({ id }) => id !== identity.member)) this.#fail(checkGeneratedCertificate(this.#config));
  }

  #readLog(isWhole: boolean) {
    const { logDisk: disk, logger } = this.#ports;
    const read = readLog({ directory: this.#settings.walDirectory, isWhole }, { disk, logger }) as LogReadResult;
    const { metadata, state, snapshot } = read.tail;
    const snapshotRecord = snapshot === undefined || read.isWhole ? undefined : decodeSnapshotRecord(snapshot);
    return { recovered: { metadata, state, entries: read.entries }, snapshotRecord };
  }

  #convert(): void {
    const config = this.#config;
    try {
      checkConversion(config, this.#ports);
    } catch (error) {
      if (!(error instanceof DatadirError)) throw error;
      const { error: cause, advice } = explainConversion(error, config);
      if (error.fault.code !== "datadir/in-use") this.#fail(withAdvice(bootstrapFailed(cause), advice));
      this.#warn("etcd is still running, so it is not checked whether its data can be converted");
    }
    const isAlone = config.bootstrap.forcesNewCluster || readMembers(config).length === 1;
    if (!isAlone) this.#fail(checkGeneratedCertificate(config));
  }

  #warn(message: string): void {
    this.lines.push({ level: "warn", message });
  }

  #fail(failure: StartFailure | undefined): void {
    if (failure !== undefined) throw new StartFailureError(failure);
  }
}
