import type { MemberId, Term } from "@quorate/common";
import type { Span } from "@quorate/common/internal";
import type { MemberFiles } from "@quorate/datadir";
import type { RaftEvent, RaftInput } from "@quorate/raft";
import type { CorePorts } from "../contract/core-options.js";
import type { InputQueue } from "../contract/input-queue.js";
import { currentVoters, type Voters } from "../contract/quorum.js";
import { thresholds } from "../contract/thresholds.js";
import { PeerRequestKind, type PeerRequests } from "../peers/peer-requests.js";
import { claimFactsOf, type FactDependencies } from "./claim-facts.js";
import {
  actsAlone,
  type ClaimInput,
  type ClaimObstacle,
  type ClaimState,
  type ClaimIntent,
  findObstacle,
  stepClaims,
  sharedQuorumState,
  type WitnessRecord,
} from "./claims.js";
import { fromJson, toJson } from "./read-back.js";
import type { StoredRecord } from "./record-format.js";
import { WitnessRetirement } from "./retirement.js";
import { type CheckDependencies, differentStores, StoreCheck } from "./store-check.js";
import { VerifiedStore } from "./verified-store.js";
import { WitnessClient } from "./witness-client.js";
import { WitnessLink } from "./witness-link.js";

/**
 * In periods (about one election timeout each). The leader renews the record this often, which limits the age of a
 * restored disk that passes as current.
 */
const renewEveryPeriods = 3600;
/** In periods: the longest that a stop waits for a release. */
const stopWaitPeriodsMax = 3;

/** A reason for which a claim in the store that this member sees might not exclude a claim by its peer. */
type StoreObstacle = "different-stores" | "unverified-store";

export type WitnessReport = Readonly<{
  url: string;
  id: string;
  /** The last record that was read. */
  record: StoredRecord | undefined;
  /** Why the last access or check failed, and the time since the last one that succeeded. */
  problem: string | undefined;
  checkedAgoMs: number | undefined;
  /** This member is a quorum by itself. */
  isAlone: boolean;
  obstacle: ClaimObstacle | StoreObstacle | undefined;
  /** Why the other voter has not recently read back what this one has stored. */
  unverified: string | undefined;
  /** The end of this member's log. */
  lastIndex: number;
}>;

type Dependencies = FactDependencies &
  CheckDependencies &
  Readonly<{
    files: Pick<MemberFiles, "read" | "write">;
    peerRequests: Pick<PeerRequests, "register">;
    inputQueue: Pick<InputQueue, "push" | "stepNow">;
    /** The decisions and observations of `AvailabilityMachine` at its last tick. */
    machine: Readonly<{ claimIntent: ClaimIntent; peers: readonly Readonly<{ id: MemberId; grade: string }>[] }>;
    /** Called when a claim has made this member a quorum by itself. */
    claimed(term: number): void;
    /** Called before a release, after which the peer may claim without having confirmed this leader's lease. */
    releasing(): void;
  }>;
type Timing = Readonly<{ heartbeatMs: number; periodMs: number }>;

/**
 * Runs the witness protocol of `claims.ts`, by which one of two voters claims the right to continue alone. It reads and
 * creates the witness's records, and notifies Raft when this member is a quorum by itself.
 */
export class ClaimKeeper {
  readonly totals = { claims: 0, releases: 0, failures: 0 };
  readonly #dependencies: Dependencies;
  readonly #timing: Timing;
  readonly #ports: CorePorts;
  /** Makes the calls to the witness. Undefined if the cluster has none. */
  #link: WitnessLink | undefined;
  /** Verifies that both voters see the same store. */
  #check: StoreCheck | undefined;
  /** Writes the final record of a witness that has been removed. */
  #retirement: WitnessRetirement | undefined;
  #state: ClaimState = sharedQuorumState;
  #span: Span | undefined;
  /** The number of the latest record, and when this member first saw it. */
  #latestSeen = { number: -1, atMs: 0 };
  #loggedRecordNumber = -1;
  #stopping: Promise<void> | undefined;

  constructor(dependencies: Dependencies, timing: Timing, ports: CorePorts) {
    this.#dependencies = dependencies;
    this.#timing = timing;
    this.#ports = ports;
    this.membersChanged();
    dependencies.peerRequests.register(PeerRequestKind.witnessReadBack, async (payload, from) => {
      const check = from === this.#peer ? this.#check : undefined;
      return toJson(
        (await check?.respond(fromJson(payload), from)) ?? { error: "it has not applied the latest change" },
      );
    });
  }

  /** The voters, and the one that is, or may be, a quorum by itself. */
  get voters(): Voters {
    const { raft } = this.#dependencies;
    const voters = currentVoters(raft);
    const peer = this.#peer;
    if (peer === undefined || voters.soloVoter !== undefined) return voters;
    const isCutOff = this.#link?.problem !== undefined && !raft.isLeader && !this.#isReachable(peer);
    return isCutOff || this.#namesOnly(peer) ? { ...voters, soloVoter: peer } : voters;
  }

  /** The witness's state as `ClaimPolicy` needs it. Undefined without a witness. */
  get policyFacts(): Readonly<{ namesOnlySelf: boolean }> | undefined {
    return this.#link && { namesOnlySelf: this.#namesOnly(this.#dependencies.raft.id) };
  }

  /** Resolves to the error, if the final record of the most recently removed witness could not be written. */
  get retired(): Promise<string | undefined> {
    return this.#retirement?.outcome ?? Promise.resolve(undefined);
  }

  /** Reads and checks the witness now. It never rejects. */
  async check(): Promise<void> {
    this.#updatePeer();
    await Promise.all([this.#check?.runNow(), this.#read({ testsWrite: true })]);
  }

  report(): WitnessReport | undefined {
    if (this.#link === undefined) return undefined;
    const { client, problem, reachedAtMs } = this.#link;
    const { raft, log } = this.#dependencies;
    return {
      ...client.address,
      record: client.latest,
      problem: problem ?? (this.#storesDiffer ? differentStores : this.#check?.problem),
      checkedAgoMs: reachedAtMs === undefined ? undefined : this.#nowMs - reachedAtMs,
      isAlone: raft.isActingAlone,
      obstacle: this.#storesDiffer
        ? "different-stores"
        : client.latest && (findObstacle(client.latest, claimFactsOf(this.#dependencies)) ?? this.#storeObstacle),
      unverified: this.#peer === undefined ? undefined : this.#check?.unverified,
      lastIndex: log.lastIndex,
    };
  }

  /** A change of the members or a snapshot has been applied. */
  membersChanged(): void {
    const { state, inputQueue, files } = this.#dependencies;
    const { witness } = state.membership;
    if (witness?.id === this.#link?.client.address.id) return;
    if (this.#link !== undefined) {
      inputQueue.push({ kind: "stop-acting-alone" });
      this.#setState(sharedQuorumState);
      this.#retirement?.stop();
      this.#retirement = new WitnessRetirement(this.#link.client, this.#ports);
    }
    const { periodMs } = this.#timing;
    const client = witness && new WitnessClient(witness, state, thresholds.time.pause * periodMs, this.#ports);
    const failed = (): void => void this.totals.failures++;
    const ports = { ...this.#ports, failed };
    this.#link = client && new WitnessLink(client, state.member, periodMs, ports);
    const verified = witness && new VerifiedStore(witness.id, files, ports.logger);
    this.#check =
      this.#link && verified && new StoreCheck(this.#link, verified, state.member, this.#dependencies, ports);
    this.#latestSeen = { number: -1, atMs: 0 };
  }

  ticked(): void {
    this.#advance();
  }

  handleRaftEvent(event: RaftEvent): void {
    if (event.kind === "vote-counted" && this.#state.stage === "campaigning") this.#ports.turn(() => this.#advance());
  }

  /**
   * Whether this input must be dropped. A rejected vote or another campaign would void the claim that a candidate
   * awaits.
   */
  shouldDrop(input: RaftInput): boolean {
    if (!("record" in this.#state)) return false;
    const isRejection = input.kind === "message" && input.message.kind === "vote-response" && !input.message.isGranted;
    if (!isRejection && input.kind !== "tick" && input.kind !== "campaign") return false;
    return this.#dependencies.raft.status().role === "candidate";
  }

  /** Ends all claiming, and waits a moment for a record that lets a running peer continue without this member. */
  prepareStop(): Promise<void> {
    this.#stopping ??= this.#awaitRelease();
    return this.#stopping;
  }

  stop(): void {
    this.#setState(sharedQuorumState);
    this.#link?.client.close();
    this.#link = undefined;
    this.#check = undefined;
    this.#retirement?.stop();
  }

  async #awaitRelease(): Promise<void> {
    const peer = this.#peer;
    const untilMs = this.#nowMs + stopWaitPeriodsMax * this.#timing.periodMs;
    while (peer !== undefined && this.#isReachable(peer) && this.#nowMs < untilMs) {
      await this.#read({ testsWrite: false });
      const link = this.#link;
      if (link === undefined || link.problem !== undefined) return;
      if (this.#state.stage === "together" && link.client.latest?.members.includes(peer) === true) return;
      await new Promise<void>((resolve) => this.#ports.clock.after(this.#timing.heartbeatMs, resolve));
    }
  }

  async #read(options: { testsWrite: boolean }): Promise<void> {
    await this.#link?.read(options);
    this.#advance();
  }

  get #nowMs(): number {
    return this.#ports.clock.monotonicMs();
  }

  /** The other voter, if there is a witness and this member is one of two voters. */
  get #peer(): MemberId | undefined {
    const { id, confState } = this.#dependencies.raft;
    if (this.#link === undefined || confState.voters.length !== 2 || !confState.voters.includes(id)) return undefined;
    return confState.voters.find((voter) => voter !== id);
  }

  /** Each voter could claim in its own store, so neither does. */
  get #storesDiffer(): boolean {
    return this.#link?.mismatch.isKnown(this.#peer) === true;
  }

  get #storeObstacle(): StoreObstacle | undefined {
    if (this.#storesDiffer) return "different-stores";
    return this.#check?.isStoreVerified === true ? undefined : "unverified-store";
  }

  #updatePeer(): void {
    const peer = this.#peer;
    this.#check?.setPeer(peer !== undefined && this.#isReachable(peer) ? peer : undefined);
  }

  #isReachable(peer: MemberId): boolean {
    return this.#dependencies.machine.peers.some(({ id, grade }) => id === peer && grade !== "cut");
  }

  #namesOnly(member: MemberId): boolean {
    const members = this.#link?.client.latest?.members;
    return members?.length === 1 && members[0] === member;
  }

  /** Takes the next step of the protocol, or starts a read or a check of the witness if one is due. */
  #advance(): void {
    const { raft, machine } = this.#dependencies;
    const link = this.#link;
    if (link === undefined) return;
    this.#updatePeer();
    const mayClaim = this.#stopping === undefined && this.#storeObstacle === undefined;
    if (this.#state.stage === "campaigning" && !mayClaim) this.#setState(sharedQuorumState);
    if (this.#state.stage === "campaigning") return this.#step({ kind: "vote-stored" });
    if (this.#state.stage === "alone" && !raft.isActingAlone) this.#setState(sharedQuorumState);
    if (link.isBusy || this.#state.stage === "creating") return;
    const intent = machine.claimIntent;
    const goal = this.#goal(link, intent);
    const latest = link.fresh;
    // Stop acting alone before the release, so that writes wait for the peer. A release that times out may still take
    // effect.
    if (goal === "release" && latest !== undefined && raft.isActingAlone) this.#step({ kind: "rejoin" });
    if (goal === "claim" && latest !== undefined && !mayClaim) this.#logObstacle(latest, this.#storeObstacle);
    else if (goal !== undefined && latest !== undefined) this.#step({ kind: goal, latest });
    if ("record" in this.#state) return;
    const peer = this.#peer;
    // A change of this label, which is empty while all is well, makes the link read the witness more often.
    const trouble = goal ?? (intent === "watch" || (peer !== undefined && this.#namesOnly(peer)) ? "watch" : "");
    // A check begins with a read and a test of a write, for which a claim would have to wait.
    if ((goal !== "claim" && intent !== "watch") || this.#storeObstacle !== undefined) this.#check?.runIfDue();
    if (!link.isBusy && link.isReadDue(trouble, raft.term)) void this.#read({ testsWrite: false });
  }

  /** The kind of record that this member should create now, if any. */
  #goal(link: WitnessLink, intent: ClaimIntent): "claim" | "release" | undefined {
    const { raft, progress } = this.#dependencies;
    const isStopping = this.#stopping !== undefined;
    if (intent === "claim") return isStopping || raft.isActingAlone ? undefined : "claim";
    const { latest } = link.client;
    if (latest === undefined || !(intent === "release" || (intent === "may-release" && isStopping))) return undefined;
    if (latest.number !== this.#latestSeen.number) this.#latestSeen = { number: latest.number, atMs: this.#nowMs };
    const isOld = this.#nowMs - this.#latestSeen.atMs > renewEveryPeriods * this.#timing.periodMs;
    const namesVoters = raft.confState.voters.every((id) => latest.members.includes(id));
    const isDue = !namesVoters || (isOld && progress.applied.index > latest.position.index);
    return isDue ? "release" : undefined;
  }

  /** Raft is stepped directly, so that no other input comes between the facts and what follows from them. */
  #step(input: ClaimInput): void {
    const { raft, inputQueue } = this.#dependencies;
    const facts = claimFactsOf(this.#dependencies);
    const { state, action } = stepClaims(this.#state, input, facts);
    this.#setState(state, input.kind === "created" ? "created" : "failed");
    if (actsAlone(state, facts) !== raft.isActingAlone)
      raft.step(raft.isActingAlone ? { kind: "stop-acting-alone" } : { kind: "act-alone", term: facts.term as Term });
    if (action?.kind === "campaign") raft.step({ kind: "campaign", skipsPreVote: true });
    if (input.kind === "claim") this.#logObstacle(input.latest, findObstacle(input.latest, facts));
    if (input.kind === "created") this.#created(input.record);
    inputQueue.stepNow();
    if (action?.kind === "create") void this.#create(action.record);
  }

  async #create(record: WitnessRecord): Promise<void> {
    if (record.members.length > 1) this.#dependencies.releasing();
    const isStored = await this.#link?.append(record);
    const isCreated = isStored && (record.members.length > 1 || this.#check?.isStoreVerified);
    if (this.#link?.client.address.id === record.witness)
      this.#step({ kind: isCreated ? "created" : "failed", record });
  }

  #created({ number, term, members }: WitnessRecord): void {
    const fields = { "witness-record": number, "raft.term": term };
    if (members.length > 1) {
      this.totals.releases++;
      this.#ports.logger.info("the witness names both voters; either may fail", fields);
      return;
    }
    this.totals.claims++;
    this.#ports.logger.warn("claimed at the witness; the other voter cannot continue without this member", fields);
    if (this.#dependencies.raft.isActingAlone) this.#dependencies.claimed(term);
  }

  /** Without a quorum no user can log in, so the log may be the only place where an operator finds the reason. */
  #logObstacle({ number, position }: WitnessRecord, obstacle: WitnessReport["obstacle"]): void {
    if (obstacle === undefined || this.#loggedRecordNumber === number) return;
    this.#loggedRecordNumber = number;
    const message =
      "cannot claim at the witness, and waits for the other voter; --force-new-cluster would lose the writes that it has acknowledged alone";
    const { lastIndex } = this.#dependencies.log;
    const fields = { "witness-record": number, "witness-index": position.index, "last-index": lastIndex };
    this.#ports.logger.warn(message, { reason: obstacle, ...fields });
  }

  /** A span lasts from the decision to the witness's response. */
  #setState(state: ClaimState, outcome = "failed"): void {
    this.#state = state;
    if ("record" in state) {
      const { members, number, term } = state.record;
      const attributes = { "witness.record": number, "raft.term": term };
      const { tracer } = this.#ports;
      this.#span ??=
        members.length === 1
          ? tracer?.startSpan("core.witness-claim", { root: true, attributes })
          : tracer?.startSpan("core.witness-release", { root: true, attributes });
      return;
    }
    this.#span?.setAttribute("outcome", outcome).end();
    this.#span = undefined;
  }
}
