import { type MemberId, PeerError, type PeerNetwork } from "@quorate/common";
import type { StoreOptions } from "../contract/core-options.js";
import type { OtherMembers } from "./other-members.js";
import { currentLifeMin } from "./peer-frame.js";
import { PeerQuestion, type PeerQuestions, unknownQuestion } from "./peer-questions.js";

export type Support = "yes" | "no" | "unknown";

/** A member's response to the peer request that probes a capability, or the error of that request. */
export type Reply = Readonly<{ answer: Uint8Array }> | Readonly<{ error: unknown }>;

/** The support of the whole cluster. It is "no" if any member lacks the capability, and "yes" if both lists are empty. */
export type ClusterSupport = Readonly<{ support: Support; lacking: readonly MemberId[]; unknown: readonly MemberId[] }>;

type Options = Readonly<{ store: Pick<StoreOptions, "dataFormatMax"> }>;

type Row = Readonly<{
  /** Absent: every member of this release declares it. */
  isDeclared?: (options: Options) => boolean;
  /** Infers the support of a member that declares nothing from a probe. Absent: no such member has the capability. */
  infer?: (reply: Reply) => Support;
}>;

/** All capabilities. Their names are part of the peer protocol, so never rename or reuse one. A new one needs no `infer`. */
const table = {
  /** It states the length of its leader lease. */
  "leader-lease": { infer: unlessRefused },
  /** It reports its load for `top`. */
  "load-reports": { infer: unlessRefused },
  /**
   * It applies a deletion of any size within its memory. etcd does too, and rejects the probe with a different message.
   */
  "large-deletions": { infer: (reply) => unlessRefused(reply, unknownQuestion) },
  /** It accepts a database in format 2. The probe's response begins with the newest format that it accepts. */
  "data-format-2": {
    isDeclared: ({ store }) => (store.dataFormatMax ?? 2) >= 2,
    infer: (reply) => ("answer" in reply && (reply.answer[0] ?? 1) < 2 ? "no" : unlessRefused(reply, unknownQuestion)),
  },
  /** It applies the addition and removal of a witness, and can make claims at one. */
  witness: {},
  /** It reads an object at the witness when its peer asks for that. */
  "witness-read-back": {},
} satisfies Record<string, Row>;

export type Capability = keyof typeof table;

const rows: Readonly<Record<Capability, Row>> = table;
const nothing = new Uint8Array(0);

type Parts = Readonly<{
  member: MemberId;
  others: Pick<OtherMembers, "ids" | "ask">;
  questions: Pick<PeerQuestions, "register">;
}>;
type Network = Pick<PeerNetwork, "status">;

/**
 * Reports which features other members support. A member declares that at the handshake, except for etcd, releases up
 * to 0.5.0
 * and a member under repair. Nothing is remembered here, because a peer may return with another release.
 * @see docs/decisions/0079-declared-capabilities.md
 */
export class Capabilities {
  /** What this member declares. */
  readonly own: readonly Capability[];
  readonly #parts: Parts;
  readonly #network: Network | undefined;

  constructor(parts: Parts, options: Options, ports: Readonly<{ network?: Network | undefined }>) {
    this.#parts = parts;
    this.#network = ports.network;
    this.own = (Object.keys(rows) as Capability[]).filter((name) => rows[name].isDeclared?.(options) !== false);
    parts.questions.register(PeerQuestion.largeEntries, () => Promise.resolve(nothing));
  }

  /**
   * Whether the process that is connected now supports something. Without a connection that is unknown.
   * @param reply decides for a member that declares nothing.
   */
  of(member: MemberId, capability: Capability, reply?: Reply): Support {
    const declared = this.#declaredBy(member);
    if (declared !== undefined && declared.length > 0) return declared.includes(capability) ? "yes" : "no";
    const { infer } = rows[capability];
    if (infer === undefined) return declared === undefined ? "unknown" : "no";
    return reply === undefined ? "unknown" : infer(reply);
  }

  /** The same for all members in the applied member list, including learners and this one. */
  ofAll(capability: Capability): ClusterSupport {
    const { member, others } = this.#parts;
    const { no: lacking = [], unknown = [] } = Object.groupBy([member, ...others.ids], (id) => this.of(id, capability));
    if (lacking.length > 0) return { support: "no", lacking, unknown };
    return { support: unknown.length > 0 ? "unknown" : "yes", lacking, unknown };
  }

  /** Probes the members that declare nothing, for a second at most. One that is down does not count. */
  async anyLacksLargeDeletions(): Promise<boolean> {
    const { lacking, unknown: members } = this.ofAll("large-deletions");
    let isLacking = lacking.length > 0;
    const failed = (member: MemberId, error: unknown): void => {
      isLacking ||= this.of(member, "large-deletions", { error }) === "no";
    };
    await this.#parts.others.ask(PeerQuestion.largeEntries, nothing, { decode: () => true }, { members, failed });
    return isLacking;
  }

  #declaredBy(member: MemberId): readonly string[] | undefined {
    if (member === this.#parts.member) return this.own;
    const status = this.#network?.status(member);
    return status?.isConnected === true && status.etcdVersion !== undefined ? [] : status?.capabilities;
  }
}

/**
 * Whether the process with this incarnation number reads proposals that are bound to a term, checked or returned.
 * This is not declared, because a message batch is addressed to one incarnation, and may outlive its connection.
 */
export function readsBoundProposals(life: number): boolean {
  return life >= currentLifeMin;
}

/** @param words text that a rejection must contain to count as "no". */
function unlessRefused(reply: Reply, words = ""): Support {
  if ("answer" in reply) return "yes";
  const fault = reply.error instanceof PeerError ? reply.error.fault : undefined;
  return fault?.code === "peer/refused" && fault.reason.includes(words) ? "no" : "unknown";
}
