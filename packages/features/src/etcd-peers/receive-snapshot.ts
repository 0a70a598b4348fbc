import { open, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { pipeline } from "node:stream/promises";
import { assert, collectGarbage, type LogIndex, type MemberId, type Term } from "@quorate/common";
import { formatGoBytes, formatGoDuration, inheritOwnerInBackground } from "@quorate/common/internal";
import { encodeSnapshotHeader, type SnapshotMessage } from "@quorate/core/snapshot";
import { convertInThread, DatadirError } from "@quorate/datadir";
import { checkFreeSpaceAsync } from "@quorate/datadir/internal";
import type { RaftpbMessage } from "@quorate/proto";
import { ascending } from "@quorate/raft/internal";
import type { EtcdPeers } from "./etcd-peers.js";
import { chunkBytes, removeTemporary, temporaryPath } from "./snapshot-files.js";

/** An upload does not announce its size, so free space is checked again after this many bytes. */
const checkEveryBytes = 8_388_608;
/** Left to itself, V8 would free the received buffers with a full collection every few megabytes. */
const collectEveryBytes = 2_097_152;

/**
 * Converts a snapshot from an etcd leader into Quorate's database format, and gives it to the core (which runs Raft)
 * like one from a Quorate leader. etcd keeps its log until it has the response, so the response waits for the
 * conversion. The transport admits one upload at a time.
 */
export async function receiveSnapshot(
  peers: EtcdPeers,
  { from, message, file }: Readonly<{ from: MemberId; message: RaftpbMessage; file: AsyncIterable<Uint8Array> }>,
): Promise<void> {
  const { config, member, ports, signal } = peers;
  const snapshotMessage = readMessage(message, member.id);
  const { index, term, confState } = snapshotMessage.snapshot;
  const header = encodeSnapshotHeader({ copyId: ports.random.integer(0, 2 ** 47), message: snapshotMessage });
  if (index <= member.state.mvcc.applied.index) {
    for await (const _ of file);
    // The core declines the outdated snapshot, and reports this member's progress to the leader.
    return peers.receiver.snapshot(from, header, 0)?.abort();
  }
  const [upload, converted] = [temporaryPath(config, "etcd-upload"), temporaryPath(config, "etcd-converted")];
  const fields = { "remote-snapshot-sender-id": from.toString(16), "incoming-snapshot-index": index };
  try {
    await removeTemporary(upload, converted);
    const bytes = await saveUpload(file, upload);
    ports.logger.info("converting a snapshot from etcd", { ...fields, size: formatGoBytes(bytes) });
    const startMs = ports.clock.monotonicMs();
    const v2Store = new Uint8Array(message.snapshot?.data ?? []);
    const { voters, learners } = confState;
    const snapshot = { from: upload, to: converted, applied: { index, term }, voters, learners, v2Store };
    const { mislistedLearners } = await convertInThread(
      { kind: "from-etcd", ...snapshot, cacheBytes: config.memory.conversionCacheBytes },
      { signal },
    );
    // Older etcd releases list a learner as a voter after an update of its URLs, although it stays a learner in Raft.
    for (const id of mislistedLearners) member.state.compatibility.recordMislistedLearner(id, index);
    await Promise.all([member.files.settled(), removeTemporary(upload)]);
    await deliverToCore(peers, { from, header, path: converted });
    const took = formatGoDuration(ports.clock.monotonicMs() - startMs);
    ports.logger.info("converted a snapshot from etcd", { ...fields, took });
  } catch (error) {
    if (!(error instanceof DatadirError) || error.fault.code !== "datadir/v2-keys") throw error;
    const { count, examples } = error.fault;
    const found = `the cluster holds ${count} key(s) of the v2 API (${examples.join(", ")})`;
    throw new Error(`${found}, which Quorate does not serve; delete them first`, { cause: error });
  } finally {
    await removeTemporary(upload, converted);
  }
}

/** @throws when the message does not describe a snapshot that this member can install. */
function readMessage({ term = 0n, snapshot }: RaftpbMessage, self: MemberId): SnapshotMessage {
  const { index = 0n, term: lastTerm = 0n, confState } = snapshot?.metadata ?? {};
  const isCounter = (value: bigint): boolean => value > 0n && value <= Number.MAX_SAFE_INTEGER;
  if (![term, index, lastTerm].every(isCounter) || lastTerm > term) throw new Error("its index or term is invalid");
  const voters = ascending((confState?.voters ?? []) as MemberId[]);
  const learners = ascending((confState?.learners ?? []) as MemberId[]);
  const ids = new Set([...voters, ...learners]);
  const isJoint = (confState?.votersOutgoing.length ?? 0) > 0;
  if (isJoint || voters.length === 0 || ids.size < voters.length + learners.length || ids.has(0n as MemberId)) {
    throw new Error("its configuration is invalid");
  }
  if (!ids.has(self)) throw new Error("its configuration does not include this member");
  return {
    kind: "snapshot",
    term: Number(term) as Term,
    snapshot: {
      index: Number(index) as LogIndex,
      term: Number(lastTerm) as Term,
      confState: { voters, learners, votersOutgoing: [], learnersNext: [], autoLeave: false },
      data: new Uint8Array(0),
    },
  };
}

/** The upload is not synced: only the converted file has to survive a crash. @returns its size. */
async function saveUpload(file: AsyncIterable<Uint8Array>, path: string): Promise<number> {
  const handle = await open(path, "wx", 0o600);
  let [bytes, checkedBytes] = [0, 0];
  async function* checkedChunks(): AsyncGenerator<Uint8Array> {
    for await (const chunk of file) {
      if (bytes >= checkedBytes) {
        await checkFreeSpaceAsync(dirname(path), checkEveryBytes);
        checkedBytes = bytes + checkEveryBytes;
      }
      bytes += chunk.length;
      if (bytes % collectEveryBytes < chunk.length) collectGarbage("young");
      yield chunk;
    }
  }
  try {
    await inheritOwnerInBackground(path);
    // etcd sends 32 KiB at a time. The stream joins the chunks that arrive during a write, so the upload need not wait.
    await pipeline(checkedChunks(), handle.createWriteStream({ highWaterMark: chunkBytes }));
    return bytes;
  } finally {
    await handle.close();
  }
}

async function deliverToCore(
  { receiver }: EtcdPeers,
  { from, header, path }: Readonly<{ from: MemberId; header: Uint8Array; path: string }>,
): Promise<void> {
  const sink = receiver.snapshot(from, header, (await stat(path)).size);
  if (sink === undefined) return;
  assert(sink.moveFrom !== undefined, "the core takes a snapshot as a file");
  await sink.moveFrom(path);
  await sink.finish();
}
