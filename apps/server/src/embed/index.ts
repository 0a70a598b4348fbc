// The entry point of `import "quorate"`. It loads none of the server's code, which runs in each member's thread.
import { join } from "node:path";
import { checkNodeVersion } from "@quorate/common";
import { withCode } from "@quorate/common/internal";
import type { Cluster, ClusterOptions, Member, MemberOptions } from "./api.js";
import { readPeerUrls, writePeerUrls } from "./cluster-directory.js";
import { EmbeddedCluster } from "./embedded-cluster.js";
import { EmbeddedMember } from "./embedded-member.js";
import { initialClusterOf } from "./member-resources.js";

/**
 * Starts a member and resolves when it serves clients. By default it has free ports on 127.0.0.1
 * and a temporary directory, and logs nothing.
 */
export async function startMember(options: MemberOptions = {}): Promise<Member> {
  checkNodeVersion("quorate");
  // This only reserves the member's ports and directory.
  const member = await EmbeddedMember.create(options);
  try {
    await member.start();
    return member;
  } catch (error) {
    await member.stop();
    throw error;
  }
}

/** Starts the members of one cluster, and resolves when all of them serve clients and follow one leader. */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  checkNodeVersion("quorate");
  const { size = 3, member: optionsOf, ...common } = options;
  if (!Number.isInteger(size) || size < 1)
    throw withCode("argument/out-of-range", new RangeError(`size must be a positive integer, not ${size}`));
  const root = common.dataDir ? String(common.dataDir) : undefined;
  // The members' peer URLs from an earlier run in this directory.
  const known = root === undefined ? undefined : await readPeerUrls(root);
  if (known !== undefined && known.length !== size) {
    throw withCode(
      "argument/out-of-range",
      new RangeError(`${root} holds a cluster of ${known.length} members, not ${size}`),
    );
  }
  const members: EmbeddedMember[] = [];
  try {
    for (let index = 0; index < size; index++) {
      const name = `member-${index}`;
      const below = (directory: unknown): string | undefined => (directory ? join(String(directory), name) : undefined);
      const own = { name, dataDir: below(root), walDir: below(common.walDir) };
      const listenPeerUrls = known?.[index] ?? common.listenPeerUrls;
      members.push(await EmbeddedMember.create({ ...common, ...own, listenPeerUrls, ...optionsOf?.(index) }, index));
    }
    const peerUrls = members.map((member) => member.peerUrls);
    if (root !== undefined && known === undefined) await writePeerUrls(root, peerUrls);
    await Promise.all(members.map((member) => member.start(initialClusterOf(members))));
    const cluster = new EmbeddedCluster(members);
    await cluster.leader();
    return cluster;
  } catch (error) {
    await Promise.all(members.map((member) => member.kill().then(() => member.stop())));
    throw error;
  }
}
