import { methodNotAllowed, textResponse } from "@quorate/api/http";
import type { MemberId } from "@quorate/common";
import { PeerRequestKind } from "@quorate/core/peers";
import { MemberCondition } from "@quorate/proto/internal";
import type { EtcdPeers } from "./etcd-peers.js";

/**
 * Translates three requests of Quorate's peer protocol for an etcd member: for its version, for its status report
 * (condition), and to confirm that it has applied all committed entries. Also serves etcd's downgrade status route.
 */
export function serveMemberStatus(peers: EtcdPeers): void {
  const { state, core } = peers.member;
  const fetchVersion = async (to: MemberId, timeoutMs: number): Promise<string> => {
    const { body } = await peers.call(to, { method: "GET", path: "/version", timeoutMs });
    return String((JSON.parse(Buffer.from(body).toString()) as { etcdserver?: unknown }).etcdserver);
  };

  peers.translateRequest(PeerRequestKind.serverVersion, async (to, _, { timeoutMs }) =>
    Buffer.from(await fetchVersion(to, timeoutMs)),
  );

  // etcd's peer port shows only that it is running. The term stays 0, which marks the measurements as unknown.
  peers.translateRequest(PeerRequestKind.condition, async (to, _, { timeoutMs }) => {
    await fetchVersion(to, timeoutMs);
    const record = state.membership.get(to);
    return MemberCondition.encode({
      memberId: to,
      memberName: record?.name || to.toString(16),
      leader: core.raftStatus().leader === to,
      learner: record?.isLearner === true,
    });
  });

  // This is the only route of etcd's peer port that does a linearizable read, so the member has caught up when it responds.
  peers.translateRequest(PeerRequestKind.catchUp, async (to, _, { timeoutMs }) => {
    const { status, body } = await peers.call(to, { method: "GET", path: "/downgrade/enabled", timeoutMs });
    if (status !== 200) throw new Error(`status ${status}`);
    return body;
  });

  peers.route("/downgrade/enabled", ({ method }) => {
    if (method !== "GET") return methodNotAllowed();
    const response = textResponse(String(state.membership.downgrade !== undefined));
    response.headers.set("x-etcd-cluster-id", state.cluster.toString(16));
    return response;
  });
}
