import type { Clock, Logger, MemberId, PeerNetwork, SpanContext } from "@quorate/common";
import { formatId } from "@quorate/common/internal";
import { type MemberRecord, memberIdOf } from "@quorate/datadir";
import { MemberCondition } from "@quorate/proto/internal";
import type { ConfChange } from "@quorate/raft";
import {
  addsThirdVoter,
  decodeMemberChanges,
  encodeMemberChange,
  findMemberChangeError,
  type MemberChange,
  type MemberRequest,
  type MemberState,
  type Outcome,
} from "@quorate/state-machine";
import { isLeaving } from "../contract/is-leaving.js";
import type { ReconfigOptions } from "../contract/core-options.js";
import { reachableSinceMs } from "../contract/peer-reach.js";
import type { Voters } from "../contract/quorum.js";
import type { RequestOwner, PendingRequests } from "../contract/pending-requests.js";
import type { Requesters } from "../contract/requesters.js";
import type { OtherMembers } from "../peers/other-members.js";
import { PeerRequestKind } from "../peers/peer-requests.js";
import type { Proposals } from "../propose/proposals.js";
import { checkReconfig } from "./reconfig-guard.js";

/** A member counts as healthy once it has been connected this long, in milliseconds. */
const healthyAfterMs = 5000;

type ChangeRequest = Exclude<MemberRequest, { kind: "promote" }>;
type Ports = Readonly<{ clock: Clock; logger: Logger; network?: PeerNetwork | undefined }>;

/**
 * Handles the membership changes that are requested at this member. It checks that a change does not endanger the
 * quorum, proposes it, and responds when it is applied.
 */
export class ChangeMembers implements RequestOwner {
  readonly #state: MemberState;
  readonly #proposals: Proposals;
  readonly #requests: PendingRequests;
  readonly #requesters: Requesters;
  readonly #otherMembers: OtherMembers;
  readonly #voters: () => Voters;
  readonly #options: ReconfigOptions;
  readonly #ports: Ports;
  /** The callbacks for the outcomes of changes, by the serial of their request. */
  readonly #waiting = new Map<number, (outcome: Outcome) => void>();

  constructor(
    dependencies: {
      state: MemberState;
      proposals: Proposals;
      requests: PendingRequests;
      requesters: Requesters;
      otherMembers: OtherMembers;
      voters(): Voters;
    },
    options: ReconfigOptions,
    ports: Ports,
  ) {
    this.#state = dependencies.state;
    this.#proposals = dependencies.proposals;
    this.#requests = dependencies.requests;
    this.#requesters = dependencies.requesters;
    this.#otherMembers = dependencies.otherMembers;
    this.#voters = dependencies.voters;
    this.#options = options;
    this.#ports = ports;
  }

  /** Handles a client's request. Only the client's deadline limits its wait, although the change may lack a quorum. */
  request(serial: number, request: ChangeRequest, trace?: SpanContext): void {
    const members = this.#otherMembers.ids.filter((id) => reachableSinceMs(this.#ports.network, id) !== undefined);
    const isChecked = this.#options.strictReconfigCheck && request.kind !== "update";
    // While a cluster migrates from etcd, its etcd members cannot be asked for their status.
    if (!isChecked || members.length === 0 || this.#state.compatibility.isMigrating) {
      return this.#checkAndPropose(serial, request, [], trace);
    }
    // A member that is stopping or repairing is connected, but its vote cannot be counted on.
    let isWanted = true;
    const cancel = (): void => {
      isWanted = false;
    };
    this.#requests.register(serial, { cancel, timeOut: () => {} });
    void this.#otherMembers
      .requestAll(PeerRequestKind.condition, new Uint8Array(0), MemberCondition, { members, trace })
      .then((responses) => {
        const leaving = responses.filter(({ response }) => isLeaving(response)).map(({ member }) => member);
        if (isWanted) this.#checkAndPropose(serial, request, leaving, trace);
      });
  }

  #checkAndPropose(serial: number, request: ChangeRequest, leaving: readonly MemberId[], trace?: SpanContext): void {
    const change = this.#changeOf(request);
    const rejection = this.#options.strictReconfigCheck ? checkReconfig(change, this.#health(leaving)) : undefined;
    if (rejection !== undefined) {
      const { message, fields, fault } = rejection;
      this.#ports.logger.warn(message, { "local-member-id": formatId(this.#state.member), ...fields });
      return this.#requests.fail(serial, fault);
    }
    this.#requests.register(serial, this);
    this.propose(serial, change, (outcome) => this.respond(serial, outcome), trace);
  }

  /** Proposes a change that has been checked. @param onOutcome gets the outcome when the change is applied. */
  propose(serial: number, change: MemberChange, onOutcome: (outcome: Outcome) => void, trace?: SpanContext): void {
    const { membership } = this.#state;
    // A witness allows no third voter.
    if (membership.witness !== undefined && addsThirdVoter(membership, change))
      return onOutcome({
        kind: "refused",
        fault: findMemberChangeError(membership, change) ?? { code: "server/third-voter" },
      });
    this.#waiting.set(serial, onOutcome);
    this.#proposals.proposeConfChange(serial, encodeMemberChange(change), trace);
  }

  respond(serial: number, outcome: Outcome): void {
    if (outcome.kind === "done") this.#requests.respond(serial, [outcome.response]);
    else this.#requests.fail(serial, outcome.fault);
  }

  /** The caller no longer waits for the outcome. */
  cancel(serial: number): void {
    this.#waiting.delete(serial);
    this.#proposals.cancel(serial);
  }

  /**
   * A change was applied, or rejected at apply, which all members do alike.
   * @param serial of the request, when it was made at this member.
   */
  applied(change: ConfChange, outcome: Outcome, serial: number | undefined): void {
    if (outcome.kind === "done")
      for (const memberChange of decodeMemberChanges(change)) this.#log(memberChange, serial);
    if (serial === undefined) return;
    const onOutcome = this.#waiting.get(serial);
    this.cancel(serial);
    onOutcome?.(outcome);
  }

  #changeOf(request: ChangeRequest): MemberChange {
    if (request.kind === "remove") return request;
    const { peerURLs } = request;
    // A new member has no name and no client URLs until it starts and publishes them.
    const blank = { name: "", clientURLs: [], isLearner: false, peerURLs };
    if (request.kind === "update") return { kind: "update", record: { ...blank, id: request.id } };
    const seconds = Math.floor(this.#ports.clock.wallMs() / 1000);
    const record: MemberRecord = { ...blank, id: memberIdOf(peerURLs, String(seconds)), isLearner: request.isLearner };
    const { compatibility } = this.#state;
    const { learnersMax } = this.#options;
    return {
      kind: "add",
      record,
      learnersMax: compatibility.isMigrating ? compatibility.etcdLearnersMax(learnersMax) : learnersMax,
    };
  }

  #health(leaving: readonly MemberId[]): Parameters<typeof checkReconfig>[1] {
    const { clock, network } = this.#ports;
    const { member, membership } = this.#state;
    const sinceMs = (id: MemberId): number | undefined =>
      id === member ? Number.NEGATIVE_INFINITY : leaving.includes(id) ? undefined : reachableSinceMs(network, id);
    const healthyBeforeMs = clock.monotonicMs() - healthyAfterMs;
    return {
      members: membership.list(),
      soloVoter: this.#voters().soloVoter,
      isConnected: (id) => sinceMs(id) !== undefined,
      isHealthy: (id) => (sinceMs(id) ?? Number.POSITIVE_INFINITY) < healthyBeforeMs,
    };
  }

  #log(change: MemberChange, serial: number | undefined): void {
    const { logger } = this.#ports;
    const local = {
      "cluster-id": formatId(this.#state.cluster),
      "local-member-id": formatId(this.#state.member),
      ...this.#requesters.fieldsOf(serial),
    };
    switch (change.kind) {
      case "add":
        return logger.info("added member", {
          ...local,
          "added-peer-id": formatId(change.record.id),
          "added-peer-peer-urls": change.record.peerURLs,
          "added-peer-is-learner": change.record.isLearner,
        });
      case "remove":
        return logger.info("removed member", { ...local, "removed-remote-peer-id": formatId(change.id) });
      case "update":
        return logger.info("updated member", {
          ...local,
          "updated-remote-peer-id": formatId(change.record.id),
          "updated-remote-peer-urls": change.record.peerURLs,
          "updated-remote-peer-is-learner": this.#state.membership.get(change.record.id)?.isLearner === true,
        });
      case "promote":
        return logger.info("promote member", { ...local, "promoted-member-id": formatId(change.id) });
      case "witness":
        if (change.witness === undefined) return logger.info("removed witness", local);
        return logger.info("added witness", { ...local, "witness-url": change.witness.url });
    }
  }
}
