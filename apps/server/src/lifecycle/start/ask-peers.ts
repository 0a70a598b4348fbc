// The start step "ask" for a member that has a WAL. Raft is unsafe if a member votes after it has lost entries or
// votes, as after a restore or a rollback of its volume. So the member asks its peers whether they remember something
// of its ID that its WAL lacks. "yes" means that it must not keep the ID.
import type { MemberId } from "@quorate/common";
import type { MemberRecord } from "@quorate/datadir";
import { decodeSnapshotRecord } from "@quorate/datadir/internal";
import { Metadata } from "@quorate/proto";
import { decodeEntry } from "@quorate/raft";
import { type LogReadResult, readLog } from "@quorate/wal/internal";
import { isConflict, type OriginClaim, type PeerHistory } from "../../origin/claim.js";
import { claimBeforeStart, isBeforeElection } from "../../origin/machine.js";
import { pause } from "../join/retry-endpoints.js";
import { directoryOf } from "../member/load-origin.js";
import type { MemberSettings } from "../member/member-options.js";
import type { StartHost } from "./host.js";
import { storedMembers } from "./inspect.js";
import { type OutdatedLog, readOutdated } from "../member/outdated-log.js";
import type { Answer } from "./plan.js";
import type { StartPorts } from "./start-ports.js";

/** How long a start waits for peers that were started at the same time, and how often it asks them. */
const waiting = { maxMs: 10_000, pauseMs: 250 };

/**
 * The local facts with which a peer's history is compared. IDs are hexadecimal. `isFresh` means that the log predates
 * any election. `origin` identifies the bootstrap or restore that the data descends from, and may read the whole
 * database.
 */
export type Question = Readonly<{
  member: string;
  cluster: string;
  members: readonly string[];
  isFresh: boolean;
  outdated: OutdatedLog | undefined;
  origin(): OriginClaim;
}>;

/** @throws WalError, MvccError. */
export async function askPeers(
  settings: MemberSettings,
  ports: StartPorts,
  host: StartHost,
  { waits }: Readonly<{ waits: boolean }>,
): Promise<Answer> {
  const { clock, files, logger } = ports;
  const { histories } = host;
  const { member, cluster, lastIndex, isFresh, origin } = readOwn(settings, ports);
  const outdated = readOutdated(files);
  if (histories === undefined || (!isFresh && outdated?.acknowledged === undefined)) return "unknown";
  const members = await findMembers(settings, host);
  const ids = members.map(({ id }) => id.toString(16));
  const startMs = clock.monotonicMs();
  // Publish this member's own history, because a peer may be waiting in the same step.
  const claim = { kind: "empty", isFresh } as const;
  histories.offer(() => ({
    cluster,
    claim,
    members: ids,
    lastIndex,
    openedIndex: lastIndex,
    uptimeMs: clock.monotonicMs() - startMs,
  }));

  // A learner may have been promoted in the entries that this log lacks.
  const peers = members.filter(({ id }) => id !== member);
  if (peers.length === 0) return outdated === undefined ? "no" : "unknown";
  const question = { member: member.toString(16), cluster, members: ids, isFresh, outdated, origin };
  for (;;) {
    const told = await Promise.all(
      peers.map(({ peerURLs }) => Promise.any(peerURLs.map((url) => histories.ask(url))).catch(() => undefined)),
    );
    const answers = told.map((history) => answerOf(history, question, clock.wallMs()));
    const answer = answers.includes("yes") ? "yes" : answers.includes("unknown") ? "unknown" : "no";
    if (answer !== "unknown" || !waits || clock.monotonicMs() >= startMs + waiting.maxMs) {
      const said = peers.map(({ id }, at) => `${id.toString(16)}: ${answers[at]}`);
      logger.info("asked the peers whether they know more of this member than its log does", { answers: said });
      return answer;
    }
    await pause(clock, waiting.pauseMs, undefined);
  }
}

export function answerOf(peer: PeerHistory | undefined, question: Question, wallMs: number): Answer {
  if (peer === undefined) return "unknown";
  const { claim, members = [], removed = [] } = peer;
  const isEmptied = peer.cluster !== question.cluster || claim.isFresh === true;
  // The peer's real volume may only be unmounted, and have the entry that an older log lacks.
  if (!question.isFresh && (isEmptied || claim.unstarted?.includes(question.member) === true)) return "unknown";
  if (isEmptied) return "no";
  const { acknowledged, foundAtMs } = question.outdated ?? {};
  if (acknowledged === undefined) {
    if (claim.started === undefined) return "unknown";
    const isUsed = [...claim.started, ...removed].includes(question.member);
    return isUsed && !isConflict(question.origin(), claim) ? "yes" : "no";
  }
  // A member that this log does not know may have the entry.
  if (members.some((id) => !question.members.includes(id))) return "yes";
  // The entry was committed. If each peer has lacked it at some time since, they were all rolled back.
  const hasRestarted = foundAtMs !== undefined && peer.uptimeMs < wallMs - foundAtMs;
  return (hasRestarted ? peer.openedIndex : peer.lastIndex) < acknowledged ? "no" : "yes";
}

function readOwn({ walDirectory: directory }: MemberSettings, { files, logDisk, logger }: StartPorts) {
  const { tail, entries } = readLog({ directory }, { disk: logDisk, logger }) as LogReadResult;
  const { NodeID, ClusterID = 0n } = Metadata.decode(tail.metadata);
  const [mark, newest] = [tail.snapshot && decodeSnapshotRecord(tail.snapshot), entries.at(-1)];
  const { index, term } = (newest && decodeEntry(newest.data)) ?? mark ?? { index: 0, term: 0 };
  let claim: OriginClaim | undefined;
  const origin = (): OriginClaim => {
    claim ??= claimBeforeStart(directoryOf(files, mark), index);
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
