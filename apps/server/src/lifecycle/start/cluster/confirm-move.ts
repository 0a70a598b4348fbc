import type { ConfirmMove } from "../../member/member-options.js";
import { type AskUrl, fetchCluster } from "./remote-cluster.js";

/** Asks the other members whether their member list has this member at its new peer URLs. */
export function confirmMoveWith(ask: AskUrl): ConfirmMove {
  return async ({ member, cluster, peerURLs, others }) => {
    const answers = await Promise.all(others.map((other) => fetchCluster(other.peerURLs, ask, [])));
    return answers
      .flatMap((answer) => (answer?.cluster === cluster ? answer.members : []))
      .some((listed) => listed.id === member && listed.peerURLs.some((url) => peerURLs.includes(url)));
  };
}
