import type { ClusterId, MemberId } from "@quorate/common";
import type { MemberRecord } from "@quorate/datadir";
import { type ClusterView, TransientJoinError, type JoinEndpoint, type JoinPorts, JoinRefused } from "./join-ports.js";
import { sleep, retryEndpoints } from "./retry-endpoints.js";

/**
 * The cluster that a member's old files belong to. The WAL records the cluster's ID, and the database only its members.
 */
export type FormerCluster = Readonly<{ cluster?: ClusterId; members?: readonly MemberId[] }>;

/** `urls` are the client URLs of --join, and `peerUrls` are this member's own advertised peer URLs. */
type Addresses = Readonly<{ urls: readonly string[]; peerUrls: readonly string[] }>;
type JoinRequest = Addresses & Readonly<{ learnersMax: number; former: FormerCluster }>;

/** The ID of the new learner, and its cluster. */
export type JoinResult = ClusterView & Readonly<{ member: MemberId }>;

/** How often a removed member asks whether it was replaced. It retries because an election may be in progress. */
const successorChecks = { count: 3, pauseMs: 1000 };

/**
 * Adds a member without a usable WAL to the cluster as a learner with a new ID. The caller creates the WAL afterwards.
 *
 * It never takes over a listed ID, not even one that it added before it was killed: without a log,
 * it cannot know what that ID has acknowledged or voted for. So every attempt starts from the member
 * list, and no progress has to be stored.
 * @throws JoinRefused; the system's error.
 */
export async function joinAsLearner(request: JoinRequest, ports: JoinPorts): Promise<JoinResult> {
  const retry = { urls: request.urls, logMessage: "waiting to join the cluster", stopsOnFatalError: true };
  const joinResult = await retryEndpoints(retry, (endpoint) => addSelf(request, endpoint, ports), ports);
  ports.logger.info("added this member to the cluster as a learner", {
    "cluster-id": joinResult.cluster.toString(16),
    "local-member-id": joinResult.member.toString(16),
  });
  // The old files are moved only now, because until a quorum had accepted this member they may have been the last copy.
  const directories = ports.files.setMemberAside(ports.clock.wallMs());
  if (directories.length > 0) {
    const advice = "Delete these directories when the member is healthy.";
    ports.logger.warn("moved the files of the replaced member aside", { directories, advice });
  }
  // This marker file makes the member promote itself, also after a restart.
  await ports.files.write("joining", "");
  return joinResult;
}

async function addSelf(request: JoinRequest, endpoint: JoinEndpoint, ports: JoinPorts): Promise<JoinResult> {
  const { peerUrls } = request;
  const view = await endpoint.list();
  checkCluster(view, request.former);
  const { members } = view;
  // The listed members that have this member's peer URL, and that it therefore replaces.
  const former = members.filter(({ peerURLs }) => peerURLs.some((url) => peerUrls.includes(url)));
  const others = members.filter((member) => !former.includes(member));
  // Check the peers first, because etcd members cannot report whether a member is gone. If there are no others, the
  // former member itself has just responded.
  if (others.length > 0) {
    await ports.checkPeers(others);
    // Fails if a member runs a Quorate version that is too old.
    await endpoint.checkReleases();
  }
  for (const member of former) await checkFormerMemberGone(member, endpoint, ports);
  if (former.some(({ isLearner }) => !isLearner)) checkLearners(others, request.learnersMax);
  // Removing a member that is down cannot cost the quorum, and neither can adding a learner.
  for (const { id, name } of former) {
    await endpoint.remove(id);
    ports.logger.warn("removed the member that had this peer URL, because its log is lost", {
      "removed-member-id": id.toString(16),
      "removed-member-name": name,
    });
  }
  return endpoint.addLearner(peerUrls);
}

/**
 * Rejects a --join that points to another cluster. That mistake goes unnoticed for as long as the member has its WAL.
 */
function checkCluster({ cluster, members }: ClusterView, former: FormerCluster): void {
  const known = former.members ?? [];
  const sharesMember = known.length === 0 || members.some(({ id }) => known.includes(id));
  if ((former.cluster ?? cluster) === cluster && sharesMember) return;
  const own = former.cluster === undefined ? "one with other members" : `cluster ${former.cluster.toString(16)}`;
  throw new JoinRefused(
    `--join leads to cluster ${cluster.toString(16)}, but this member's files belong to ${own}`,
    "Set --join to members of its own cluster. To move it to the other one, empty its data and log directories first.",
  );
}

/** Checks the learner limit before the old voter is removed. Until then, that voter could return with its volume. */
function checkLearners(others: readonly MemberRecord[], learnersMax: number): void {
  const learners = others.filter(({ isLearner }) => isLearner).map(({ id }) => id.toString(16));
  if (learners.length < learnersMax) return;
  throw new TransientJoinError(
    `the cluster has no place for another learner beside ${learners.join(", ")}`,
    "This passes when another joining member has been promoted. Otherwise promote or remove a learner, or raise --max-learners on all members, this one included.",
  );
}

/** Whether the cluster lists another member at a peer URL that leads to this process. */
export async function hasSuccessor(
  { urls, peerUrls, id }: Addresses & Readonly<{ id: MemberId | undefined }>,
  ports: JoinPorts,
): Promise<"yes" | "no" | "unknown"> {
  for (let round = 1; round <= successorChecks.count; round++) {
    for (const url of urls) {
      const members = (await listAt(url, ports))?.members;
      if (members === undefined) continue;
      const listed = members.flatMap((member) => (member.id === id ? [] : member.peerURLs));
      const owners = await Promise.all(peerUrls.filter((own) => listed.includes(own)).map(ports.ownerOf));
      if (owners.includes("this-process")) return "yes";
      if (!owners.includes("nobody")) return "no";
    }
    await sleep(ports.clock, successorChecks.pauseMs, undefined);
  }
  return "unknown";
}

/** @returns undefined if the member at this client URL does not list its cluster. */
export async function listAt(url: string, ports: Pick<JoinPorts, "connect">): Promise<ClusterView | undefined> {
  let endpoint: JoinEndpoint | undefined;
  try {
    endpoint = ports.connect(url);
    return await endpoint.list();
  } catch (error) {
    if (error instanceof TransientJoinError || error instanceof JoinRefused) return undefined;
    throw error;
  } finally {
    endpoint?.close();
  }
}

/** Silence does not prove that a member is gone. It must also have lost its address to this process. */
async function checkFormerMemberGone(member: MemberRecord, endpoint: JoinEndpoint, ports: JoinPorts): Promise<void> {
  const id = member.id.toString(16);
  const listed = `member ${id} at ${member.peerURLs.join(",")}`;
  const owners = await Promise.all(member.peerURLs.map((url) => ports.ownerOf(url)));
  if (owners.includes("another-process") || (await endpoint.isInContact(member.id))) {
    const advice = "Give this member its own --initial-advertise-peer-urls, or stop the other one.";
    throw new TransientJoinError(`${listed} has this member's peer URL and is running`, advice);
  }
  // An interrupted join leaves such a learner, also on a host that cannot reach its own address.
  const isUnusedLearner = member.isLearner && member.name === "";
  if (isUnusedLearner || owners.includes("this-process")) return;
  throw new TransientJoinError(
    `${listed} is down, but that URL does not lead to this process`,
    `Check --initial-advertise-peer-urls, its DNS record and the peer TLS settings. If this host cannot connect to its own URL, run "quoratectl member remove ${id}".`,
  );
}
