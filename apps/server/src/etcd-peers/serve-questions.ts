import { encodePeerRequest, PeerRequestKind } from "../core/peers/peer-requests.js";
import { askEtcd } from "./ask-etcd.js";
import type { EtcdPeers } from "./etcd-peers.js";
import { answerEtcdQuestion, type QuestionAnswerer } from "./question-routes.js";
import { questionPaths } from "./question-texts.js";

/** Connects lease renewal, TTL, promotion and HashKV with etcd members, in both directions. */
export function serveQuestions(peers: EtcdPeers): void {
  const { member } = peers;
  const local: QuestionAnswerer = {
    cluster: member.cluster,
    answer: (question) => peers.receiver.answer(member.id, question),
    revision: () => member.state.mvcc.revision,
    vouchesFor: (revision) => peers.member.core.migration.mayRevealHash(revision),
  };
  for (const served of Object.values(questionPaths)) {
    peers.route(served, ({ method, path, headers, body }) =>
      answerEtcdQuestion({ method, path, body, clusterId: headers.get("x-etcd-cluster-id") ?? undefined }, local),
    );
  }
  const { leaseRenew, leaseTimeToLive, memberPromote, hashKv } = PeerRequestKind;
  for (const kind of [leaseRenew, leaseTimeToLive, memberPromote, hashKv]) {
    peers.translateQuestion(kind, (to, body, options) =>
      askEtcd(to, encodePeerRequest(kind, body), options, (request) => peers.call(to, request)),
    );
  }
}
