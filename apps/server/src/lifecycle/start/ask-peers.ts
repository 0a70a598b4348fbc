// The start step "ask" for a member that has a WAL. Raft is unsafe if a member votes after it has lost entries or
// votes, as after a restore or a rollback of its volume. So the member asks its peers whether they remember something
// of its ID that its WAL lacks. "yes" means that it must not keep the ID. Each peer responds with its *history*: the
// extent of its log, and a statement (`claim`) of where its data came from and which members have run.
import type { MemberId } from "@quorate/common";
import {
  isBeforeElection,
  isConflict,
  type OriginStatement,
  type PeerHistory,
  statementBeforeStart,
} from "@quorate/core/origin";
import type { MemberRecord } from "@quorate/datadir";
import { decodeSnapshotRecord } from "@quorate/datadir/internal";
import { Metadata } from "@quorate/proto";
import { decodeEntry } from "@quorate/raft";
import { type LogReadResult, readLog } from "@quorate/wal/internal";
import { JoinRefused } from "../join/join-ports.js";
import { sleep } from "../join/retry-endpoints.js";
import { directoryOf } from "../../member/load-origin.js";
import type { MemberSettings } from "../../member/member-options.js";
import type { StartHost } from "./host.js";
import { storedMembers } from "./inspect.js";
import { markLogOutdated, type OutdatedLog, readOutdatedLogMarker } from "../../member/outdated-log.js";
import type { PeerVerdict } from "./plan.js";
import type { StartPorts } from "./start-ports.js";

/** How long a start waits for peers that were started at the same time, and how often it asks them. */
const peerWait = { maxMs: 10_000, pauseMs: 250 };

/**
 * The local facts with which a peer's history is compared. IDs are hexadecimal. `isFresh` means that the log predates
 * any election. `origin` identifies the bootstrap or restore that the data descends from, and may read the whole
 * database.
 */
export type LocalEvidence = Readonly<{
  member: string;
  cluster: string;
  members: readonly string[];
  isFresh: boolean;
  /** Present if an earlier run has found that this member's WAL lacks entries that it had acknowledged, or votes. */
  outdated: OutdatedLog | undefined;
  origin(): OriginStatement;
}>;

/** @throws WalError, MvccError, JoinRefused. */
export async function askPeers(
  settings: MemberSettings,
  ports: StartPorts,
  host: StartHost,
  { waits }: Readonly<{ waits: boolean }>,
): Promise<PeerVerdict> {
  const { clock, files, logger } = ports;
  const { histories } = host;
  const { member, cluster, lastIndex, isFresh, origin } = readLocalLog(settings, ports);
  const outdated = readOutdatedLogMarker(files);
  if (histories === undefined || (!isFresh && outdated?.acknowledged === undefined)) return "unknown";
  const members = await findMembers(settings, host);
  const ids = members.map(({ id }) => id.toString(16));
  // A learner may have been promoted in the entries that this log lacks.
  const peers = members.filter(({ id }) => id !== member);
  if (peers.length === 0 && outdated !== undefined) return "unknown";
  const startMs = clock.monotonicMs();
  // Publish this member's own history, because a peer may be waiting in the same step.
  // "empty" is the statement of a member without data, so this one claims no origin yet.
  const claim = { kind: "empty", isFresh } as const;
  histories.publish(() => ({
    cluster,
    claim,
    members: ids,
    lastIndex,
    openedIndex: lastIndex,
    uptimeMs: clock.monotonicMs() - startMs,
  }));

  if (peers.length === 0) {
    const rival = await host.findRival?.(cluster, ports);
    if (rival !== undefined) throw giveWayTo(rival, ports);
    return "no";
  }
  const local = { member: member.toString(16), cluster, members: ids, isFresh, outdated, origin };
  for (;;) {
    const peerHistories = await Promise.all(
      peers.map(({ peerURLs }) => Promise.any(peerURLs.map((url) => histories.fetch(url))).catch(() => undefined)),
    );
    const answers = peerHistories.map((history) => verdictOf(history, local, clock.wallMs()));
    const verdict = answers.includes("yes") ? "yes" : answers.includes("unknown") ? "unknown" : "no";
    if (verdict !== "unknown" || !waits || clock.monotonicMs() >= startMs + peerWait.maxMs) {
      const verdictTexts = peers.map(({ id }, at) => `${id.toString(16)}: ${answers[at]}`);
      logger.info("asked the peers whether they know more of this member than its log does", { answers: verdictTexts });
      return verdict;
    }
    await sleep(clock, peerWait.pauseMs, undefined);
  }
}

/** The marker keeps a supervisor's next attempt from starting a second cluster while the rival is down. */
function giveWayTo(rival: string, { clock, files }: StartPorts): JoinRefused {
  const error = new JoinRefused(
    `this member was restored as a cluster of one, but ${rival} has another cluster`,
    "Only one member is restored, and the others rejoin it. Empty this member's data and log directories, and start it again. To use this backup instead of that cluster's data, stop all members, move their data aside, and restore only one.",
  );
  markLogOutdated(files, error, clock.wallMs());
  return error;
}

export function verdictOf(peer: PeerHistory | undefined, local: LocalEvidence, wallMs: number): PeerVerdict {
  if (peer === undefined) return "unknown";
  // `claim.started` and `claim.unstarted` list the members that the peer knows to have run, and not to have run.
  const { claim, members = [], removed = [] } = peer;
  const hasPeerLostData = peer.cluster !== local.cluster || claim.isFresh === true;
  // The peer's real volume may only be unmounted, and have the entry that an older log lacks.
  if (!local.isFresh && (hasPeerLostData || claim.unstarted?.includes(local.member) === true)) return "unknown";
  if (hasPeerLostData) return "no";
  const { acknowledged, foundAtMs } = local.outdated ?? {};
  if (acknowledged === undefined) {
    if (claim.started === undefined) return "unknown";
    const isUsed = [...claim.started, ...removed].includes(local.member);
    return isUsed && !isConflict(local.origin(), claim) ? "yes" : "no";
  }
  // A member that this log does not know may have the entry.
  if (members.some((id) => !local.members.includes(id))) return "yes";
  // The entry was committed. If each peer has lacked it at some time since, they were all rolled back. `openedIndex` is
  // the peer's last index at its start, and `foundAtMs` is when this member found the entry missing.
  const hasRestarted = foundAtMs !== undefined && peer.uptimeMs < wallMs - foundAtMs;
  return (hasRestarted ? peer.openedIndex : peer.lastIndex) < acknowledged ? "no" : "yes";
}

function readLocalLog({ walDirectory: directory }: MemberSettings, { files, logDisk, logger }: StartPorts) {
  const { tail, entries } = readLog({ directory }, { disk: logDisk, logger }) as LogReadResult;
  const { NodeID, ClusterID = 0n } = Metadata.decode(tail.metadata);
  const [snapshotRecord, newest] = [tail.snapshot && decodeSnapshotRecord(tail.snapshot), entries.at(-1)];
  const { index, term } = (newest && decodeEntry(newest.data)) ?? snapshotRecord ?? { index: 0, term: 0 };
  let claim: OriginStatement | undefined;
  const origin = (): OriginStatement => {
    claim ??= statementBeforeStart(directoryOf(files, snapshotRecord), index);
    return claim;
  };
  const isFresh = isBeforeElection(term);
  return { member: NodeID as MemberId, cluster: ClusterID.toString(16), lastIndex: index, isFresh, origin };
}

async function findMembers(
  settings: MemberSettings,
  host: StartHost,
): Promise<readonly Pick<MemberRecord, "id" | "peerURLs">[]> {
  const stored = storedMembers(settings.databasePath)?.members ?? [];
  if (stored.length > 0) return stored;
  return (await host.identify({ hasLog: true })).settings.initialMembers ?? settings.initialMembers;
}
