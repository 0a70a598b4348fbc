import { type Client, ClientError, type ErrorCode, type Membership, rpcs } from "@quorate/client";
import type { ClusterId, MemberId } from "@quorate/common";
import { isUnsupportedRelease } from "@quorate/core/peers";
import { type ClusterView, TransientJoinError, type JoinEndpoint, JoinRefused } from "./join-ports.js";

const needsRootAdvice =
  "Joining needs the root role: set --join-user and --join-password-file, or --join-cert and --join-key to the certificate of such a user.";

const adviceForFatalErrors: Partial<Record<ErrorCode, string>> = {
  "etcd/user-empty": needsRootAdvice,
  "etcd/user-not-found": needsRootAdvice,
  "etcd/permission-denied": needsRootAdvice,
  "etcd/no-password-user": needsRootAdvice,
  "etcd/authentication-failed":
    "Correct --join-user or the content of --join-password-file. Spaces and further lines in that file are part of the password.",
  "etcd/invalid-member-urls": "Correct --initial-advertise-peer-urls.",
  "client/bad-option": "Correct --join-cacert, --join-cert and --join-key.",
};

const needsQuorumAdvice =
  "Joining needs a quorum of the other members. Start those that are down. If a majority is lost for good, force a new cluster or restore a backup.";

const hasWitnessAdvice = "This member stays a learner until the witness, or one of the two voters, is removed.";

const adviceForTransientErrors: Partial<Record<ErrorCode, string>> = {
  "client/unreachable":
    "Check that --join lists client URLs of running members, with https:// if they use TLS, and that --join-cacert, --join-cert and --join-key fit their TLS settings. " +
    'If all members have lost their data, stop one and restore it with "quorateutl backup restore --environment-file FILE" or "snapshot restore"; the others then rejoin. Before the first start of a new cluster, run "quorateutl bootstrap" on each host.',
  "etcd/unimplemented": "--join takes client URLs, not peer URLs.",
  "etcd/learner": "That member is a learner. --join needs the URL of a voting member.",
  "etcd/too-many-learners":
    "This passes when another joining member has been promoted. Otherwise promote or remove a learner, or raise --max-learners on the running members.",
  "etcd/unhealthy-cluster":
    "This passes when the members have been connected for five seconds. Otherwise start or remove the members that are down.",
  "etcd/too-few-started-members": "Start or remove the members that were added but have never run.",
  "etcd/learner-not-ready": "This passes when the member has caught up with the leader.",
};

/** Implements `JoinEndpoint` with a client that is connected to one member. Closing the endpoint closes the client. */
export function clientEndpoint(client: Client): JoinEndpoint {
  return {
    list: () => withJoinErrors("read the member list", async () => viewOf(await client.cluster.members())),
    isInContact: (id) =>
      withJoinErrors("ask the members for their connections", async () => {
        // The response has each member's connections. A `silent` member has not responded to the one that was called.
        const { members } = await client.call(rpcs.diagnose, {});
        return members.some(({ memberId, silent, peers }) =>
          memberId === id ? !silent : peers.some((peer) => peer.memberId === id && peer.connected),
        );
      }),
    votersNotConnectedTo: (id) =>
      withJoinErrors("ask the members for their connections", async () => {
        const { members } = await client.call(rpcs.diagnose, {});
        // A member under repair reports no peers.
        const running = members.filter(
          ({ memberId, learner, peers }) => memberId !== id && !learner && peers.length > 0,
        );
        const reaches = ({ peers }: (typeof members)[number]): boolean =>
          peers.some((peer) => peer.memberId === id && peer.connected);
        return running.filter((member) => !reaches(member)).map(({ memberName }) => memberName);
      }),
    checkReleases: () =>
      withJoinErrors("ask the members for their releases", async () => {
        const { members } = await client.call(rpcs.diagnose, {}).catch((error: unknown) => {
          // etcd's gRPC proxy does not forward this method.
          if (error instanceof ClientError && error.code === "etcd/unimplemented") return { members: [] };
          throw error;
        });
        const old = members.find(({ silent, version }) => !silent && isUnsupportedRelease(version));
        if (old === undefined) return;
        throw new JoinRefused(
          `member ${old.memberName} runs a release before 0.7.0`,
          "Upgrade every member to 0.7.0 first, or join with the release that the other members run.",
        );
      }),
    addLearner: (peerUrls) =>
      withJoinErrors("add a learner", async () => {
        const added = await client.cluster.add(peerUrls, { isLearner: true });
        return { ...viewOf(added), member: added.member.id as MemberId };
      }),
    remove: (id) =>
      withJoinErrors(`remove member ${id.toString(16)}`, async () => void (await client.cluster.remove(id))),
    promote: (id) =>
      withJoinErrors("promote this member", async () => {
        try {
          await client.cluster.promote(id);
        } catch (error) {
          if (!(error instanceof ClientError) || error.code !== "etcd/not-a-learner") throw error;
        }
      }),
    close: () => client.close(),
  };
}

function viewOf({ header, members }: Membership): ClusterView {
  return {
    cluster: header.clusterId as ClusterId,
    members: members.map(({ id, name, peerUrls, clientUrls, isLearner }) => {
      return { id: id as MemberId, name, peerURLs: peerUrls, clientURLs: clientUrls, isLearner };
    }),
  };
}

async function withJoinErrors<Result>(action: string, call: () => Promise<Result>): Promise<Result> {
  try {
    return await call();
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    const reason = `cannot ${action}: ${error.message}`;
    const fatalAdvice = adviceForFatalErrors[error.code];
    const retryAdvice = error.message.includes("third voter")
      ? hasWitnessAdvice
      : (adviceForTransientErrors[error.code] ?? needsQuorumAdvice);
    throw fatalAdvice === undefined
      ? new TransientJoinError(reason, retryAdvice)
      : new JoinRefused(reason, fatalAdvice);
  }
}
