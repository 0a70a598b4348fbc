import type { Identity, MemberRecord } from "@quorate/datadir";
import type { Config } from "../config/config.js";
import type { JoinSettings } from "../config/join-settings.js";
import type { LogLine } from "../config/log-line.js";
import { bootstrapFailed, type StartFailure, withAdvice } from "../failure/start-failure.js";
import { connectEndpoint } from "../join/connect-endpoint.js";
import { enroll, type Occupant } from "../join/enroll.js";
import type { JoinFiles } from "../join/join-files.js";
import { JoinDelayed, type JoinPorts, JoinRefused } from "../join/join-ports.js";
import { promoteSelf } from "../join/promote-self.js";
import type { Member } from "../member/member.js";
import { instanceHeader } from "../http/peer-pages.js";
import { judgeCluster } from "./etcd-cluster.js";
import { type AskUrl, fetchVersions, isCompatible, isDecided } from "./remote-cluster.js";

/** What `--join` needs of the process. */
export type JoinWorld = Omit<JoinPorts, "connect"> &
  Readonly<{
    files: JoinFiles;
    ask: AskUrl;
    /** What this process answers on its peer port, to recognize itself. */
    instance: string;
  }>;

/** Adds this member to the cluster of `--join` as a learner, in the place of any member that had its peer URL. */
export async function joinCluster(
  config: Config,
  settings: JoinSettings,
  world: JoinWorld,
): Promise<Readonly<{ kind: "joining"; identity: Identity; known: readonly MemberRecord[] }> | StartFailure> {
  const peerUrls = config.bootstrap.advertisedPeerUrls.map(({ text }) => text);
  try {
    const { cluster, member, members } = await enroll(
      { urls: settings.endpoints.map(({ url }) => url), peerUrls },
      {
        ...portsOf(config, settings, world),
        occupantOf: (url) => occupantOf(url, world),
        checkPeers: (others) => checkPeers(config, others, world.ask),
      },
    );
    return { kind: "joining", identity: { member, cluster, members: [] }, known: members };
  } catch (error) {
    if (!(error instanceof JoinRefused)) throw error;
    return withAdvice(bootstrapFailed(`cannot join the cluster: ${error.message}`), error.advice);
  }
}

/** Has the learner promoted. Resolves when it votes, or at the signal. */
export function finishJoin(
  config: Config,
  settings: JoinSettings,
  { member: { id, state }, signal }: Readonly<{ member: Member; signal: AbortSignal }>,
  world: JoinWorld,
): Promise<void> {
  const isVoter = (): boolean => state.membership.get(id)?.isLearner === false;
  const urls = settings.endpoints.map(({ url }) => url);
  return promoteSelf({ id, urls, isVoter, signal }, portsOf(config, settings, world));
}

function portsOf(config: Config, settings: JoinSettings, world: JoinWorld): JoinWorld & JoinPorts {
  // Longer than a member's own timeout, whose error says more.
  const timeoutMs = config.limits.requestTimeoutMs + 1000;
  return { ...world, connect: (url) => connectEndpoint(url, settings, timeoutMs) };
}

function occupantOf(peerUrl: string, { ask, instance }: JoinWorld): Promise<Occupant> {
  return ask(`${peerUrl}/version`).then(
    (answer) => (answer.header(instanceHeader) === instance ? "this-process" : "another-process"),
    () => "nobody",
  );
}

/** Runs before any change, so that a member that could never catch up leaves the cluster as it is. */
async function checkPeers(config: Config, others: readonly MemberRecord[], ask: AskUrl): Promise<void> {
  const lines: LogLine[] = [];
  const versions = await fetchVersions(others, ask, lines);
  if (!versions.some(isDecided)) {
    const errors = lines.map(({ fields }) => `; ${fields?.address}: ${fields?.error}`).join("");
    const advice = "Check that this member reaches the peer URLs of the others with its peer TLS settings.";
    throw new JoinDelayed(`no member reports the cluster version at its peer URL${errors}`, advice);
  }
  if (!isCompatible(versions, lines)) {
    throw new JoinRefused("incompatible with current running cluster", "Use the release that the other members run.");
  }
  if ((await judgeCluster(config, versions, ask)) === undefined) return;
  throw new JoinRefused(
    "--join does not support a cluster that runs etcd or is migrating from it",
    'Add the member with "etcdctl member add --learner", and start it with the printed settings and --migrate-from-etcd, without --join.',
  );
}
