import type { MemberId, Term } from "@quorate/common";
import type { Span } from "@quorate/common/internal";
import type { MemberFiles } from "@quorate/datadir";
import type { RaftEvent, RaftInput } from "@quorate/raft";
import type { CorePorts } from "../contract/core-options.js";
import type { Inbox } from "../contract/inbox.js";
import { currentVoters, type Voters } from "../contract/quorum.js";
import { thresholds } from "../contract/thresholds.js";
import { PeerQuestion, type PeerQuestions } from "../peers/peer-questions.js";
import { claimFactsOf, type FactParts } from "./claim-facts.js";
import {
  actsAlone,
  type ClaimInput,
  type ClaimObstacle,
  type ClaimState,
  type ClaimWish,
  findObstacle,
  stepClaims,
  together,
  type WitnessRecord,
} from "./claims.js";
import { fromJson, toJson } from "./read-back.js";
import type { StoredRecord } from "./record-format.js";
import { Retirement } from "./retirement.js";
import { type CheckParts, differentStores, StoreCheck } from "./store-check.js";
import { VerifiedStore } from "./verified-store.js";
import { WitnessClient } from "./witness-client.js";
import { WitnessLink } from "./witness-link.js";

/**
 * In periods (about one election timeout each). The leader renews the record this often, which limits the age of a
 * restored disk that passes as current.
 */
const renewEvery = 3600;
/** In periods: the longest that a stop waits for a release. */
const stopWaitMax = 3;

/** A reason for which a claim in the store that this member sees might not exclude a claim by its peer. */
type StoreObstacle = "different-stores" | "unverified-store";

export type WitnessReport = Readonly<{
  url: string;
  id: string;
  /** The last one read. */
  record: StoredRecord | undefined;
  /** Why the last access or check failed, and the time since the last one that succeeded. */
  problem: string | undefined;
  checkedAgoMs: number | undefined;
  /** This member is a quorum by itself. */
  isAlone: boolean;
  obstacle: ClaimObstacle | StoreObstacle | undefined;
  /** Why the other voter has not recently read back what this one has stored. */
  unverified: string | undefined;
  lastIndex: number;
}>;

type Parts = FactParts &
  CheckParts &
  Readonly<{
    files: Pick<MemberFiles, "read" | "write">;
    questions: Pick<PeerQuestions, "register">;
    inbox: Pick<Inbox, "push" | "stepNow">;
    /** The decisions and observations of `AvailabilityMachine` at its last tick. */
    machine: Readonly<{ claimWish: ClaimWish; peers: readonly Readonly<{ id: MemberId; grade: string }>[] }>;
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
  readonly #parts: Parts;
  readonly #timing: Timing;
  readonly #ports: CorePorts;
  #link: WitnessLink | undefined;
  #check: StoreCheck | undefined;
  #retirement: Retirement | undefined;
  #state: ClaimState = together;
  #span: Span | undefined;
  /** The number of the latest record, and when this member first saw it. */
  #seen = { number: -1, atMs: 0 };
  #explained = -1;
  #stopping: Promise<void> | undefined;

  constructor(parts: Parts, timing: Timing, ports: CorePorts) {
    this.#parts = parts;
    this.#timing = timing;
    this.#ports = ports;
    this.membersChanged();
    parts.questions.register(PeerQuestion.witnessReadBack, async (body, from) => {
      const check = from === this.#peer ? this.#check : undefined;
      return toJson((await check?.answer(fromJson(body), from)) ?? { error: "it has not applied the latest change" });
    });
  }

  /** The voters, and the one that is, or may be, a quorum by itself. */
  get voters(): Voters {
    const { raft } = this.#parts;
    const voters = currentVoters(raft);
    const peer = this.#peer;
    if (peer === undefined || voters.alone !== undefined) return voters;
    const isCutOff = this.#link?.problem !== undefined && !raft.isLeader && !this.#hears(peer);
    return isCutOff || this.#namesOnly(peer) ? { ...voters, alone: peer } : voters;
  }

  /** The witness's state as `ClaimPolicy` needs it. Undefined without a witness. */
  get standing(): Readonly<{ namesOnlySelf: boolean }> | undefined {
    return this.#link && { namesOnlySelf: this.#namesOnly(this.#parts.raft.id) };
  }

  /** Resolves to the error, if the final record of the most recently removed witness could not be written. */
  get retired(): Promise<string | undefined> {
    return this.#retirement?.outcome ?? Promise.resolve(undefined);
  }

  /** Reads and checks the witness now. It never rejects. */
  async check(): Promise<void> {
    this.#notePeer();
    await Promise.all([this.#check?.runNow(), this.#read({ testsWrite: true })]);
  }

  report(): WitnessReport | undefined {
    if (this.#link === undefined) return undefined;
    const { client, problem, reachedAtMs } = this.#link;
    const { raft, log } = this.#parts;
    return {
      ...client.address,
      record: client.latest,
      problem: problem ?? (this.#differs ? differentStores : this.#check?.problem),
      checkedAgoMs: reachedAtMs === undefined ? undefined : this.#nowMs - reachedAtMs,
      isAlone: raft.isActingAlone,
      obstacle: this.#differs
        ? "different-stores"
        : client.latest && (findObstacle(client.latest, claimFactsOf(this.#parts)) ?? this.#storeObstacle),
      unverified: this.#peer === undefined ? undefined : this.#check?.unverified,
      lastIndex: log.lastIndex,
    };
  }

  /** A change of the members or a snapshot has been applied. */
  membersChanged(): void {
    const { state, inbox, files } = this.#parts;
    const { witness } = state.membership;
    if (witness?.id === this.#link?.client.address.id) return;
    if (this.#link !== undefined) {
      inbox.push({ kind: "stop-acting-alone" });
      this.#enter(together);
      this.#retirement?.stop();
      this.#retirement = new Retirement(this.#link.client, this.#ports);
    }
    const { periodMs } = this.#timing;
    const client = witness && new WitnessClient(witness, state, thresholds.time.pause * periodMs, this.#ports);
    const failed = (): void => void this.totals.failures++;
    const ports = { ...this.#ports, failed };
    this.#link = client && new WitnessLink(client, state.member, periodMs, ports);
    const verified = witness && new VerifiedStore(witness.id, files, ports.logger);
    this.#check = this.#link && verified && new StoreCheck(this.#link, verified, state.member, this.#parts, ports);
    this.#seen = { number: -1, atMs: 0 };
  }

  ticked(): void {
    this.#advance();
  }

  noted(event: RaftEvent): void {
    if (event.kind === "vote-counted" && this.#state.stage === "campaigning") this.#ports.turn(() => this.#advance());
  }

  /**
   * Whether this input must be dropped. A rejected vote or another campaign would void the claim that a candidate
   * awaits.
   */
  drops(input: RaftInput): boolean {
    if (!("record" in this.#state)) return false;
    const isRefusal = input.kind === "message" && input.message.kind === "vote-response" && !input.message.isGranted;
    if (!isRefusal && input.kind !== "tick" && input.kind !== "campaign") return false;
    return this.#parts.raft.status().role === "candidate";
  }

  /** Ends all claiming, and waits a moment for a record that lets a running peer continue without this member. */
  prepareStop(): Promise<void> {
    this.#stopping ??= this.#awaitRelease();
    return this.#stopping;
  }

  stop(): void {
    this.#enter(together);
    this.#link?.client.close();
    this.#link = undefined;
    this.#check = undefined;
    this.#retirement?.stop();
  }

  async #awaitRelease(): Promise<void> {
    const peer = this.#peer;
    const untilMs = this.#nowMs + stopWaitMax * this.#timing.periodMs;
    while (peer !== undefined && this.#hears(peer) && this.#nowMs < untilMs) {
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
    const { id, confState } = this.#parts.raft;
    if (this.#link === undefined || confState.voters.length !== 2 || !confState.voters.includes(id)) return undefined;
    return confState.voters.find((voter) => voter !== id);
  }

  /** Each voter could claim in its own store, so neither does. */
  get #differs(): boolean {
    return this.#link?.mismatch.isKnown(this.#peer) === true;
  }

  get #storeObstacle(): StoreObstacle | undefined {
    if (this.#differs) return "different-stores";
    return this.#check?.isStoreVerified === true ? undefined : "unverified-store";
  }

  #notePeer(): void {
    const peer = this.#peer;
    this.#check?.notePeer(peer !== undefined && this.#hears(peer) ? peer : undefined);
  }

  #hears(peer: MemberId): boolean {
    return this.#parts.machine.peers.some(({ id, grade }) => id === peer && grade !== "cut");
  }

  #namesOnly(member: MemberId): boolean {
    const members = this.#link?.client.latest?.members;
    return members?.length === 1 && members[0] === member;
  }

  #advance(): void {
    const { raft, machine } = this.#parts;
    const link = this.#link;
    if (link === undefined) return;
    this.#notePeer();
    const mayClaim = this.#stopping === undefined && this.#storeObstacle === undefined;
    if (this.#state.stage === "campaigning" && !mayClaim) this.#enter(together);
    if (this.#state.stage === "campaigning") return this.#step({ kind: "vote-stored" });
    if (this.#state.stage === "alone" && !raft.isActingAlone) this.#enter(together);
    if (link.isBusy || this.#state.stage === "creating") return;
    const wish = machine.claimWish;
    const goal = this.#goal(link, wish);
    const latest = link.fresh;
    // Stop acting alone before the release, so that writes wait for the peer. A release that times out may still take
    // effect.
    if (goal === "release" && latest !== undefined && raft.isActingAlone) this.#step({ kind: "rejoin" });
    if (goal === "claim" && latest !== undefined && !mayClaim) this.#explainWait(latest, this.#storeObstacle);
    else if (goal !== undefined && latest !== undefined) this.#step({ kind: goal, latest });
    if ("record" in this.#state) return;
    const peer = this.#peer;
    const trouble = goal ?? (wish === "watch" || (peer !== undefined && this.#namesOnly(peer)) ? "watch" : "");
    // A check begins with a read and a test of a write, for which a claim would have to wait.
    if ((goal !== "claim" && wish !== "watch") || this.#storeObstacle !== undefined) this.#check?.runIfDue();
    if (!link.isBusy && link.isReadDue(trouble, raft.term)) void this.#read({ testsWrite: false });
  }

  #goal(link: WitnessLink, wish: ClaimWish): "claim" | "release" | undefined {
    const { raft, progress } = this.#parts;
    const isStopping = this.#stopping !== undefined;
    if (wish === "claim") return isStopping || raft.isActingAlone ? undefined : "claim";
    const { latest } = link.client;
    if (latest === undefined || !(wish === "release" || (wish === "may-release" && isStopping))) return undefined;
    if (latest.number !== this.#seen.number) this.#seen = { number: latest.number, atMs: this.#nowMs };
    const isOld = this.#nowMs - this.#seen.atMs > renewEvery * this.#timing.periodMs;
    const namesVoters = raft.confState.voters.every((id) => latest.members.includes(id));
    const isDue = !namesVoters || (isOld && progress.applied.index > latest.position.index);
    return isDue ? "release" : undefined;
  }

  /** Raft is stepped directly, so that no other input comes between the facts and what follows from them. */
  #step(input: ClaimInput): void {
    const { raft, inbox } = this.#parts;
    const facts = claimFactsOf(this.#parts);
    const { state, action } = stepClaims(this.#state, input, facts);
    this.#enter(state, input.kind === "created" ? "created" : "failed");
    if (actsAlone(state, facts) !== raft.isActingAlone)
      raft.step(raft.isActingAlone ? { kind: "stop-acting-alone" } : { kind: "act-alone", term: facts.term as Term });
    if (action?.kind === "campaign") raft.step({ kind: "campaign", skipsPreVote: true });
    if (input.kind === "claim") this.#explainWait(input.latest, findObstacle(input.latest, facts));
    if (input.kind === "created") this.#created(input.record);
    inbox.stepNow();
    if (action?.kind === "create") void this.#create(action.record);
  }

  async #create(record: WitnessRecord): Promise<void> {
    if (record.members.length > 1) this.#parts.releasing();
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
    if (this.#parts.raft.isActingAlone) this.#parts.claimed(term);
  }

  /** Without a quorum no user can log in, so the log may be the only place where an operator finds the reason. */
  #explainWait({ number, position }: WitnessRecord, obstacle: WitnessReport["obstacle"]): void {
    if (obstacle === undefined || this.#explained === number) return;
    this.#explained = number;
    const message =
      "cannot claim at the witness, and waits for the other voter; --force-new-cluster would lose the writes that it has acknowledged alone";
    const { lastIndex } = this.#parts.log;
    const fields = { "witness-record": number, "witness-index": position.index, "last-index": lastIndex };
    this.#ports.logger.warn(message, { reason: obstacle, ...fields });
  }

  /** A span lasts from the decision to the witness's response. */
  #enter(state: ClaimState, outcome = "failed"): void {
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
