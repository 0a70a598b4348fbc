// The log lines about a refused call between members. Where etcd has such a line, the text and the level are etcd's,
// because programs that run a member wait for them.
import type { RejectionReason } from "./handshake.js";

/** What the member that refuses logs, as warnings. */
export const rejecterLogMessages: Readonly<Record<RejectionReason, readonly string[]>> = {
  malformed: ["rejected stream from remote peer because its headers are malformed"],
  version: ["failed to check version compatibility", "failed version compatibility check"],
  cluster: ["request cluster ID mismatch"],
  member: ["ignored streaming request; ID mismatch"],
  removed: ["rejected stream from remote peer because it was removed", "rejected Raft message from removed member"],
  origin: ["rejected stream from remote peer because its data differs"],
};

/** What the member that was refused logs. etcd warns of a refused stream, and logs an error for a refused message. */
const callerLogMessages: Readonly<Record<RejectionReason, Readonly<{ warn: string; error?: string; cause?: string }>>> =
  {
    malformed: { warn: "request sent was ignored by remote peer due to malformed headers" },
    version: {
      warn: "request sent was ignored by remote peer due to server version incompatibility",
      error: "request sent was ignored by peer",
      cause: "incompatible version",
    },
    cluster: {
      warn: "request sent was ignored by remote peer due to cluster ID mismatch",
      error: "request sent was ignored due to cluster ID mismatch",
      // Bitnami's entry point looks for this field.
      cause: "cluster ID mismatch",
    },
    member: { warn: "request sent was ignored by remote peer due to member ID mismatch" },
    removed: { warn: "request sent was ignored by remote peer because this member was removed" },
    origin: {
      warn: "request sent was ignored by remote peer because its data differs; its log names the cause and the next step",
    },
  };

type Write = (message: string, fields: Readonly<Record<string, string>>) => void;

/** IDs are hexadecimal. `peerCluster` is absent if the peer has not stated it. */
type Parties = Readonly<{ self: string; cluster: string; peer: string; peerCluster: string | undefined }>;

export function logRejectedByPeer(
  log: Readonly<{ warn: Write; error: Write }>,
  rejection: RejectionReason,
  parties: Parties,
): void {
  const { warn, error, cause } = callerLogMessages[rejection];
  const fields = {
    "local-member-id": parties.self,
    "local-member-cluster-id": parties.cluster,
    "remote-peer-id": parties.peer,
    ...(parties.peerCluster === undefined ? {} : { "remote-peer-cluster-id": parties.peerCluster.slice(0, 16) }),
  };
  log.warn(warn, cause === undefined ? fields : { ...fields, error: cause });
  if (error !== undefined) log.error(error, fields);
}
