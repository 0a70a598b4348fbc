import { Cluster, findFreePort, memberBinary, type MemberProcess, ProgramProcess, until } from "@quorate/tests-harness";

const leaderWithinMs = 300_000;

/** Three members with default limits, and a gRPC proxy when one is asked for. */
export class LoadCluster extends Cluster {
  #proxy: ProgramProcess | undefined;

  constructor() {
    // The machine is saturated on purpose, and an election would fail requests for another reason than a limit.
    super({ size: 3, flags: ["--election-timeout=5000", "--quota-backend-bytes=8589934592"] });
  }

  get programs(): readonly Pick<ProgramProcess, "log" | "pid">[] {
    return this.#proxy === undefined ? this.members : [...this.members, this.#proxy];
  }

  /** @param target "leader", "follower", or "proxy" for a proxy in front of a follower. @returns host and port. */
  async endpointOf(target: string): Promise<string> {
    if (!["leader", "follower", "proxy"].includes(target)) throw new Error(`unknown target "${target}"`);
    const leader = await until("a leader", () => this.#findLeader(), { withinMs: leaderWithinMs, failsOnError: true });
    const member = target === "leader" ? leader : (this.members.find((one) => one !== leader) as MemberProcess);
    if (target !== "proxy") return `127.0.0.1:${member.clientPort}`;
    const port = await findFreePort();
    const words = ["grpc-proxy", "start", `--endpoints=${member.clientUrl}`, `--listen-addr=127.0.0.1:${port}`];
    this.#proxy = new ProgramProcess({ program: memberBinary(), words, directory: member.directory });
    this.#proxy.start();
    await this.#proxy.waitForPort(port);
    return `127.0.0.1:${port}`;
  }

  async #findLeader(): Promise<MemberProcess | undefined> {
    for (const member of this.members) {
      const metrics = await (await fetch(`${member.clientUrl}/metrics`)).text();
      if (metrics.includes("\netcd_server_is_leader 1")) return member;
    }
    return undefined;
  }

  override async dispose(): Promise<void> {
    await this.#proxy?.stop("SIGKILL");
    await super.dispose();
  }
}
