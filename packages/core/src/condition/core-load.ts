import type { MemberId, PeerNetwork, PeerStatus } from "@quorate/common";
import type { RaftStatus } from "@quorate/raft";
import type { ApplyProgress } from "../contract/apply-progress.js";
import type { OtherMembers } from "../peers/other-members.js";

/** The state of a peer, as seen from this member. */
export type PeerLoad = Readonly<{
  id: MemberId;
  name: string;
  /** Undefined while the network does not know it. */
  status: PeerStatus | undefined;
  /** Present on a leader: the entries that the peer has not acknowledged, and the messages in flight to it. */
  replication: Readonly<{ lagEntries: number; inflight: number }> | undefined;
}>;

/** The lengths of a member's queues at one moment. */
export type CoreLoad = Readonly<{
  /** Entries in the log that wait for the disk or for a majority. */
  uncommitted: number;
  /** Entries that are committed and wait to be applied. */
  unapplied: number;
  /** Client work that waits in the scheduler, and writes that wait to be proposed. */
  queuedTasks: number;
  queuedWrites: number;
  peers: readonly PeerLoad[];
}>;

export function coreLoad(
  dependencies: {
    status: RaftStatus;
    progress: Pick<ApplyProgress, "backlog">;
    otherMembers: Pick<OtherMembers, "ids" | "nameOf">;
  },
  queued: Pick<CoreLoad, "queuedTasks" | "queuedWrites">,
  ports: { network?: PeerNetwork | undefined },
): CoreLoad {
  const { status, progress, otherMembers } = dependencies;
  const { lastIndex, commit } = status;
  return {
    uncommitted: lastIndex - commit,
    unapplied: progress.backlog,
    ...queued,
    peers: otherMembers.ids.map((id) => {
      const follower = status.progress.find(({ member }) => member === id);
      const replication = follower && { lagEntries: lastIndex - follower.match, inflight: follower.inflight };
      return { id, name: otherMembers.nameOf(id), status: ports.network?.status(id), replication };
    }),
  };
}
