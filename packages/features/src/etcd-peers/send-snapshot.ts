import { assert, type MemberId, type SnapshotSource } from "@quorate/common";
import { decodeSnapshotHeader } from "@quorate/core/snapshot";
import { convertInThread } from "@quorate/datadir";
import { RaftpbMessageType } from "@quorate/proto";
import type { EtcdPeers } from "./etcd-peers.js";
import { chunksOf, removeTemporary, temporaryPath } from "./snapshot-files.js";

/**
 * The pause before a failure is reported. Raft asks for a failed snapshot again with the next heartbeat, and each
 * attempt converts the whole database.
 */
const failedDelayMs = 1000;

/** Converts a copy of the database into the file that an etcd member expects, and uploads that. */
export async function sendSnapshot(peers: EtcdPeers, to: MemberId, source: SnapshotSource): Promise<void> {
  const { config, member, ports, signal } = peers;
  const message = decodeSnapshotHeader(source.header)?.message;
  assert(message !== undefined && source.path !== undefined, "the core sends a file with a snapshot header");
  const { index, term, confState } = message.snapshot;
  const path = temporaryPath(config, "etcd-download");
  try {
    await removeTemporary(path);
    const conversion = { kind: "to-etcd", from: source.path, to: path, release: peers.versionOf(to) } as const;
    // Older etcd releases list a learner as a voter after an update of its URLs, and the snapshot must do the same.
    const mislistedLearners = member.state.compatibility.mislistedLearners(index + 1);
    const { v2Store } = await convertInThread({ ...conversion, mislistedLearners }, { signal });
    const { voters, learners } = confState;
    const metadata = {
      index: BigInt(index),
      term: BigInt(term),
      confState: {
        voters: [...voters],
        learners: [...learners],
        votersOutgoing: [],
        learnersNext: [],
        autoLeave: false,
      },
    };
    const snapshot = { data: v2Store, metadata };
    const messageHeader = { type: RaftpbMessageType.MsgSnap, from: member.id, to, term: BigInt(message.term) };
    await peers.uploadSnapshot(to, { ...messageHeader, snapshot }, chunksOf(path));
  } catch (error) {
    await removeTemporary(path);
    if (!signal.aborted) await new Promise<void>((resolve) => ports.clock.after(failedDelayMs, resolve));
    throw error;
  }
  await removeTemporary(path);
}
