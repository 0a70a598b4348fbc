import { rmSync } from "node:fs";
import { CodedError } from "@quorate/common";
import { type Identity, type MemberRecord, migrationPath } from "@quorate/datadir";
import type { Config } from "../config/config.js";
import { bootstrapFailed, type StartFailure, withAdvice } from "../failure/start-failure.js";
import type { Member } from "../member/member.js";
import type { Directories } from "./data-directory.js";
import { explainFailure, type FatalFault } from "./explain-failure.js";
import type { JoinWorld } from "./join-cluster.js";

/** Who a member is that has just been added. */
export type Enrolled = Readonly<{ identity: Identity; isJoining: true; known: readonly MemberRecord[] }>;

/** What `--join` adds to a start. */
export type JoinSteps = Readonly<{
  /** Why a member without a log cannot join with these settings. */
  obstacle: StartFailure | undefined;
  /** Gets a new ID for a member without a log. It waits as long as the cluster cannot give one. */
  enroll(): Promise<Enrolled | StartFailure>;
  /** Opens the member, or a new one in its place if its log is damaged beyond repair. */
  openOrReplace(open: (replacement?: Enrolled) => Promise<Member | StartFailure>): Promise<Member | StartFailure>;
  /** Takes the error that ends a running member. @returns true if its next start replaces it, so that it should restart. */
  replacesAfter(error: Error): boolean;
  /** Has a member promoted that is still joining. Call it when the member has caught up. */
  finish(member: Member, signal: AbortSignal): Promise<void>;
}>;

/** The log has lost entries or votes that it once held. Other faults leave open whether the files are this member's. */
const lostLogCodes: readonly FatalFault["code"][] = [
  "wal/corrupt",
  "wal/missing-segment",
  "recover/log-behind-database",
];

/** @returns undefined without `--join`. The client library is loaded only by a member that does join. */
export function joinStepsOf(config: Config, directories: Directories, world: JoinWorld): JoinSteps | undefined {
  const settings = config.bootstrap.join;
  if (settings === undefined) return undefined;
  const obstacle = findObstacle(config);
  const enroll: JoinSteps["enroll"] = async () => {
    const joining = await (await import("./join-cluster.js")).joinCluster(config, settings, world);
    if (joining.kind === "failure") return joining;
    rmSync(migrationPath(directories.database), { force: true }); // left over from deleted data
    return { isJoining: true, identity: joining.identity, known: joining.known };
  };
  return {
    obstacle,
    enroll,
    openOrReplace: async (open) => {
      try {
        return await open();
      } catch (error) {
        const isLost = error instanceof CodedError && lostLogCodes.some((code) => code === error.fault.code);
        if (!isLost || obstacle !== undefined) throw error;
        const message = "the log is damaged; this member rejoins under a new ID once the others have a quorum";
        const advice = "Check the disk (see dmesg). The files stay in place until the cluster accepts the new member.";
        world.logger.error(message, { error: explainFailure(error, config).error, advice });
      }
      const replacement = await enroll();
      return "kind" in replacement ? replacement : open(replacement);
    },
    replacesAfter: (error) => {
      if (!(error instanceof CodedError && error.fault.code === "raft/log-lost") || obstacle !== undefined)
        return false;
      try {
        world.files.setLogOutdated(true);
      } catch {
        return false; // The member ends with the error that says what to do.
      }
      const message = "the log is outdated; this member restarts to rejoin under a new ID";
      world.logger.error(message, { error: explainFailure(error, config).error });
      return true;
    },
    finish: async (member, signal) => {
      if (!world.files.isJoining || settings.endpoints.length === 0) return;
      await (await import("./join-cluster.js")).finishJoin(config, settings, { member, signal }, world);
    },
  };
}

function findObstacle({ name, bootstrap }: Config): StartFailure | undefined {
  if (bootstrap.forcesNewCluster) {
    return withAdvice(
      bootstrapFailed(`--force-new-cluster needs a log, and member ${name} has none`),
      "Check --data-dir and --wal-dir. To join a running cluster, remove --force-new-cluster.",
    );
  }
  if (bootstrap.join?.endpoints.length !== 0) return undefined;
  return withAdvice(
    bootstrapFailed(`member ${name} has no data, and --join lists only its own client URL`),
    "Set --join to the client URLs of other members. To bootstrap a new cluster, remove --join.",
  );
}
