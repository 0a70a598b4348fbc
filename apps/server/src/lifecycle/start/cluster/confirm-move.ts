import type { ConfirmMove } from "../../../member/member-options.js";
import { type HttpGet, fetchCluster } from "./remote-cluster.js";

/** Asks the other members whether their member list has this member at its new peer URLs. */
export function confirmMoveWith(httpGet: HttpGet): ConfirmMove {
  return async ({ member, cluster, peerURLs, others }) => {
    const responses = await Promise.all(others.map((other) => fetchCluster(other.peerURLs, httpGet, [])));
    return responses
      .flatMap((response) => (response?.cluster === cluster ? response.members : []))
      .some((listed) => listed.id === member && listed.peerURLs.some((url) => peerURLs.includes(url)));
  };
}
