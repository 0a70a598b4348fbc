import type { Fault, MemberState } from "@quorate/state-machine";
import type { Access } from "../access/access.js";
import type { Caller, ClientRequest } from "../contract/core-link.js";
import type { ApplyProgress } from "../contract/apply-progress.js";
import type { PendingRequests } from "../contract/pending-requests.js";
import type { Leadership } from "../lead/leadership.js";
import { ifSampled } from "../tracing/sampled.js";
import { decodeTrace, encodeTrace } from "./message-batch.js";
import type { OtherMembers } from "./other-members.js";
import { PeerRequestKind, type PeerRequests } from "./peer-requests.js";

type Dependencies = Readonly<{
  state: Pick<MemberState, "member">;
  access: Access;
  progress: Pick<ApplyProgress, "applied">;
  requests: PendingRequests;
  leadership: Pick<Leadership, "leader">;
  peerRequests: PeerRequests;
  otherMembers: OtherMembers;
}>;

/**
 * Sent as JSON. `applied` is the follower's applied index. `token` is included only if the follower cannot resolve it
 * to a user. `trace` is the hexadecimal context of a sampled call, which older leaders ignore.
 */
type AdminCheckRequest = Readonly<{
  applied: number;
  user?: string | undefined;
  token?: string | undefined;
  trace?: string | undefined;
}>;
/** `fault` is the error with which the leader rejects the caller, if it does. */
type AdminCheckResponse = Readonly<{ fault?: Fault | undefined }>;

const encode = (value: AdminCheckRequest | AdminCheckResponse): Uint8Array => Buffer.from(JSON.stringify(value));
const decode = <T>(bytes: Uint8Array): T => JSON.parse(Buffer.from(bytes).toString());

/**
 * A follower asks its leader whether the caller of an administrative RPC still has the root role. It cannot wait for
 * apply instead, because a stalled or corrupt member must serve these RPCs. They must also work without a quorum, so
 * the follower's own state decides if no leader responds.
 */
export class AdminCheck {
  readonly #dependencies: Dependencies;

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies;
    dependencies.peerRequests.register(PeerRequestKind.adminCheck, async (payload) =>
      encode({ fault: this.#checkAsLeader(decode(payload)) }),
    );
  }

  /**
   * @returns false if no other member leads. Otherwise `serve` runs later, unless the request is rejected or has ended.
   */
  deferToLeader({ serial, caller, trace }: ClientRequest, serve: () => void): boolean {
    const { state, leadership, otherMembers, requests } = this.#dependencies;
    const { leader } = leadership;
    if (caller.isMember || leader === undefined || leader === state.member) return false;
    const sampled = ifSampled(trace);
    const request = encode({
      ...this.#buildRequest(caller),
      trace: sampled && Buffer.from(encodeTrace(sampled)).toString("hex"),
    });
    void otherMembers
      .requestAll<AdminCheckResponse>(PeerRequestKind.adminCheck, request, { decode }, { members: [leader], trace })
      .then(([found]) => {
        // The request has ended meanwhile.
        if (!requests.hasPermissionCheck(serial)) return;
        const fault = found?.response.fault ?? requests.recheckPermission(serial);
        if (fault === undefined) serve();
        else requests.fail(serial, fault);
      });
    return true;
  }

  #buildRequest(caller: Caller): AdminCheckRequest {
    const applied = this.#dependencies.progress.applied.index;
    const identified = this.#dependencies.access.identify(caller);
    return "fault" in identified ? { applied, token: caller.token } : { applied, user: identified.identity?.user };
  }

  #checkAsLeader({ applied, user, token, trace = "" }: AdminCheckRequest): Fault | undefined {
    const { access, progress } = this.#dependencies;
    if (!access.isEnabled || progress.applied.index <= applied) return undefined;
    return access.findAdminRejection({ token, certificateName: user }, decodeTrace(Buffer.from(trace, "hex")));
  }
}
