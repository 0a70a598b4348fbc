import type { MemberId, PeerNetwork } from "@quorate/common";
import type { Envelope, RaftMessage, RaftNode } from "@quorate/raft";

/** The core's end of a `DirectRoute`. */
export type DirectReceiver = Readonly<{
  raft: Pick<RaftNode, "status" | "term">;
  deliver(from: MemberId, message: RaftMessage): void;
}>;

/**
 * Carries Raft messages one by one to etcd members, which cannot read Quorate's message batches. Snapshots still go
 * through the `PeerNetwork`.
 */
export interface DirectRoute {
  /** Whether messages to this member take this route. */
  carries(to: MemberId): boolean;
  /** @returns false when the message has certainly not been sent, so that a proposal may be tried again. */
  send(envelope: Envelope): boolean;
  attach(receiver: DirectReceiver): void;
}

/**
 * A peer network, which has a direct route while its member migrates from etcd and so shares a cluster with etcd
 * members.
 */
export type RoutedNetwork = PeerNetwork & { readonly direct?: DirectRoute };
