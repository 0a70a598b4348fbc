import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Client, createClient } from "@quorate/client";
import { SecureCluster } from "@quorate/tests-compat";
import { type MemberProcess, until } from "@quorate/tests-harness";
import type { Fault } from "./plan.js";

let nextGroup = 60_001;

/**
 * Three members on the loopback interface of a private network namespace. Each runs in its own group, by which the firewall
 * marks the connections that it opens. Packets are dropped on arrival, so that their sender's TCP sees ordinary loss.
 */
export class PartitionedCluster {
  readonly cluster: SecureCluster;
  /** The member that the fault strikes. */
  victim: MemberProcess;
  readonly #firstGroup: number;
  readonly #hasAuth: boolean;

  private constructor(cluster: SecureCluster, firstGroup: number, hasAuth: boolean) {
    this.cluster = cluster;
    this.victim = cluster.members[0] as MemberProcess;
    this.#firstGroup = firstGroup;
    this.#hasAuth = hasAuth;
  }

  static async launch(program: string, users: readonly string[]): Promise<PartitionedCluster> {
    const firstGroup = nextGroup;
    nextGroup += 3;
    const optionsOf = (_name: string, index: number) => {
      const group = firstGroup + index;
      const binary = join(tmpdir(), `member-${group}`);
      writeFileSync(binary, `#!/bin/sh\nexec setpriv --regid=${group} --keep-groups "$PROGRAM" "$@"\n`, {
        mode: 0o755,
      });
      changeFirewall([`-A OUTPUT -p tcp --syn -m owner --gid-owner ${group} -j CONNMARK --set-mark ${group}`]);
      return { binary, environment: { PROGRAM: program } };
    };
    return new PartitionedCluster(await SecureCluster.launch({ users, optionsOf }), firstGroup, users.length > 0);
  }

  /** The member that keeps a link to a quorum in each fault, and does not lead before it. */
  get bystander(): MemberProcess {
    return this.cluster.members.findLast((member) => member !== this.victim) as MemberProcess;
  }

  get #opposite(): MemberProcess {
    return this.cluster.members.find((member) => member !== this.victim) as MemberProcess;
  }

  /** A client of one member, with all permissions. */
  connect({ clientUrl }: MemberProcess): Client {
    const { ca, cert, key } = this.cluster.certificates;
    return createClient({
      endpoints: clientUrl,
      tls: { ca: { file: ca }, cert: { file: cert }, key: { file: key } },
      ...(this.#hasAuth && { credentials: { user: "root", password: "root-password" } }),
    });
  }

  async placeLeader(fault: Fault): Promise<void> {
    await using client = this.connect(fault === "member" ? this.victim : this.#opposite);
    await until("the leadership at the chosen member", async () => {
      const { header, leader } = await client.maintenance.status();
      if (leader === header.memberId) return true;
      const name = (await client.cluster.members()).members.find(({ id }) => id === leader)?.name;
      await using atLeader = this.connect(this.cluster.members.find((one) => one.name === name) ?? this.victim);
      await atLeader.maintenance.moveLeader(header.memberId);
      return false;
    });
  }

  /** @returns a function that ends the fault, and throws if it has dropped no packet. */
  cut(fault: Fault): () => void {
    const markOf = (member: MemberProcess): number => this.#firstGroup + this.cluster.members.indexOf(member);
    const chain = `cut-${this.#firstGroup}`;
    const drop = (from: MemberProcess, to: MemberProcess): string =>
      `-A ${chain} -p tcp -m connmark --mark ${markOf(from)} -m multiport --ports ${to.peerPort} -j DROP`;
    const lost = fault === "member" ? [this.#opposite, this.bystander] : [this.#opposite];
    const rules = lost.flatMap((peer) => [drop(this.victim, peer), drop(peer, this.victim)]);
    changeFirewall([`-N ${chain}`, ...rules, `-A INPUT -j ${chain}`]);
    return () => {
      const counters = execFileSync("iptables", ["-v", "-S", chain], { encoding: "utf8" });
      changeFirewall([`-D INPUT -j ${chain}`]);
      if (counters.includes("-c 0 0")) throw new Error(`a rule has dropped nothing:\n${counters}`);
    };
  }
}

function changeFirewall(rules: readonly string[]): void {
  execFileSync("iptables-restore", ["--noflush"], { input: ["*filter", ...rules, "COMMIT", ""].join("\n") });
}
