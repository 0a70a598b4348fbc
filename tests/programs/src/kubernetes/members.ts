import type { SecureCluster } from "@quorate/tests-compat";
import type { MemberProcess } from "@quorate/tests-harness";
import { readText } from "../read-text.js";

/** What the members' metrics tell. */
export class Members {
  readonly #cluster: SecureCluster;

  constructor(cluster: SecureCluster) {
    this.#cluster = cluster;
  }

  get count(): number {
    return this.#cluster.members.length;
  }

  /** The sum of a metric without labels over all members. */
  async sum(name: string): Promise<number> {
    const values = await Promise.all(this.#cluster.members.map((member) => this.#read(member, name)));
    return values.reduce((sum, value) => sum + value, 0);
  }

  /** The running member that takes itself for the leader. */
  async leader(): Promise<MemberProcess | undefined> {
    for (const member of this.#cluster.members) {
      if (member.isRunning && (await this.#read(member, "etcd_server_is_leader")) === 1) return member;
    }
    return undefined;
  }

  async #read(member: MemberProcess, name: string): Promise<number> {
    const text = await readText(`${member.clientUrl}/metrics`, this.#cluster.certificates);
    const value = new RegExp(`^${name} (\\S+)$`, "m").exec(text)?.[1];
    if (value === undefined) throw new Error(`${member.clientUrl} does not tell ${name}`);
    return Number(value);
  }
}
