import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Client, createClient, rpcs } from "@quorate/client";
import { SecureCluster } from "@quorate/tests-compat";
import { type MemberProcess, until } from "@quorate/tests-harness";

export type Host = 0 | 1;
export const otherThan = (host: Host): Host => (host === 0 ? 1 : 0);

/** One member on each of two hosts, with a directory as their witness. */
export class TwoMembers {
  readonly cluster: SecureCluster;
  readonly #clients: readonly [Client, Client];

  private constructor(stack: AsyncDisposableStack, cluster: SecureCluster, hasAuth: boolean) {
    this.cluster = cluster;
    const { ca, cert, key } = cluster.certificates;
    const connect = (host: Host): Client =>
      stack.use(
        createClient({
          endpoints: this.member(host).clientUrl,
          tls: { ca: { file: ca }, cert: { file: cert }, key: { file: key } },
          ...(hasAuth && { credentials: { user: "root", password: "root-password" } }),
        }),
      );
    this.#clients = [connect(0), connect(1)];
  }

  static async launch(stack: AsyncDisposableStack, users: readonly string[]): Promise<TwoMembers> {
    const witness = mkdtempSync(join(tmpdir(), "quorate-witness-"));
    stack.defer(() => rmSync(witness, { recursive: true, force: true }));
    const members = new TwoMembers(stack, stack.use(await SecureCluster.launch({ size: 2, users })), users.length > 0);
    await until("the witness to be added", () =>
      members.#clients[0].call(rpcs.witnessAdd, { url: `file://${witness}` }),
    );
    return members;
  }

  member(host: Host): MemberProcess {
    return this.cluster.members[host] as MemberProcess;
  }

  /** Makes the member of this host the leader, which is the slower case, and then silences it. No connection is reset. */
  async lose(host: Host): Promise<void> {
    const client = this.#clients[host];
    await until(`a redundant cluster under the member of host ${host}`, async () => {
      const { header, leader } = await client.maintenance.status();
      if (leader === header.memberId) return (await client.call(rpcs.witnessStatus, {})).redundant;
      await this.#clients[otherThan(host)].maintenance.moveLeader(header.memberId);
      return false;
    });
    process.kill(Number(this.member(host).pid), "SIGSTOP");
  }

  /** The lost host boots again. */
  async bringBack(host: Host): Promise<void> {
    await this.member(host).stop("SIGKILL");
    await this.cluster.restart(this.member(host));
  }
}
