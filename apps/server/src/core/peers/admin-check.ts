import { type ErrorDetail, rejectionOf, type MemberState } from "@quorate/state-machine";
import type { Access } from "../access/access.js";
import type { Caller, ClientQuestion } from "../contract/core-link.js";
import type { Progress } from "../contract/progress.js";
import type { Requests } from "../contract/requests.js";
import type { Leadership } from "../lead/leadership.js";
import type { OtherMembers } from "./other-members.js";
import { PeerQuestion, type PeerQuestions } from "./peer-questions.js";

type Parts = Readonly<{
  state: Pick<MemberState, "auth" | "member">;
  access: Access;
  progress: Pick<Progress, "applied">;
  requests: Requests;
  leadership: Pick<Leadership, "leader">;
  questions: PeerQuestions;
  others: OtherMembers;
}>;

/** Sent as JSON. `token` is included only if the follower cannot resolve it to a user. */
type Question = Readonly<{ applied: number; user?: string | undefined; token?: string | undefined }>;
type Answer = Readonly<{ fault?: ErrorDetail | undefined }>;

const encode = (value: Question | Answer): Uint8Array => Buffer.from(JSON.stringify(value));
const decode = <T>(bytes: Uint8Array): T => JSON.parse(Buffer.from(bytes).toString());

/**
 * A follower asks its leader whether the caller of an administrative RPC still has the root role. It cannot wait for
 * apply instead, because a stalled or corrupt member must serve these RPCs. They must also work without a quorum, so
 * the follower's own state decides if no leader responds.
 */
export class AdminCheck {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
    parts.questions.register(PeerQuestion.adminCheck, async (body) => encode({ fault: this.#judge(decode(body)) }));
  }

  /**
   * @returns false if no other member leads. Otherwise `serve` runs later, unless the request is rejected or has ended.
   */
  defers({ serial, caller, trace }: ClientQuestion, serve: () => void): boolean {
    const { state, leadership, others, requests } = this.#parts;
    const { leader } = leadership;
    if (caller.isMember || leader === undefined || leader === state.member) return false;
    const question = encode(this.#questionAbout(caller));
    void others
      .ask<Answer>(PeerQuestion.adminCheck, question, { decode }, { members: [leader], trace })
      .then(([found]) => {
        if (!requests.hasPermissionCheck(serial)) return;
        const fault = found?.answer.fault ?? requests.recheckPermission(serial);
        if (fault === undefined) serve();
        else requests.fail(serial, fault);
      });
    return true;
  }

  #questionAbout(caller: Caller): Question {
    const applied = this.#parts.progress.applied.index;
    const identified = this.#parts.access.identify(caller);
    return "fault" in identified ? { applied, token: caller.token } : { applied, user: identified.identity?.user };
  }

  #judge({ applied, user, token }: Question): ErrorDetail | undefined {
    const { state, access, progress } = this.#parts;
    if (!access.isEnabled || progress.applied.index <= applied) return undefined;
    const identified = access.identify({ token, certifiedName: user });
    return "fault" in identified ? identified.fault : rejectionOf(state.auth.authorizeAdmin(identified.identity));
  }
}
