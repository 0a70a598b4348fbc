import type { CoreView } from "@quorate/core";
import { canClaim } from "@quorate/core/contract";
import { PeerRequestKind } from "@quorate/core/peers";
import { microseconds } from "@quorate/core/tracing";
import type { WitnessReport } from "@quorate/core/witness";
import type { WitnessStatusResponse } from "@quorate/proto";
import { type Finding, MemberCondition, WitnessCondition } from "@quorate/proto/internal";
import { assessWitness } from "./assess.js";

/** A peer that takes longer to read the witness is judged by its previous read. */
const checkTimeoutMs = 3000;

export type StatusCore = CoreView<
  "state" | "witness" | "memberConditions" | "leadership" | "peerRequests" | "otherMembers"
>;

/**
 * Reports whether the cluster would survive the next failure, for `witness status`, `diagnose` and the metrics. The
 * cluster is redundant if either voter could continue alone now.
 */
export class WitnessStatus {
  readonly #core: StatusCore;

  constructor(core: StatusCore) {
    this.#core = core;
    const { witness, memberConditions, peerRequests } = core;
    memberConditions.include(() => {
      const report = witness.report();
      return report === undefined ? {} : { witness: conditionOf(report) };
    });
    peerRequests.register(PeerRequestKind.witnessCheck, async () => {
      await witness.check();
      return MemberCondition.encode(memberConditions.own());
    });
  }

  /** Makes all voters check the witness, then assesses it. A silent voter is awaited only as long as in a diagnosis. */
  async check(): Promise<WitnessStatusResponse> {
    const { witness, memberConditions, otherMembers } = this.#core;
    const checking = witness.check();
    const [, ...peers] = await memberConditions.all();
    const members = peers.flatMap(({ memberId, witness, learner }) =>
      witness === undefined || learner ? [] : otherMembers.ids.filter((id) => id === memberId),
    );
    const options = { members, timeoutMs: checkTimeoutMs };
    const responses = await otherMembers.requestAll(
      PeerRequestKind.witnessCheck,
      new Uint8Array(0),
      MemberCondition,
      options,
    );
    await checking;
    const checked = peers.map((peer) => responses.find(({ member }) => member === peer.memberId)?.response ?? peer);
    return this.#assess([memberConditions.own(), ...checked]);
  }

  /** The problems with the witness, judged from the members' status reports (conditions) alone. */
  findings(members: readonly MemberCondition[]): Finding[] {
    return this.#assess(members).findings;
  }

  /** For a metrics scrape. It does not read the witness, and queries the other voter only if this one could claim. */
  async isRedundant(): Promise<boolean> {
    const { state, memberConditions, otherMembers } = this.#core;
    const own = memberConditions.own();
    if (!own.learner && (own.witness?.alone === true || !canClaim(own, [own]))) return false;
    const members = otherMembers.ids.filter((id) => state.membership.get(id)?.isLearner === false);
    const responses = await otherMembers.requestAll(PeerRequestKind.condition, new Uint8Array(0), MemberCondition, {
      members,
    });
    return this.#assess([own, ...responses.map(({ response }) => response)]).redundant;
  }

  #assess(members: readonly MemberCondition[]): WitnessStatusResponse {
    return assessWitness(members, { hasLeader: this.#core.leadership.leader !== undefined });
  }
}

function conditionOf({
  url,
  id,
  record,
  problem,
  checkedAgoMs,
  isAlone,
  obstacle,
  unverified,
  lastIndex,
}: WitnessReport): WitnessCondition {
  return WitnessCondition.create({
    url,
    id,
    problem: problem ?? "",
    alone: isAlone,
    obstacle: obstacle ?? "",
    unverified: unverified ?? "",
    lastIndex: BigInt(lastIndex),
    checkedAgeUs: microseconds(checkedAgoMs ?? 0),
    ...(record && {
      record: {
        number: BigInt(record.number),
        term: BigInt(record.term),
        logTerm: BigInt(record.position.term),
        logIndex: BigInt(record.position.index),
        memberIds: [...record.members],
        timeUs: microseconds(record.timeMs),
      },
    }),
  });
}
