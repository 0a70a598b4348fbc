import type { MemberId } from "@quorate/common";
import type { MemberRecord } from "@quorate/datadir";
import type { JoinFiles } from "./join-files.js";
import { type ClusterView, JoinDelayed, type JoinEndpoint, type JoinPorts } from "./join-ports.js";
import { retryEndpoints } from "./retry-endpoints.js";

/** Who accepts connections at a peer URL. */
export type Occupant = "this-process" | "another-process" | "nobody";

export type EnrollPorts = JoinPorts &
  Readonly<{
    files: Pick<JoinFiles, "setAside" | "markJoining">;
    occupantOf(peerUrl: string): Promise<Occupant>;
    /** Checks that this member could replicate with these. @throws JoinDelayed, JoinRefused. */
    checkPeers(others: readonly MemberRecord[]): Promise<void>;
  }>;

type Joiner = Readonly<{ urls: readonly string[]; peerUrls: readonly string[] }>;

/** A new learner, and the cluster that has it. */
export type Enrollment = ClusterView & Readonly<{ member: MemberId }>;

/**
 * Gets a new ID for a member without a usable log. The caller creates the log afterwards.
 *
 * It never takes over a listed ID, not even one that it added before it was killed: without a log,
 * it cannot know what that ID has acknowledged or voted for. So every attempt starts from the member
 * list, and no progress has to be stored.
 * @throws JoinRefused; the system's error.
 */
export async function enroll(joiner: Joiner, ports: EnrollPorts): Promise<Enrollment> {
  const retry = { urls: joiner.urls, waiting: "waiting to join the cluster", givesUp: true };
  const enrollment = await retryEndpoints(retry, (endpoint) => addSelf(joiner, endpoint, ports), ports);
  ports.logger.info("added this member to the cluster as a learner", {
    "cluster-id": enrollment.cluster.toString(16),
    "local-member-id": enrollment.member.toString(16),
  });
  // Only now: until a quorum has accepted this member, the old files may be the last copy.
  const directories = ports.files.setAside(ports.clock.wallMs());
  if (directories.length > 0) {
    const advice = "Delete these directories when the member is healthy.";
    ports.logger.warn("moved the files of the replaced member aside", { directories, advice });
  }
  ports.files.markJoining();
  return enrollment;
}

async function addSelf({ peerUrls }: Joiner, endpoint: JoinEndpoint, ports: EnrollPorts): Promise<Enrollment> {
  const { members } = await endpoint.list();
  const former = members.filter(({ peerURLs }) => peerURLs.some((url) => peerUrls.includes(url)));
  const others = members.filter((member) => !former.includes(member));
  // First, because etcd cannot tell whether a member is gone. If there are no others, the former member has just answered.
  if (others.length > 0) await ports.checkPeers(others);
  for (const member of former) await checkGone(member, endpoint, ports);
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

/** Silence does not prove that a member is gone. It must also have lost its address to this process. */
async function checkGone(member: MemberRecord, endpoint: JoinEndpoint, ports: EnrollPorts): Promise<void> {
  const id = member.id.toString(16);
  const listed = `member ${id} at ${member.peerURLs.join(",")}`;
  const occupants = await Promise.all(member.peerURLs.map((url) => ports.occupantOf(url)));
  if (occupants.includes("another-process") || (await endpoint.isInContact(member.id))) {
    const advice = "Give this member its own --initial-advertise-peer-urls, or stop the other one.";
    throw new JoinDelayed(`${listed} has this member's peer URL and is running`, advice);
  }
  // An interrupted join leaves such a learner, also on a host that cannot reach its own address.
  const isUnusedLearner = member.isLearner && member.name === "";
  if (isUnusedLearner || occupants.includes("this-process")) return;
  throw new JoinDelayed(
    `${listed} is down, but that URL does not lead to this process`,
    `Check --initial-advertise-peer-urls, its DNS record and the peer TLS settings. If this host cannot connect to its own URL, run "quoratectl member remove ${id}".`,
  );
}
