import type { LogIndex, Term } from "@quorate/common";
import type { Context } from "./context.js";
import type { Driver } from "./driver.js";
import { electionTicks } from "./options.js";
import type { PeerReport } from "./peers.js";
import { ReplicaError } from "./replica-error.js";
import { currentMembers, type MemberRecord, type MemberList, votersIn } from "./member-list.js";
import { takeSnapshot } from "./snapshots.js";

type Reports = ReadonlyMap<string, PeerReport>;

/** The polling interval of a member without a leader. A member without data polls at every tick. */
const pollTicks = electionTicks / 2;
/** The polling interval for processes that are in the `members` option but not in this cluster. */
const unknownPeerPollTicks = 3 * electionTicks;

/**
 * Polls the other processes while this one has no data or no leader. Their status reports, whose `roster` is the member
 * list, let it bootstrap the cluster, learn that it was removed, and explain in timeout errors why requests do not
 * complete.
 */
export class Discovery {
  readonly #context: Context;
  readonly #driver: Driver;
  readonly #removed: (mayStop: boolean) => void;
  readonly #id: string;
  readonly #stopping = new AbortController();
  /** The peers that were already reported as belonging to another cluster. */
  readonly #reportedForeignPeers = new Set<string>();
  #ticks = 0;
  /** The obstacles that the last poll found, as phrases for `explain`. */
  #problems: string[] = [];
  #isPolling = false;
  /** Whether the warning that this member has lost its data was emitted. */
  #hasWarned = false;
  /** The bootstrap of the cluster, which `stop` waits for. */
  #creating: Promise<void> | undefined;

  /**
   * @param removed called when this member learns of its removal. `mayStop` is true once the others no longer need its
   * vote.
   */
  constructor(context: Context, driver: Driver, removed: (mayStop: boolean) => void) {
    this.#context = context;
    this.#driver = driver;
    this.#removed = removed;
    this.#id = String(context.storage.id);
  }

  /** Why requests are not being answered, as far as this member can tell. */
  explain(): string {
    const { node, applier } = this.#driver;
    if (applier.adoption !== undefined && node.leader !== undefined)
      return `the members are adopting the state of "${applier.adoption.source.name}"`;
    if (applier.isPaused && applier.adoption === undefined) return "the machine is taking or restoring a snapshot";
    if (this.#context.storage.snapshot === undefined)
      return ["this member has no data yet", ...this.#problems].join("; ");
    if (node.leader === undefined) return ["the cluster has no leader", ...this.#problems].join("; ");
    return "the leader or this member is too slow";
  }

  tick(): void {
    const { leaderlessTicks, applier } = this.#driver;
    const isMember = this.#context.storage.snapshot !== undefined && !this.#isRemovedIn(applier.roster);
    if (isMember && leaderlessTicks < pollTicks) this.#problems = [];
    else if (!this.#isPolling && (!isMember || leaderlessTicks % pollTicks === 0)) this.#startPoll();
    if (isMember && ++this.#ticks % unknownPeerPollTicks === 0) {
      for (const [name] of this.#driver.peers.unknownPeers) this.#checkUnknownPeer(name).catch(this.#context.fail);
    }
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#creating?.catch(() => {});
  }

  #startPoll(): void {
    this.#isPolling = true;
    this.#pollPeers()
      .catch(this.#context.fail)
      .finally(() => {
        this.#isPolling = false;
      });
  }

  async #pollPeers(): Promise<void> {
    const { settings, storage } = this.#context;
    const { peers, applier } = this.#driver;
    const members = currentMembers(applier.roster).map(({ name }) => name);
    const names = members.length > 0 ? members : [...settings.addresses.keys()].sort();
    const responses = await Promise.all(names.map(async (name) => [name, await peers.requestReport(name)] as const));
    if (this.#stopping.signal.aborted) return;
    const reports = new Map<string, PeerReport>();
    this.#problems = [];
    for (const [name, response] of responses) {
      if (typeof response === "string") this.#problems.push(response);
      else reports.set(name, response);
    }
    if (storage.snapshot !== undefined) return this.#checkMembership(reports, storage.snapshot.cluster);
    const withData = [...reports.values()].filter(({ cluster }) => cluster !== undefined);
    if (withData.length > 0) return this.#explainWait(latestMemberList(withData));
    // `configured` lists the names in that process's `members` option.
    for (const [name, { configured }] of reports) {
      if (JSON.stringify(configured) !== JSON.stringify(names)) this.#problems.push(`"${name}" lists other members`);
    }
    // Every member must confirm that it has no data. A majority could consist of members that have lost theirs.
    if (this.#problems.length > 0) this.#problems.push("all members must be running to create the cluster");
    else if (names[0] === settings.name) {
      this.#creating = this.#createCluster(reports);
      await this.#creating;
    }
  }

  async #createCluster(reports: Reports): Promise<void> {
    const roster = [...reports].map(([name, { id }]): MemberRecord => {
      const address = this.#context.settings.addresses.get(name) as string;
      return { id, name, address, role: "voter", epoch: 0, sequence: 0 };
    });
    const header = { index: 1 as LogIndex, term: 1 as Term, cluster: this.#id, roster };
    this.#driver.createCluster(await takeSnapshot(this.#context, header, { signal: this.#stopping.signal }));
  }

  /** Explains why this process, which has no data, has not been able to join the existing cluster. */
  #explainWait(roster: MemberList): void {
    const { name, directory } = this.#context.settings;
    const record = currentMembers(roster).find((member) => member.name === name);
    if (this.#isRemovedIn(roster)) this.#problems = [`it was removed; empty ${directory} before it is added again`];
    else if (record === undefined) this.#problems = [`call addMember("${name}", address) on a member of the cluster`];
    else if (record.id !== this.#id) {
      const problem = `the cluster knows "${name}" with other data than ${directory}; call removeMember and then addMember on another member`;
      this.#problems = [problem];
      if (!this.#hasWarned) this.#context.warn(new ReplicaError("replica/data-lost", problem));
      this.#hasWarned = true;
    }
  }

  #checkMembership(reports: Reports, cluster: string): void {
    const { node, applier } = this.#driver;
    for (const { name, id } of currentMembers(applier.roster)) {
      if ((reports.get(name)?.id ?? id) !== id) this.#problems.push(`"${name}" has lost its data`);
      else if ((reports.get(name)?.cluster ?? cluster) !== cluster)
        this.#problems.push(`"${name}" was recovered into a new cluster`);
    }
    // The reports of the members that have applied this member's removal.
    const informed = [...reports.values()].filter((one) => one.cluster === cluster && this.#isRemovedIn(one.roster));
    if (informed.length === 0) return;
    const voters = votersIn(latestMemberList(informed));
    const informedVoters = voters.filter(({ id }) => informed.some((report) => report.id === id));
    this.#removed(2 * informedVoters.length > voters.length && !node.isLeader);
  }

  /** Members that were first started without each other have created separate clusters, which never merge. */
  async #checkUnknownPeer(name: string): Promise<void> {
    const { settings, storage, warn } = this.#context;
    const report = await this.#driver.peers.requestReport(name);
    if (typeof report === "string" || this.#stopping.signal.aborted || this.#reportedForeignPeers.has(name)) return;
    if (report.cluster === undefined || report.cluster === storage.snapshot?.cluster) return;
    this.#reportedForeignPeers.add(name);
    const problem = `"${name}" belongs to another cluster than ${settings.directory}, and shares no commands with it`;
    warn(new ReplicaError("replica/other-cluster", `${problem}; empty one side's directories, and call addMember`));
  }

  #isRemovedIn(roster: MemberList): boolean {
    return roster.some(({ id, role }) => id === this.#id && role === "removed");
  }
}

function latestMemberList(reports: readonly PeerReport[]): MemberList {
  return reports.reduce((latest, report) => (report.applied > latest.applied ? report : latest)).roster;
}
