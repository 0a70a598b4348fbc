// Actions that destroy the Quorate cluster and restore it.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { until } from "@quorate/tests-harness";
import { quorateutl, runTool } from "../programs.js";
import type { Server } from "../server.js";
import { closeStreams, type Step, type StepContext } from "../world.js";
import { conditionOf } from "./lifecycle.js";

type Fill = (member: Server, initialCluster: string) => Promise<void>;

async function recreate({ world, pair }: StepContext, fill: Fill): Promise<void> {
  await closeStreams(world);
  world.compactedOn = undefined;
  await pair.quorate.create(fill);
  await pair.renewTokens();
}

async function saveSnapshot({ world, pair, caller }: StepContext, side: "etcd" | "quorate"): Promise<string> {
  const file = join(world.directory, `${side}.db`);
  await pair.catchUp();
  await (side === "etcd" ? pair.etcd : caller.member).saveSnapshot(file, pair.tokensOf("root")[side]);
  return file;
}

const withQuorateutl =
  (words: readonly string[]): Fill =>
  (member, initialCluster) =>
    runTool(quorateutl(), [...words, ...member.restoreFlags(initialCluster)]);

export function restoreSnapshotOf(side: "etcd" | "quorate"): Step {
  return async (context) =>
    recreate(context, withQuorateutl(["snapshot", "restore", await saveSnapshot(context, side)]));
}

/** etcdutl makes data directories of etcd from Quorate's snapshot, and those are imported. */
export const restoreWithEtcdutl: Step = async (context) => {
  const file = await saveSnapshot(context, "quorate");
  await recreate(context, async (member, initialCluster) => {
    const directory = `${member.dataDirectory}.etcd`;
    await runTool(context.world.etcdutl, [
      "snapshot",
      "restore",
      file,
      ...member.restoreFlags(initialCluster, directory),
    ]);
    await runTool(quorateutl(), ["import", directory, `--data-dir=${member.dataDirectory}`]);
  });
};

export const restoreBackup: Step = async (context) => {
  const { pair } = context;
  await pair.catchUp();
  await until("the archive to be complete", async () => {
    for (const member of pair.quorate.members) {
      const { backup } = await conditionOf(pair, member, "BackupStatus");
      if (backup?.uploader)
        return backup.archivedRevision === pair.revision && backup.lagUs === 0n && !backup.basePending;
    }
    return false;
  });
  await recreate(context, withQuorateutl(["backup", "restore", pair.quorate.backupUrl, "--bump-revision=0"]));
};

/** Revisions at which an encoding grows, and which no run could reach by writing. */
export const revisionBoundaries = [21, 28, 31, 32, 35, 42, 49];

/** Restores each side from the other's snapshot, with the revision moved to just below the next boundary. */
export function bumpRevision(bitsMin = 0): Step {
  return async (context) => {
    const { world, pair, data } = context;
    const boundary = revisionBoundaries
      .filter((bits) => bits >= bitsMin)
      .map((bits) => 2n ** BigInt(bits))
      .find((revision) => revision > pair.revision + 100n);
    if (boundary === undefined) return;
    const revision = boundary - BigInt(data.int(2, 12));
    const restore = ["snapshot", "restore", `--bump-revision=${revision - pair.revision}`, "--mark-compacted"];
    pair.trace.push(`${restore.join(" ")} on both sides`);
    const files = { etcd: await saveSnapshot(context, "etcd"), quorate: await saveSnapshot(context, "quorate") };
    await closeStreams(world);
    const { etcd } = pair;
    await etcd.process.stop("SIGKILL");
    rmSync(etcd.dataDirectory, { recursive: true });
    const initialCluster = `${etcd.process.name}=${etcd.process.advertisedPeerUrl}`;
    await runTool(world.etcdutl, [...restore, files.quorate, ...etcd.restoreFlags(initialCluster)]);
    etcd.start();
    await etcd.catchUp();
    await recreate(context, withQuorateutl([...restore, files.etcd]));
    // This fails, but only after the compaction that the restore has scheduled.
    await pair.call(
      "Compact",
      { revision, physical: true },
      { user: "root", member: pair.quorate.members[0] as Server },
    );
    pair.advanceTo(revision);
    world.compactions.push(revision);
  };
}
