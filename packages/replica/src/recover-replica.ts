import type { LogIndex, Term } from "@quorate/common";
import type { EntryId } from "@quorate/raft";
import { Applier } from "./applier.js";
import type { Context } from "./context.js";
import { withResources } from "./open-replica.js";
import { electionTicks, type ReplicaOptions } from "./options.js";
import { Peers } from "./peers.js";
import type { ReplicaPorts } from "./ports.js";
import { check, ReplicaError } from "./replica-error.js";
import { drawMemberId, type Roster, votersIn } from "./roster.js";
import { takeSnapshot } from "./snapshots.js";
import { type Restart, toRaftSnapshot } from "./storage.js";

const ignore = (): void => {};

/**
 * Makes a closed member the only member of a new cluster, after a majority has been lost for good.
 * The state includes every command in its log. Commands that it never received are lost.
 * @throws ReplicaError "replica/membership-refused" if a majority or a member with a newer log answers.
 */
export function recoverReplica<Command, Result, State>(
  options: ReplicaOptions<Command, Result, State>,
  ports: Partial<ReplicaPorts> = {},
): Promise<void> {
  return withResources(options, ports, async ({ parts, restart, release, onFatal }) => {
    const failed = Promise.withResolvers<never>();
    onFatal(failed.reject);
    const context: Context = { ...parts, warn: (error) => process.emitWarning(error), fail: failed.reject };
    await Promise.race([recover(context, restart), failed.promise]);
    await release();
  });
}

async function recover(context: Context, { hardState, entries }: Restart): Promise<void> {
  const { settings, storage, ports } = context;
  const { name, directory, addresses } = settings;
  check(storage.snapshot !== undefined, `${directory} has no data to recover`);
  const last: EntryId = entries.at(-1) ?? storage.snapshot;
  const replayed = Promise.withResolvers<void>();
  const applier: Applier = new Applier(context, {
    proposals: { applied: ignore, covered: ignore },
    turn: undefined,
    replayIndex: last.index,
    rosterChanged: ignore,
    snapshotTaken: ignore,
    advanced: () => applier.applied.index === last.index && replayed.resolve(),
  });
  applier.install(storage.snapshot);
  // Entries beyond the commit index count too: the leader may have acknowledged them.
  applier.push(entries);
  await replayed.promise;
  await applier.stop();
  await checkSurvivors(context, applier.roster, last);

  const index = (last.index + 1) as LogIndex;
  const term = (Math.max(last.term, hardState?.term ?? 0) + 1) as Term;
  const address = addresses.get(name) as string;
  const roster: Roster = [{ id: String(storage.id), name, address, role: "voter", epoch: storage.epoch, sequence: 0 }];
  // With a new cluster ID, former members that come back cannot exchange entries or votes with this one.
  const head = { index, term, cluster: String(drawMemberId(name, ports.random)), roster };
  const snapshot = toRaftSnapshot(await takeSnapshot(context, head, { signal: new AbortController().signal }));
  const request = { snapshot, entries: [], hardState: { term, vote: undefined, commit: index }, mustSync: true };
  await new Promise<void>((resolve) => storage.persist(request, [], resolve));
}

/** Refuses a recovery that would split a working cluster, or lose commands that another member has. */
async function checkSurvivors(context: Context, roster: Roster, last: EntryId): Promise<void> {
  const { settings, storage, ports } = context;
  const peers = new Peers(context, {
    message: ignore,
    snapshot: ignore,
    linkLost: ignore,
    connectionRefused: ignore,
    // It reports no more than is known to be committed.
    state: () => ({ applied: storage.snapshot?.index ?? 0, roster: storage.snapshot?.roster ?? [] }),
    roster: () => roster,
  });
  peers.connect();
  await new Promise<void>((resolve) => ports.clock.after(electionTicks * settings.tickMs, resolve));
  const reports = await peers.askMembers();
  const voters = votersIn(roster);
  const alive = voters.filter(({ id }) => id === String(storage.id) || reports.some((report) => report.id === id));
  if (reports.length > 0 && 2 * alive.length > voters.length) {
    const problem = `${alive.length} of ${voters.length} voters have their data, so the cluster needs no recovery`;
    throw new ReplicaError("replica/membership-refused", problem);
  }
  for (const { name, applied, last: theirs = { index: applied, term: last.term } } of reports) {
    if ((theirs.term - last.term || theirs.index - last.index) <= 0) continue;
    throw new ReplicaError("replica/membership-refused", `"${name}" has a newer log; recover that member instead`);
  }
}
