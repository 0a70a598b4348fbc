import { type Finding, MemberCondition, WitnessCondition, type WitnessStatusResponse } from "@quorate/proto";
import { canClaim } from "../../core/contract/reported-witness.js";
import type { KernelView } from "../../core/kernel.js";
import { PeerRequestKind } from "../../core/peers/peer-requests.js";
import { microseconds } from "../../core/tracing/microseconds.js";
import type { WitnessReport } from "../../core/witness/claim-keeper.js";
import { assessWitness } from "./assess.js";

/** A peer that takes longer to read the witness is judged by its previous read. */
const checkTimeoutMs = 3000;

export type StatusKernel = KernelView<
  "state" | "witness" | "memberConditions" | "leadership" | "peerRequests" | "otherMembers"
>;

/** Reports whether the cluster would survive the next failure, for `witness status`, `diagnose` and the metrics. */
export class WitnessStatus {
  readonly #kernel: StatusKernel;

  constructor(kernel: StatusKernel) {
    this.#kernel = kernel;
    const { witness: claims, memberConditions: conditions, peerRequests: questions } = kernel;
    conditions.include(() => {
      const report = claims.report();
      return report === undefined ? {} : { witness: conditionOf(report) };
    });
    questions.register(PeerRequestKind.witnessCheck, async () => {
      await claims.check();
      return MemberCondition.encode(conditions.own());
    });
  }

  /** Makes all voters check the witness, then assesses it. A silent voter is awaited only as long as in a diagnosis. */
  async check(): Promise<WitnessStatusResponse> {
    const { witness: claims, memberConditions: conditions, otherMembers: others } = this.#kernel;
    const checking = claims.check();
    const [, ...peers] = await conditions.all();
    const members = peers.flatMap(({ memberId, witness, learner }) =>
      witness === undefined || learner ? [] : others.ids.filter((id) => id === memberId),
    );
    const options = { members, timeoutMs: checkTimeoutMs };
    const answers = await others.requestAll(PeerRequestKind.witnessCheck, new Uint8Array(0), MemberCondition, options);
    await checking;
    const checked = peers.map((peer) => answers.find(({ member }) => member === peer.memberId)?.response ?? peer);
    return this.#assess([conditions.own(), ...checked]);
  }

  findings(members: readonly MemberCondition[]): Finding[] {
    return this.#assess(members).findings;
  }

  /** For a metrics scrape. It does not read the witness, and queries the other voter only if this one could claim. */
  async isRedundant(): Promise<boolean> {
    const { state, memberConditions: conditions, otherMembers: others } = this.#kernel;
    const own = conditions.own();
    if (!own.learner && (own.witness?.alone === true || !canClaim(own, [own]))) return false;
    const members = others.ids.filter((id) => state.membership.get(id)?.isLearner === false);
    const answers = await others.requestAll(PeerRequestKind.condition, new Uint8Array(0), MemberCondition, { members });
    return this.#assess([own, ...answers.map(({ response: answer }) => answer)]).redundant;
  }

  #assess(members: readonly MemberCondition[]): WitnessStatusResponse {
    return assessWitness(members, { hasLeader: this.#kernel.leadership.leader !== undefined });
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
