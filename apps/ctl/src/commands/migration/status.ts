import { rpcs } from "@quorate/client";
import {
  MigrationMember_Hash as Hash,
  MigrationMember_Kind as Kind,
  MigrationMember,
  MigrationStatusResponse,
  MigrationStatusResponse_Phase as Phase,
} from "@quorate/proto";
import { CommandFailure } from "../../command-failure.js";
import { ExitCode } from "../../exit-codes.js";
import { defineCommand } from "../../frame/command.js";
import type { Forms } from "../../output/forms.js";
import { drawTable } from "../../output/table.js";
import { harmless } from "../../output/terminal-text.js";
import { compareHashes } from "./compare-hashes.js";
import {
  clusterVersionOf,
  connectWithoutArguments,
  isEtcdResponse,
  nameOf,
  orFailure,
  type Survey,
  surveyCluster,
} from "./survey.js";

/** Hashing a large database takes minutes. */
const hashMs = 300_000;

const phases: Record<number, string> = { [Phase.MIGRATING]: "migrating", [Phase.FINISHED]: "finished" };
const kinds: Record<number, string> = { [Kind.ETCD]: "etcd", [Kind.QUORATE]: "quorate" };
const hashStates: Record<number, string> = { [Hash.EQUAL]: "equal", [Hash.DIFFERENT]: "different" };

export const migrationStatus = defineCommand({
  name: "status",
  short: "Shows which member runs what, whether their hashes agree, and the next step",
  async run(context) {
    const session = await connectWithoutArguments(context);
    const survey = await surveyCluster(context, session);
    const quorate = survey.reached.filter(({ runs }) => runs === "quorate");
    const asked = quorate.find(({ member }) => !member.isLearner) ?? quorate[0];
    if (asked === undefined) return formsOf(await statusOfEtcd(survey), "not-started");
    const options = { endpoint: asked.endpoint, timeoutMs: Math.max(hashMs, context.timeoutMs) };
    const status = await session.call(rpcs.migrationStatus, { compareHashes: true }, options);
    return formsOf(status, phases[status.phase] ?? "none");
  },
});

export const migrationFinish = defineCommand({
  name: "finish",
  short: "Ends the migration for good; refused while an etcd member remains",
  long: `Enables Quorate's own log entries and shuts etcd's peer protocol down. Afterwards no etcd member can join the cluster.
It is refused unless every member is running Quorate.`,
  async run(context) {
    const session = await connectWithoutArguments(context);
    const answer = await orFailure(
      session.call(rpcs.migrationFinish, {}, { timeoutMs: context.timeoutMs, isQuiet: true }),
    );
    if (isEtcdResponse(answer)) {
      const { reached } = await surveyCluster(context, session);
      const names = reached.filter(({ runs }) => runs === "etcd").map(nameOf);
      const message = `the migration cannot be finished while members run etcd: ${harmless(names.join(", "))}`;
      throw new CommandFailure(ExitCode.Error, message);
    }
    if (answer instanceof Error) throw answer;
    const { alreadyFinished } = answer;
    return {
      simple: (page) => page.line(alreadyFinished ? "The migration was already finished." : "Migration finished."),
      json: () => ({ finished: true, already_finished: alreadyFinished }),
    };
  },
});

/** The status of a cluster in which no Quorate member responds. */
async function statusOfEtcd(survey: Survey): Promise<MigrationStatusResponse> {
  const found = await compareHashes(survey);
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

function formsOf(status: MigrationStatusResponse, phase: string): Forms {
  const members = status.members.map(({ ID, name, kind, version, isLeader, isLearner, hash }) => ({
    id: ID.toString(16),
    name,
    runs: kinds[kind] ?? "unknown",
    version,
    role: isLeader ? "leader" : isLearner ? "learner" : "follower",
    hash: hashStates[hash] ?? "unchecked",
  }));
  const header = ["id", "name", "runs", "version", "role", "hash"];
  const table = { header, rows: members.map((member) => Object.values(member).map(harmless)) };
  return {
    simple(page) {
      page.line(`Migration: ${phase}, cluster version ${harmless(status.clusterVersion) || "unknown"}`);
      page.text(drawTable(table));
      if (status.hashRevision > 0n) page.line(`Hashes compared at revision ${status.hashRevision}.`);
      page.line(`Next step: ${harmless(status.nextStep)}`);
    },
    table: () => table,
    json: () => ({
      phase,
      cluster_version: status.clusterVersion,
      members,
      hash_revision: status.hashRevision,
      can_finish: status.canFinish,
      next_step: status.nextStep,
    }),
  };
}
