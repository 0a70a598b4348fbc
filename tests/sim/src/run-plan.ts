import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkHistory } from "@quorate/testkit";
import type { MemberId } from "@quorate/common";
import { ClientWork, keyName } from "./client-work.js";
import { Flood } from "./flood.js";
import { LeaseBook } from "./lease-book.js";
import { type GeneratedRun, runGeneratedClients } from "./liveness/generated-clients.js";
import { Liveness } from "./liveness/liveness.js";
import { MaintenanceWork, type noOverlaps } from "./maintenance-work.js";
import { MixedWork } from "./mixed-work.js";
import { Nemesis } from "./nemesis.js";
import { OperationLog } from "./operation-log.js";
import { PastStates } from "./past-states.js";
import type { Plan } from "./plan.js";
import { ProgressCheck } from "./progress-check.js";
import { checkRestored } from "./restored-snapshot.js";
import { SimFailure } from "./sim-failure.js";
import { RoomWork } from "./room-work.js";
import { SharingWork } from "./sharing-work.js";
import { SimWorld } from "./sim-world.js";
import { Trace } from "./trace.js";
import { WatchClient } from "./watch-client.js";
import { LockWork } from "./witness/lock-work.js";
import { PairLiveness } from "./witness/pair-liveness.js";
import { WitnessWork } from "./witness/witness-work.js";

/** What happened in a run, in numbers. */
export type RunCounts = Readonly<typeof noOverlaps> &
  Readonly<{
    simulatedMs: number;
    operations: number;
    done: number;
    revisions: number;
    events: number;
    fragments: number;
    elections: number;
    crashes: number;
    pauses: number;
    partitions: number;
    badDisks: number;
    /** Corrupted files, restarts for a repair, and members that were replaced because of their WAL. */
    corruptions: number;
    repairs: number;
    replacements: number;
    snapshots: number;
    expirations: number;
    /** What guests were told, and how often they were sent away. */
    guestsHeard: number;
    guestsDenied: number;
    /** Requests about the mixed keys whose response was compared, and those that a limit refused. */
    exactResponses: number;
    refusals: number;
    /** Requests that passed the queued requests of a flooding client. */
    readsPassed: number;
    writesPassed: number;
    /** Snapshots and continuous backups that were restored and compared with the cluster. */
    restoredSnapshots: number;
    restoredBackups: number;
    /** Acknowledged changes of quotas and settings, and quotas whose use was compared with a new measurement. */
    sharingChanges?: number;
    comparedQuotas?: number;
    /** Faults of whole volumes, and the starts that have got a new ID through `--join`. */
    volumeFaults?: number;
    joins?: number;
    /** Periods of faults in which liveness was checked, and the attempts that members sent elsewhere. */
    livenessEpisodes?: number;
    redirects?: number;
    /** Clients that failed more requests on a link with too little bandwidth, while all clients together failed no more. */
    clientsCrowdedOut?: number;
    /** Clients that were worse off with such a link and no healthy quorum. */
    clientsWithoutQuorum?: number;
    /** Watches that must not be moved, and whose responses were compared. */
    plainWatches?: number;
    /** Clients that were worse off only by writes in flight at a member that needed a snapshot from a new leader. */
    clientsBehindSnapshot?: number;
    /** Clients that were worse off in one pair of runs, and not in all its repetitions. */
    unrepeatedHarms?: number;
    /** Records at a witness, creations that found their number taken or landed after their timeout, and what else such runs do. */
    claims?: number;
    releases?: number;
    lostRaces?: number;
    lateRecords?: number;
    replacedWitnesses?: number;
    replacedMachines?: number;
    locks?: number;
    /** Decisions that members made under memory pressure. */
    highPressure?: number;
    criticalPressure?: number;
  }>;

export type RunResult = Readonly<{
  plan: Plan;
  /** Of all that happened; the same for the same plan. */
  traceHash: string;
  counts: RunCounts;
  generated?: GeneratedRun | undefined;
  /** How far the counters have come, if the plan has set their start. `requests` are those of the founders' first processes. */
  reached?: Readonly<{ revision: number; index: number; term: number; requests: readonly number[] }> | undefined;
  failure: Readonly<{ rule: string; text: string; atMs: number }> | undefined;
}>;

/** How long a cluster may take to agree when nothing troubles it any more, in simulated milliseconds. */
const convergenceMs = 30_000;

/**
 * Lives through a plan, and checks what was promised all along and at the end.
 * @param keep gets each line of the trace.
 */
export async function runPlan(plan: Plan, keep?: (line: string) => void): Promise<RunResult> {
  const run = new Run(plan, new Trace(keep));
  return { ...(await run.live()), generated: run.generated };
}

class Run {
  readonly #plan: Plan;
  readonly #trace: Trace;
  readonly #world: SimWorld;
  readonly #leases: LeaseBook;
  readonly #log: OperationLog;
  readonly #work: ClientWork;
  readonly #rooms: RoomWork;
  readonly #mixed: MixedWork;
  readonly #watchers: WatchClient[];
  readonly #maintenance: MaintenanceWork;
  readonly #sharing: SharingWork;
  readonly #flood: Flood;
  readonly #nemesis: Nemesis;
  readonly #witness: WitnessWork | undefined;
  readonly #locks: LockWork | undefined;
  #liveness: Liveness | PairLiveness | undefined;
  generated: GeneratedRun | undefined;
  readonly #restored = { restoredSnapshots: 0, restoredBackups: 0 };
  #rejected: unknown;

  constructor(plan: Plan, trace: Trace) {
    this.#plan = plan;
    this.#trace = trace;
    const { seed, setting } = plan;
    this.#leases = new LeaseBook(setting.driftMax);
    const world = new SimWorld({ seed, setting, trace, leases: this.#leases });
    this.#world = world;
    this.#log = new OperationLog(() => world.place());
    this.#work = new ClientWork(world, this.#log, this.#leases);
    this.#rooms = new RoomWork(world, this.#work);
    this.#mixed = new MixedWork(world, this.#log);
    this.#maintenance = new MaintenanceWork(world);
    this.#sharing = new SharingWork(world);
    this.#flood = new Flood(world, seed + 9_000_011);
    this.#nemesis = new Nemesis(world, (at) => this.#work.run(at, { kind: "add-member", isLearner: true }));
    this.#witness = world.witness && new WitnessWork(world, world.witness, this.#work);
    this.#locks = world.witness && new LockWork(world, this.#work);
    this.#watchers = Array.from({ length: setting.watchers }, (_, at) => {
      const range = at === 0 ? { key: "a", end: "z" } : { key: keyName(at), end: keyName(at + 3) };
      return new WatchClient({ world, log: this.#log, range });
    });
    if (setting.limitsSeed !== undefined) {
      const varied = { compactionAsked: () => this.#work.compactionAsked };
      for (const key of ["m", "m08"]) {
        this.#watchers.push(new WatchClient({ world, log: this.#log, range: { key, end: "n" }, varied }));
      }
    }
  }

  async live(): Promise<RunResult> {
    const reject = (reason: unknown): void => {
      this.#rejected ??= reason;
    };
    process.on("unhandledRejection", reject);
    let failure: RunResult["failure"];
    try {
      await this.#world.found();
      await this.#witness?.begin();
      if (this.#plan.setting.hasGuests === true) await this.#rooms.begin((ms) => this.#advance(ms));
      this.#world.runtimes.isFaulty = true;
      await this.#suffer();
      this.#world.runtimes.isFaulty = false;
      await this.#converge();
      this.#checkEnd();
      if (this.#plan.steps.some(({ who }) => who === "sharing")) await this.#checkSharing();
      if (this.#plan.setting.hasMaintenance === true) await this.#checkRestores();
    } catch (error) {
      // What was rejected came first: a start that has failed would only show as a wait in vain.
      failure = this.#failureOf(this.#rejected ?? error);
    } finally {
      process.off("unhandledRejection", reject);
      await this.#world.cluster.dispose().finally(this.#world.archive?.close);
    }
    if (failure !== undefined) this.#world.note(`failed: ${failure.rule}: ${failure.text}`);
    const counts = this.#counts();
    const { counters, truth } = this.#world;
    const { index = 0, term = 0 } = (counters && truth.lastEntry) ?? {};
    const reached = counters && { revision: truth.revision, index, term, requests: counters.nextRequests() };
    return { plan: this.#plan, traceHash: this.#trace.digest(), counts, failure, reached };
  }

  async #suffer(): Promise<void> {
    const { cluster } = this.#world;
    const progress = new ProgressCheck({ world: this.#world, work: this.#work, disks: this.#nemesis.disks });
    if (this.#plan.setting.checksProgress === true) await progress.start();
    const beganMs = this.#world.nowMs();
    for (const watcher of this.#watchers) watcher.start();
    if (this.#plan.setting.hasFlood === true) this.#flood.start();
    if (this.#plan.setting.hasMaintenance === true) this.#maintenance.sample(beganMs + this.#plan.faultsMs);
    const parts = { world: this.#world, log: this.#log, work: this.#work, nemesis: this.#nemesis };
    const { clientsSeed } = this.#plan.setting;
    if (clientsSeed !== undefined) this.generated = await runGeneratedClients(parts, clientsSeed);
    if (this.#plan.setting.livenessEpisodes !== undefined) {
      const { witness } = this.#world;
      this.#liveness = witness && this.#witness ? new PairLiveness(parts, witness, this.#witness) : new Liveness(parts);
      await this.#liveness.run(this.#plan.setting.livenessEpisodes);
    }
    if (this.#plan.steps.length > 0) this.#locks?.run(beganMs + this.#plan.faultsMs);
    for (const step of this.#plan.steps) {
      await this.#advance(Math.max(0, beganMs + step.atMs - this.#world.nowMs()));
      if (step.who === "world") this.#nemesis.run(step.action);
      else if (step.who === "rooms") this.#rooms.run(this.#world.pick(step.at), step.action);
      else if (step.who === "mixed") this.#mixed.run(this.#world.pick(step.at), step.action);
      else if (step.who === "witness") this.#witness?.run(this.#world.pick(step.at), step.action);
      else if (step.who === "operator") this.#maintenance.run(this.#world.pick(step.at), step.action);
      else if (step.who === "sharing") this.#sharing.run(this.#world.pick(step.at), step.action);
      else this.#work.run(this.#world.pick(step.at), step.action);
    }
    await this.#advance(Math.max(0, beganMs + this.#plan.faultsMs - cluster.clock.monotonicMs()));
    if (this.#plan.setting.checksProgress === true) {
      // An expiry that was proposed during a stall takes effect only now.
      this.#nemesis.disks.repairAll();
      await this.#advance(2000);
    }
    progress.stop();
    this.#flood.stop();
  }

  async #advance(ms: number): Promise<void> {
    await this.#world.cluster.advance(ms);
    if (this.#rejected !== undefined) throw this.#rejected;
  }

  /** Nothing troubles the cluster any more: it has to agree, take writes everywhere, end its leases and tell its watchers. */
  async #converge(): Promise<void> {
    const { cluster } = this.#world;
    this.#world.note("the troubles are over");
    if (this.#world.archive !== undefined) this.#world.archive.isFailing = false;
    this.#witness?.end();
    await this.#nemesis.end();
    let limitMs = this.#world.nowMs() + convergenceMs;
    const within = async (what: string, isSo: () => boolean): Promise<void> => {
      while (!isSo()) {
        await this.#advance(20);
        if (this.#world.nowMs() > limitMs) throw new SimFailure("converges", `${what}; ${this.#describe()}`);
      }
    };
    if (this.#plan.setting.hasCorruption === true) {
      await within("not all members pass their scrubs", this.#untilScrubbed());
      limitMs = this.#world.nowMs() + convergenceMs;
    }
    await within("no leader", () => this.#world.leader() !== undefined);
    await this.#dismissStrangers(within);
    for (const member of cluster.members) {
      const isWritten = this.#untilWritten(member);
      // A removal that was asked for before may still come true.
      const isExcused = (): boolean => !this.#world.isThere(member) || this.#isLearner(member);
      await within(`no write at ${member}`, () => isExcused() || isWritten());
    }
    const hasEnded = (): boolean => this.#world.nowMs() > this.#leases.lastEndMs(0);
    while (!hasEnded()) await this.#advance(100);
    await this.#advance(6000);
    await this.#dismissStrangers(within); // removals that came true since
    await within("requests of the flood are open", () => this.#flood.hasEnded());
    await within("leases are left", () => cluster.running.every((id) => this.#member(id).state.lessor.size === 0));
    if (this.#plan.setting.hasMaintenance === true) {
      limitMs += 2 * convergenceMs; // A slow reader may delay a compaction by 30 s.
      await within("maintenance does not end", () => this.#maintenance.isIdle());
      const openSpans = () => cluster.running.flatMap((id) => [...(cluster.get(id).tracer?.open.values() ?? [])]);
      await within("a span of the store does not end", () => !openSpans().some((name) => name.startsWith("mvcc.")));
    }
    if (this.#witness !== undefined) {
      limitMs += 3 * convergenceMs; // A peer that has failed repeatedly has to stay well for a minute.
      await within("the witness does not name both voters", () => this.#witness?.isRedundant() === true);
    }
    const isLevel = (): boolean =>
      new Set(cluster.running.map((id) => this.#member(id).state.mvcc.applied.index)).size === 1;
    await within("members differ in what they have applied", isLevel);
    await within("watches lag", () => this.#watchers.every(({ reached }) => reached >= this.#world.truth.revision));
    await within("members differ in what they have applied", isLevel);
    const hashes = await cluster.finished(Promise.all(cluster.running.map((id) => this.#member(id).state.mvcc.hash())));
    if (new Set(hashes).size !== 1) throw new SimFailure("equal state", `hashes ${hashes} of ${cluster.running}`);
    const histories = cluster.running.map((id) => this.#member(id).state.mvcc.hashKv(undefined));
    for (const [at, { hash, compactRevision, hashRevision }] of (
      await cluster.finished(Promise.all(histories))
    ).entries()) {
      const what = `history to ${hashRevision}, compacted at ${compactRevision ?? -1}`;
      this.#world.truth.hashed(cluster.running[at] as MemberId, what, hash);
    }
  }

  /** Machines of members that the cluster has removed while they could not hear of it. */
  async #dismissStrangers(within: (what: string, isSo: () => boolean) => Promise<void>): Promise<void> {
    const world = this.#world;
    const hasNews = (): boolean => {
      const leader = world.leader();
      const facts = leader === undefined ? undefined : world.cluster.get(leader).member.core.raftStatus();
      return facts !== undefined && facts.applied === facts.commit && facts.commit > 0;
    };
    await within("no leader that has applied what is committed", hasNews);
    const { membership } = world.cluster.get(world.leader() as MemberId).member.state;
    for (const member of world.cluster.members) if (membership.get(member) === undefined) world.dismiss(member);
  }

  /** Waits until each member has begun and passed a scrub. Its time then has had three values, since one scrub may be running now. */
  #untilScrubbed(): () => boolean {
    const { cluster } = this.#world;
    const times = new Map<MemberId, Set<bigint>>();
    let requestAtMs = 0;
    return () => {
      for (const id of cluster.running) {
        const { core, state } = cluster.get(id).member;
        const { scrubTimeUs, corruption, probableBug } = core.integrity.condition();
        // As an operator would: one of two voters does not leave by itself, nor one whose record was hit twice.
        const needsRequest = probableBug !== "" || (corruption !== "" && state.membership.voters().length <= 2);
        if (needsRequest && this.#nemesis.corruptions.has(id) && this.#world.nowMs() >= requestAtMs) {
          requestAtMs = this.#world.nowMs() + 3000;
          cluster.enter(id, () => void core.integrity.corruptionHandler.requestRepair().catch(() => {}));
        }
        times.set(id, (times.get(id) ?? new Set<bigint>()).add(scrubTimeUs));
      }
      return cluster.members.every((id) => cluster.find(id) !== undefined && (times.get(id)?.size ?? 0) >= 3);
    };
  }

  #isLearner(member: MemberId): boolean {
    return this.#world.cluster.find(member)?.member.state.membership.get(member)?.isLearner ?? false;
  }

  /** Writes at a member until a write succeeds. */
  #untilWritten(member: MemberId): () => boolean {
    const state = { isAsking: false, isDone: false };
    return () => {
      if (!state.isAsking && !state.isDone) {
        state.isAsking = true;
        this.#work.putAt(member, keyName(0), (isDone) => {
          state.isAsking = false;
          state.isDone = isDone;
        });
      }
      return state.isDone;
    };
  }

  #checkEnd(): void {
    this.#log.close();
    this.#locks?.check();
    const { revisions, base } = this.#world.truth;
    const past = new PastStates(revisions, base);
    for (const watcher of this.#watchers) watcher.check(revisions, past);
    this.#mixed.check(past);
    const { sightings } = this.#log;
    // A new member serves stale reads at revision 1 until it has caught up. The base has no keys either.
    const operations = this.#log.operations.map((operation) => {
      const { isSerializable, outcome } = operation;
      const isBeforeBase = isSerializable === true && outcome.kind === "done" && outcome.revision === 1;
      return isBeforeBase ? { ...operation, outcome: { ...outcome, revision: base } } : operation;
    });
    const [fault] = checkHistory({ operations, revisions, sightings, base });
    if (fault !== undefined) {
      const { rule, revision, operation, text } = fault;
      throw new SimFailure(`strictly serializable, ${rule}`, `revision ${revision}, operation ${operation}: ${text}`);
    }
  }

  async #checkSharing(): Promise<void> {
    const { cluster, truth } = this.#world;
    const voters = cluster.running.filter((id) => !this.#isLearner(id));
    await this.#sharing.check(voters, new PastStates(truth.revisions, truth.base).at(truth.revision));
  }

  async #checkRestores(): Promise<void> {
    const { archive, cluster, truth } = this.#world;
    const directory = mkdtempSync(join(tmpdir(), "quorate-sim-restore-"));
    try {
      const history = { revisions: truth.revisions, past: new PastStates(truth.revisions, truth.base) };
      for (const snapshot of this.#maintenance.snapshots.slice(-2)) {
        await checkRestored(snapshot, directory, history);
        this.#restored.restoredSnapshots++;
      }
      if (archive === undefined) return;
      for (let waitedMs = 0; !(await archive.has(truth.revision)); waitedMs += 500) {
        if (waitedMs > convergenceMs) throw new SimFailure("converges", "the backup lacks the last revision");
        await this.#advance(500);
      }
      const { hash } = await cluster.finished(
        this.#member(cluster.running[0] as MemberId).state.mvcc.hashKv(undefined),
      );
      await archive.verify(directory, hash);
      this.#restored.restoredBackups++;
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  }

  #member(id: MemberId): { state: { mvcc: Mvcc; lessor: Lessor } } {
    return this.#world.cluster.get(id).member;
  }

  #describe(): string {
    return this.#world.cluster.members
      .map((id) => {
        const process = this.#world.cluster.find(id);
        if (process === undefined) return `${id} is down`;
        const { leader, term, commit, applied } = process.member.core.raftStatus();
        return `${id}: leader ${leader} term ${term} commit ${commit} applied ${applied}`;
      })
      .join("; ");
  }

  #failureOf(error: unknown): NonNullable<RunResult["failure"]> {
    const atMs = this.#world.nowMs();
    if (error instanceof SimFailure) return { rule: error.rule, text: error.message, atMs };
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    return { rule: `crash: ${text.split("\n")[0]}`, text, atMs };
  }

  #counts(): RunCounts {
    const { truth, cluster } = this.#world;
    return {
      simulatedMs: this.#world.nowMs(),
      operations: this.#work.counts.asked,
      done: this.#work.counts.done,
      revisions: truth.revision - truth.base + 1,
      events: this.#watchers.reduce((sum, { events }) => sum + events, 0),
      fragments: this.#watchers.reduce((sum, { fragments }) => sum + fragments, 0),
      elections: truth.elections,
      ...this.#nemesis.counts,
      ...this.#nemesis.corruptions.counts,
      badDisks: this.#nemesis.disks.count,
      snapshots: cluster.network.counts.snapshots,
      expirations: this.#leases.expirations,
      guestsHeard: this.#rooms.counts.heard,
      guestsDenied: this.#rooms.counts.denied,
      ...this.#mixed.counts,
      ...this.#flood.counts,
      ...this.#maintenance.counts,
      ...this.#sharing.counts,
      ...this.#restored,
      ...this.#world.runtimes.counts,
      ...this.#liveness?.counts,
      ...this.#world.witness?.counts,
      ...this.#witness?.counts,
      ...this.#locks?.counts,
    };
  }
}

type Mvcc = {
  applied: { index: number };
  hash(): Promise<number>;
  hashKv(revision: undefined): Promise<{ hash: number; compactRevision: number | undefined; hashRevision: number }>;
};
type Lessor = { size: number };
