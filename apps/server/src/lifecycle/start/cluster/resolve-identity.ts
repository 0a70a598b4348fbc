import type { MemberId } from "@quorate/common";
import {
  type Identity,
  identityOf,
  type InitialCluster,
  memberIdOf,
  type MemberRecord,
  type MigrationRecord,
} from "@quorate/datadir";
import {
  describeMismatch,
  type MemberUrl,
  findMissingLocalError,
  parseInitialCluster,
  type Resolve,
  findDuplicateUrlError,
  describeUrlDifference,
} from "@quorate/datadir/internal";
import type { Config } from "../../../config/config.js";
import type { LogLine } from "../../../config/log-line.js";
import { checkMigrationOnJoin } from "./etcd-cluster.js";
import {
  type HttpGet,
  describeRemote,
  fetchCluster,
  fetchVersions,
  isCompatible,
  hasClusterVersion,
  type RemoteCluster,
  retryTimeouts,
} from "./remote-cluster.js";
import { addMemberAdvice, lostDataAdvice } from "../../../failure/advice.js";
import { bootstrapFailed, discoveryFailed, type StartFailure, withAdvice } from "../../../failure/start-failure.js";

/** The dependencies for determining a new member's identity: DNS, and HTTP requests to peers. */
export type IdentityPorts = Readonly<{ resolve: Resolve; httpGet: HttpGet }>;

/**
 * The IDs of a member without a WAL. One that bootstraps a cluster derives them from the initial members. One that
 * joins gets them from its peers, starts with an empty log, and waits for the leader.
 */
export type ClusterIdentity = Readonly<{
  /** Distinguishes this from a `StartFailure`, for a joining member too. */
  kind: "founding";
  identity: Identity;
  isJoining: boolean;
  /**
   * Whether a peer has seen a member with this ID run. If so, `nextStep` in `../plan.ts` refuses to start a new member
   * with the same ID.
   */
  hasRun: "yes" | "no" | "unknown";
  /** The members and their peer URLs, as known before the log provides a configuration. */
  knownMembers: readonly MemberRecord[];
  /** Present when the cluster that the member joins runs etcd, or is being migrated from it. */
  migration?: MigrationRecord | undefined;
  lines: readonly LogLine[];
}>;

/**
 * Determines the IDs of a member without a WAL, either from `--initial-cluster` or from the cluster that it joins.
 * @see etcd 3.7.1, config.VerifyBootstrap, bootstrapNewClusterNoWAL and bootstrapExistingClusterNoWAL.
 */
export async function resolveIdentity(config: Config, ports: IdentityPorts): Promise<ClusterIdentity | StartFailure> {
  const cluster = readInitialCluster(config);
  if ("kind" in cluster) return cluster;
  return config.bootstrap.isNewCluster
    ? bootstrapIdentity(config, cluster, ports)
    : joinIdentity(config, cluster, ports);
}

/** Parses `--initial-cluster`, and makes the checks of it that need no network. */
export function readInitialCluster(config: Config): InitialCluster | StartFailure {
  const cluster = parseInitialCluster(config.bootstrap.initialCluster);
  if (typeof cluster === "string") {
    return withAdvice(discoveryFailed(`error setting up initial cluster: ${cluster}`), initialClusterAdvice(config));
  }
  // For a new cluster, etcd looks for a shared peer URL only after it has compared this member's.
  const problem =
    findMissingLocalError(cluster, config.name) ??
    (config.bootstrap.isNewCluster ? undefined : findDuplicateUrlError(cluster));
  return problem === undefined ? cluster : startFailure(problem, initialClusterAdvice(config));
}

async function bootstrapIdentity(
  config: Config,
  cluster: InitialCluster,
  ports: IdentityPorts,
): Promise<ClusterIdentity | StartFailure> {
  const { token, advertisedPeerUrls: advertised } = config.bootstrap;
  const listed = cluster.get(config.name) ?? [];
  const difference = await describeUrlDifference(advertised.map(textOf), listed.map(textOf), ports.resolve);
  const problem =
    describeMismatch({ name: config.name, listed, advertised }, difference) ?? findDuplicateUrlError(cluster);
  if (problem !== undefined) return startFailure(problem, initialClusterAdvice(config));
  const identity = identityOf(cluster, token, config.name);
  if (identity === undefined)
    return startFailure(findMissingLocalError(cluster, config.name) ?? "", initialClusterAdvice(config));
  const remotes = await fetchFromOthers(cluster, config.name, ports.httpGet, []);
  const remote = remotes.find((one) => one !== undefined);
  const responding = remote === undefined ? [] : [{ id: identity.member, peerURLs: [remote.url] }];
  const verdict = await checkMigrationOnJoin(config, await fetchVersions(responding, ports.httpGet, []), ports.httpGet);
  if (verdict !== undefined && "error" in verdict) return startFailure(verdict.error, verdict.advice);
  const self = remote?.members.find(({ id }) => id === identity.member);
  const hasRun = hasRunAccordingTo(remotes, identity.member);
  const lines: LogLine[] = [];
  const isListedWithDerivedId = self !== undefined && remote?.cluster === identity.cluster;
  // The running cluster's entry for this member's peer URLs, if it has another ID than the derived one.
  const listedAs =
    isListedWithDerivedId || hasRun === "yes" ? undefined : await findInRunning(remote, listed, ports.resolve);
  if (listedAs?.name === "") {
    const error = `member ${listedAs.id.toString(16)} was added to a running cluster, but --initial-cluster-state is "new"`;
    return startFailure(error, `Start member ${config.name} with --initial-cluster-state=existing.`);
  }
  // This is only a warning, because the other members may be about to be bootstrapped again too.
  if (listedAs !== undefined) lines.push(lostDataLine("a running cluster lists this member under another ID", config));
  const knownMembers = identity.members.map(({ id, peerUrls }) => recordOf(id, peerUrls));
  return { kind: "founding", identity, isJoining: false, hasRun, knownMembers, lines };
}

async function joinIdentity(
  config: Config,
  cluster: InitialCluster,
  ports: IdentityPorts,
): Promise<ClusterIdentity | StartFailure> {
  const lines: LogLine[] = [];
  const remotes = await retryTimeouts(
    ports.httpGet,
    (httpGet) => fetchFromOthers(cluster, config.name, httpGet, lines),
    (results) => results.some((one) => one !== undefined),
  );
  const remote = remotes.find((one) => one !== undefined);
  if (remote === undefined) {
    const reason = "could not retrieve cluster information from the given URLs";
    const advice = `Check that another member in --initial-cluster is running, and that member ${config.name} reaches its peer URL with its peer TLS settings. To bootstrap a new cluster, use --initial-cluster-state=new.`;
    return startFailure(`cannot fetch cluster info from peer urls: ${reason}`, advice, lines);
  }
  const assigned = await assignIds(cluster, remote, ports.resolve);
  if (typeof assigned === "string") {
    const advice = `--initial-cluster must list exactly the members and peer URLs that "quoratectl member list" shows. If member ${config.name} is not among them, ${addMemberAdvice(config)}.`;
    return startFailure(`error validating peerURLs ${describeRemote(remote)}: ${assigned}`, advice, lines);
  }
  const member = assigned.get(config.name);
  if (member === undefined)
    return startFailure(findMissingLocalError(cluster, config.name) ?? "", initialClusterAdvice(config), lines);
  const others = remote.members.filter(({ id }) => id !== member);
  const versions = await retryTimeouts(
    ports.httpGet,
    (httpGet) => fetchVersions(others, httpGet, lines),
    (results) => results.some(hasClusterVersion),
  );
  if (!isCompatible(versions, lines)) {
    const advice = `Member ${config.name} found no running member with a cluster version that it supports. If the cluster has never had a quorum, start this member with --initial-cluster-state=new. Otherwise use the release that the other members run.`;
    return startFailure("incompatible with current running cluster", advice, lines);
  }
  const migration = await checkMigrationOnJoin(config, versions, ports.httpGet);
  if (migration !== undefined && "error" in migration) return startFailure(migration.error, migration.advice, lines);
  const { learnersMax } = config.bootstrap;
  if (remote.members.filter(({ isLearner }) => isLearner).length > learnersMax) {
    const advice = `Start member ${config.name} with the --max-learners of the other members, or promote or remove a learner.`;
    return startFailure("membership: too many learner members in cluster", advice, lines);
  }
  const hasRun = hasRunAccordingTo(remotes, member);
  if (hasRun !== "yes" && remote.members.some(({ id, name }) => id === member && name !== "")) {
    lines.push(lostDataLine("this member has run before, but its data directory is empty", config));
  }
  const identity: Identity = { member, cluster: remote.cluster, members: [] };
  return {
    kind: "founding",
    identity,
    isJoining: true,
    hasRun,
    knownMembers: remote.members,
    migration,
    lines,
  };
}

/**
 * Finds each member of the setting in the running cluster, by its peer URLs.
 * @returns the ids by name, or why they do not fit.
 * @see etcd 3.7.1, membership.ValidateClusterAndAssignIDs.
 */
async function assignIds(
  cluster: InitialCluster,
  remote: RemoteCluster,
  resolve: Resolve,
): Promise<ReadonlyMap<string, MemberId> | string> {
  if (remote.members.length !== cluster.size) return "member count is unequal";
  const locals = [...cluster].map(([name, urls]) => ({ name, urls: urls.map(textOf) }));
  locals.sort((a, b) => (memberIdOf(a.urls, "") < memberIdOf(b.urls, "") ? -1 : 1));
  const ids = new Map<string, MemberId>();
  for (const { id, peerURLs } of [...remote.members].sort((a, b) => (a.id < b.id ? -1 : 1))) {
    let difference: string | undefined;
    let isFound = false;
    // An entry with the very same URLs needs no lookup, and the names of members that are down may not resolve.
    const same = locals.filter(({ urls }) => isSameList(urls, peerURLs));
    for (const { name, urls } of same.length > 0 ? same : locals) {
      difference = await describeUrlDifference([...peerURLs].sort(), urls, resolve);
      isFound = difference === undefined;
      if (!isFound) continue;
      ids.set(name, id);
      break;
    }
    if (isFound) continue;
    const member = `(${id.toString(16)}, [${peerURLs.join(" ")}])`;
    return `PeerURLs: no match found for existing member ${member}, last resolver error (${difference})`;
  }
  return ids;
}

/** The member at these peer URLs, in a cluster that has had a quorum. */
async function findInRunning(
  remote: RemoteCluster | undefined,
  urls: readonly MemberUrl[],
  resolve: Resolve,
): Promise<MemberRecord | undefined> {
  if (remote === undefined || remote.members.every(({ name }) => name === "")) return undefined;
  const same = remote.members.find(({ peerURLs }) => isSameList(peerURLs, urls.map(textOf)));
  if (same !== undefined) return same;
  for (const member of remote.members) {
    if ((await describeUrlDifference(member.peerURLs.toSorted(), urls.map(textOf), resolve)) === undefined)
      return member;
  }
  return undefined;
}

function isSameList(urls: readonly string[], others: readonly string[]): boolean {
  return urls.toSorted().join() === others.toSorted().join();
}

function startFailure(error: string, advice: string, before: readonly LogLine[] = []): StartFailure {
  return withAdvice(bootstrapFailed(error, before), advice);
}

function initialClusterAdvice({ name, bootstrap }: Config): string {
  const own = bootstrap.advertisedPeerUrls.map((url) => `${name}=${url.text}`).join(",");
  return `Set --initial-cluster to name=URL pairs, separated by commas, in which no URL appears twice. By --name and --initial-advertise-peer-urls, this member's part is ${own}.`;
}

function lostDataLine(message: string, config: Config): LogLine {
  return { level: "warn", message, fields: { advice: lostDataAdvice(config) } };
}

type Remotes = readonly (RemoteCluster | undefined)[];

/** Asks all other members, because the first that answers may lag behind, or may have lost its data too. */
function fetchFromOthers(cluster: InitialCluster, local: string, httpGet: HttpGet, lines: LogLine[]): Promise<Remotes> {
  const others = [...cluster].flatMap(([name, urls]) => (name === local ? [] : [urls.map(textOf).sort()]));
  return Promise.all(others.sort().map((urls) => fetchCluster(urls, httpGet, lines)));
}

/** A restore lists members with names, but only one that has run has client URLs. */
function hasRunAccordingTo(remotes: Remotes, member: MemberId): ClusterIdentity["hasRun"] {
  const listed = remotes.flatMap((remote) => remote?.members ?? []);
  if (listed.some(({ id, clientURLs }) => id === member && clientURLs.length > 0)) return "yes";
  return remotes.includes(undefined) ? "unknown" : "no";
}

function recordOf(id: MemberId, peerURLs: readonly string[]): MemberRecord {
  return { id, name: "", peerURLs, clientURLs: [], isLearner: false };
}

const textOf = (url: MemberUrl): string => url.text;
