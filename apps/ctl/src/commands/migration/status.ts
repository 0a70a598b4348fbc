import { rpcs } from "@quorate/client";
import {
  MigrationMember_Hash as Hash,
  MigrationMember_Kind as Kind,
  MigrationStatusResponse,
  MigrationStatusResponse_Phase as Phase,
} from "@quorate/proto";
import { MigrationMember } from "@quorate/proto/internal";
import { CommandFailure } from "../../command-failure.js";
import { ExitCode } from "../../exit-codes.js";
import { type CommandContext, defineCommand } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import type { Forms } from "../../output/forms.js";
import { drawTable } from "../../output/table.js";
import { sanitizeForTerminal } from "../../output/terminal-text.js";
import { compareFlag, compareHashes, costOfComparison } from "./compare-hashes.js";
import {
  clusterVersionOf,
  connectWithoutArguments,
  isEtcdResponse,
  nameOf,
  orFailure,
  type ClusterSurvey,
  surveyCluster,
} from "./survey.js";

// A migration replaces the members of a running etcd cluster by Quorate members, one at a time. A comparison checks by
// their hashes that all members have the same data.
/**
 * The default timeout of a comparison. Scanning a large database takes many minutes, and the member limits each scan
 * itself.
 */
const comparisonTimeoutMsDefault = 3_600_000;

const phases: Record<number, string> = { [Phase.MIGRATING]: "migrating", [Phase.FINISHED]: "finished" };
const kinds: Record<number, string> = { [Kind.ETCD]: "etcd", [Kind.QUORATE]: "quorate" };
const hashStates: Record<number, string> = { [Hash.EQUAL]: "equal", [Hash.DIFFERENT]: "different" };

export const migrationStatus = defineCommand({
  name: "status",
  short: "Shows which member runs what, whether their hashes agree, and the next step",
  long: `Shows the last comparison of the members' data. Quorate members compare the hashes that compactions record, which costs
nothing, with each other and with etcd 3.5.16 or later.`,
  flags: compareFlag,
  async run(context) {
    const { compare } = context.flags;
    const session = await connectWithoutArguments(context);
    // The survey is the result of contacting each member. `runs` tells whether a member is etcd or Quorate.
    const survey = await surveyCluster(context, session);
    const hint = compare ? undefined : `Add --compare to compare all data now. ${costOfComparison(survey)}`;
    if (compare) context.warn(costOfComparison(survey));
    const quorate = survey.reached.filter(({ runs }) => runs === "quorate");
    const queried = quorate.find(({ member }) => !member.isLearner) ?? quorate[0];
    if (queried === undefined) return formsOf(await statusOfEtcd(survey, compare), "not-started", hint);
    const timeoutMs = compare ? comparisonTimeoutOf(context) : context.timeoutMs;
    // A comparison is declared as a write, so that the client does not retry it as it would a read.
    const rpc = compare ? ({ ...rpcs.migrationStatus, effect: "write" } as const) : rpcs.migrationStatus;
    const status = await session.call(rpc, { compareHashes: compare }, { endpoint: queried.endpoint, timeoutMs });
    return formsOf(status, phases[status.phase] ?? "none", hint);
  },
});

export const migrationFinish = defineCommand({
  name: "finish",
  short: "Ends the migration for good; refused while an etcd member remains",
  long: `Enables Quorate's own log entries and shuts etcd's peer protocol down. Afterwards no etcd member can join the cluster.
It is refused unless every member is running Quorate and has the same data. For that comparison, each member reads its whole
database and keeps serving. Unless --command-timeout is given, the command waits up to an hour for that.`,
  async run(context) {
    const session = await connectWithoutArguments(context);
    const finish = async () => {
      // This has the usual timeout, so the command waits long only for a cluster that responds.
      const status = await session.call(rpcs.migrationStatus, {}, { timeoutMs: context.timeoutMs, isQuiet: true });
      const { members, uncheckedSince } = status;
      if (uncheckedSince > 0n && members.length > 1 && members.every(({ kind }) => kind === Kind.QUORATE)) {
        context.warn("Comparing the data first. Each member reads its whole database and keeps serving.");
      }
      return session.call(rpcs.migrationFinish, {}, { timeoutMs: comparisonTimeoutOf(context), isQuiet: true });
    };
    const response = await orFailure(finish());
    if (isEtcdResponse(response)) {
      const { reached } = await surveyCluster(context, session);
      const names = reached.filter(({ runs }) => runs === "etcd").map(nameOf);
      const message = `the migration cannot be finished while members run etcd: ${sanitizeForTerminal(names.join(", "))}`;
      throw new CommandFailure(ExitCode.Error, message);
    }
    if (response instanceof Error) throw response;
    const { alreadyFinished } = response;
    return {
      simple: (page) => page.line(alreadyFinished ? "The migration was already finished." : "Migration finished."),
      json: () => ({ finished: true, already_finished: alreadyFinished }),
    };
  },
});

/** The status of a cluster in which no Quorate member responds. */
async function statusOfEtcd(survey: ClusterSurvey, compare: boolean): Promise<MigrationStatusResponse> {
  const found = compare ? await compareHashes(survey) : { reason: "it was not requested" };
  const [reference] = "hashes" in found ? found.hashes.values() : [];
  const members = survey.reached.map((one) => {
    const { ID, name, isLearner } = one.member;
    const own = "hashes" in found ? found.hashes.get(one) : undefined;
    const hash = own === undefined ? Hash.UNCHECKED : own === reference ? Hash.EQUAL : Hash.DIFFERENT;
    const { version, leader } = one.status;
    return MigrationMember.create({ ID, name, isLearner, isLeader: leader === ID, kind: Kind.ETCD, version, hash });
  });
  const absent = survey.unreached.map(({ member: { ID, name, isLearner } }) =>
    MigrationMember.create({ ID, name, isLearner }),
  );
  return MigrationStatusResponse.create({
    clusterVersion: await clusterVersionOf(survey),
    members: [...members, ...absent],
    hashRevision: "revision" in found ? found.revision : 0n,
    nextStep:
      absent.length > 0
        ? `Start or remove the members that do not respond: ${survey.unreached.map(nameOf).join(", ")}.`
        : 'Run "quoratectl migration check". Then add a Quorate learner or swap one member, with --migrate-from-etcd.',
  });
}

function comparisonTimeoutOf(context: CommandContext<FlagTable>): number {
  const isGiven = context.isGiven("command-timeout") || (context.io.env.ETCDCTL_COMMAND_TIMEOUT ?? "") !== "";
  return isGiven ? context.timeoutMs : comparisonTimeoutMsDefault;
}

/** Describes which data has not been compared, and since when. */
function uncheckedText({ members, hashRevision, uncheckedSince }: MigrationStatusResponse): string {
  const since = uncheckedSince === 0n ? "" : ` since ${timeText(uncheckedSince)}`;
  const names = members.filter(({ hash }) => hash === Hash.UNCHECKED).map(({ ID, name }) => name || ID.toString(16));
  if (names.length === 0)
    return since === "" ? "Later writes have not been compared." : `The data has not been compared${since}.`;
  const data = hashRevision === 0n ? "The data" : `The data of ${sanitizeForTerminal(names.join(", "))}`;
  return `${data} has not been compared${since && `${since}, when the responding member started`}.`;
}

function timeText(seconds: bigint): string {
  return new Date(Number(seconds) * 1000).toISOString().replace(".000", "");
}

/**
 * Returns a printer of the status for each --write-out format.
 * @param hint tells the user how to request a comparison. Undefined if one was requested.
 */
function formsOf(status: MigrationStatusResponse, phase: string, hint: string | undefined): Forms {
  const members = status.members.map(({ ID, name, kind, version, isLeader, isLearner, hash }) => ({
    id: ID.toString(16),
    name,
    runs: kinds[kind] ?? "unknown",
    version,
    role: isLeader ? "leader" : isLearner ? "learner" : "follower",
    hash: hashStates[hash] ?? "unchecked",
  }));
  const header = ["id", "name", "runs", "version", "role", "hash"];
  const table = { header, rows: members.map((member) => Object.values(member).map(sanitizeForTerminal)) };
  return {
    simple(page) {
      page.line(`Migration: ${phase}, cluster version ${sanitizeForTerminal(status.clusterVersion) || "unknown"}`);
      page.text(drawTable(table));
      if (status.hashRevision > 0n) page.line(`Hashes compared at revision ${status.hashRevision}.`);
      const isPending = phase === "migrating" || phase === "not-started";
      if (isPending && hint !== undefined) page.line(`${uncheckedText(status)} ${hint}`);
      page.line(`Next step: ${sanitizeForTerminal(status.nextStep)}`);
    },
    table: () => table,
    json: () => ({
      phase,
      cluster_version: status.clusterVersion,
      members,
      hash_revision: status.hashRevision,
      unchecked_since: status.uncheckedSince === 0n ? null : timeText(status.uncheckedSince),
      can_finish: status.canFinish,
      next_step: status.nextStep,
    }),
  };
}
