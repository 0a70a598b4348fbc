import type { LogIndex, Term } from "@quorate/common";
import type { EntryId } from "@quorate/raft";
import { Applier } from "./applier.js";
import type { Context } from "./context.js";
import { withResources } from "./open-replica.js";
import { electionTicks, type ReplicaOptions } from "./options.js";
import { type MemberReport, Peers } from "./peers.js";
import type { ReplicaPorts } from "./ports.js";
import { check, ReplicaError } from "./replica-error.js";
import { currentMembers, randomMemberId, type MemberList, votersIn } from "./member-list.js";
import { takeSnapshot } from "./snapshots.js";
import { type RestartState, toRaftSnapshot } from "./storage.js";

const ignore = (): void => {};
/** A recovery skips this many indexes, which is more than the lost members can plausibly have used. */
const indexGap = 2 ** 32;

/**
 * Makes a closed member the only member of a new cluster, after a majority has been lost for good.
 * The state includes every command in its log. Commands that it never received are lost.
 * The log index jumps by 2^32, so it stays valid as a fencing token. A counter in the state can repeat its values.
 * @throws ReplicaError "replica/membership-refused" if a majority, a member with a newer log or a recovered one
 * responds.
 */
export function recoverReplica<Command, Result, State>(
  options: ReplicaOptions<Command, Result, State>,
  ports: Partial<ReplicaPorts> = {},
): Promise<void> {
  return withResources("replica.recover", options, ports, async ({ parts, restart, release, onFatal }) => {
    const failed = Promise.withResolvers<never>();
    onFatal(failed.reject);
    const context: Context = { ...parts, warn: (error) => process.emitWarning(error), fail: failed.reject };
    await Promise.race([recover(context, restart), failed.promise]);
    await release();
  });
}

async function recover(context: Context, { hardState, entries }: RestartState): Promise<void> {
  const { settings, storage, ports } = context;
  const { name, directory, addresses } = settings;
  check(storage.snapshot !== undefined, `${directory} has no data to recover`);
  const end: EntryId = entries.at(-1) ?? storage.snapshot;
  const last = { index: end.index, term: end.term };
  const replayed = Promise.withResolvers<void>();
  // This applier only replays the log. It has no `turn` (the mutex for snapshots), so it takes no snapshots.
  const applier: Applier = new Applier(context, {
    proposals: { applied: ignore, coveredBySnapshot: ignore, resend: ignore },
    propose: ignore,
    turn: undefined,
    replayIndex: last.index,
    membersChanged: ignore,
    snapshotTaken: ignore,
    appliedAdvanced: () => applier.applied.index === last.index && replayed.resolve(),
  });
  applier.install(storage.snapshot);
  // Entries beyond the commit index count too: the leader may have acknowledged them.
  applier.push(entries);
  await replayed.promise;
  await applier.stop();
  await checkSurvivors(context, applier.roster, last);

  const index = (last.index + indexGap) as LogIndex;
  const term = (Math.max(last.term, hardState?.term ?? 0) + 1) as Term;
  const address = addresses.get(name) as string;
  const roster: MemberList = [
    { id: String(storage.id), name, address, role: "voter", epoch: storage.epoch, sequence: 0 },
  ];
  // With a new cluster ID, former members that come back cannot exchange entries or votes with this one.
  const header = {
    index,
    term,
    cluster: String(randomMemberId(name, ports.random)),
    roster,
    // The running hash of the commands' results, which members compare to detect divergence.
    outcomes: applier.outcomes.save(),
  };
  const snapshot = toRaftSnapshot(await takeSnapshot(context, header, { signal: new AbortController().signal }));
  const request = { snapshot, entries: [], hardState: { term, vote: undefined, commit: index }, mustSync: true };
  await new Promise<void>((resolve) => storage.persist(request, [], resolve));
  ports.logger.warn(
    "recovered into a new cluster: later commands are lost, so fencing tokens from a counter in the state can repeat; the log index has jumped ahead",
    { "last-recovered-index": last.index, "new-index": index },
  );
}

/** Rejects a recovery that would split a working cluster, or lose commands that another member has. */
async function checkSurvivors(context: Context, roster: MemberList, last: EntryId): Promise<void> {
  const { settings, storage, ports } = context;
  const peers = new Peers(context, {
    message: ignore,
    snapshot: ignore,
    linkLost: ignore,
    connectionRefused: ignore,
    // Report the snapshot's index and members, because later entries may be uncommitted.
    state: () => ({
      applied: storage.snapshot?.index ?? 0,
      roster: storage.snapshot?.roster ?? [],
      last,
      epoch: storage.epoch,
      isRecovering: true,
    }),
    roster: () => roster,
  });
  peers.connect();
  const names = new Set([...currentMembers(roster).map(({ name }) => name), ...settings.addresses.keys()]);
  names.delete(settings.name);
  const reports = new Map<string, MemberReport>();
  const requestReport = async (name: string): Promise<void> => {
    const report = await peers.requestReport(name);
    if (typeof report !== "string") reports.set(name, { ...report, name });
  };
  // Poll throughout the wait, because a survivor is unreachable between its own recovery and its start.
  const requests: Promise<void>[] = [];
  for (let tick = 0; tick < electionTicks; tick++) {
    await new Promise<void>((resolve) => ports.clock.after(settings.tickMs, resolve));
    requests.push(...[...names].map(requestReport));
  }
  await Promise.all(requests);
  const problem = findRejectionReason(context, { roster, last }, [...reports.values()]);
  if (problem !== undefined) throw new ReplicaError("replica/membership-refused", problem);
}

function findRejectionReason(
  { settings, storage }: Context,
  { roster, last }: { roster: MemberList; last: EntryId },
  reports: readonly MemberReport[],
): string | undefined {
  const ownId = String(storage.id);
  const ownCluster = storage.snapshot?.cluster;
  for (const { name, cluster, roster: theirs } of reports) {
    // Skip a cluster that was never recovered, whose ID is that of its first member. Also skip one that lists this
    // member, because that cluster is older than this member's own.
    if ([undefined, ownCluster, theirs[0]?.id].includes(cluster) || theirs.some(({ id }) => id === ownId)) continue;
    return `"${name}" is in a cluster that was already recovered; add "${settings.name}" to it with an empty directory`;
  }
  const members = currentMembers(roster);
  const survivors = reports.filter((one) => one.cluster === ownCluster && members.some(({ id }) => id === one.id));
  const voters = votersIn(roster);
  const alive = voters.filter(({ id }) => id === ownId || survivors.some((report) => report.id === id));
  if (survivors.length > 0 && 2 * alive.length > voters.length)
    return `${alive.length} of ${voters.length} voters have their data, so the cluster needs no recovery`;
  for (const { name, isRecovering, last: theirs } of survivors) {
    const logDifference = theirs.term - last.term || theirs.index - last.index;
    if (logDifference > 0) return `"${name}" has a newer log; recover that member instead`;
    if (isRecovering) return `"${name}" is being recovered too; recover only one member`;
  }
  return undefined;
}
