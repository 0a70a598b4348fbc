import { setTimeout as pause } from "node:timers/promises";
import { findFreePort } from "../member/free-port.js";
import { MemberProcess, memberBinary } from "../member/member-process.js";
import { ProgramProcess } from "../member/program-process.js";

const leaderWithinMs = 300_000;

/** Three members with default limits, and a gRPC proxy when one is asked for. */
export class LoadCluster {
  readonly #members: MemberProcess[] = [];
  #proxy: ProgramProcess | undefined;

  static async launch(): Promise<LoadCluster> {
    const cluster = new LoadCluster();
    const peerPorts = [await findFreePort(), await findFreePort(), await findFreePort()];
    const initial = peerPorts.map((port, i) => `m${i}=http://127.0.0.1:${port}`).join(",");
    // The machine is saturated on purpose, and an election would fail requests for another reason than a limit.
    const flags = [`--initial-cluster=${initial}`, "--election-timeout=5000", "--quota-backend-bytes=8589934592"];
    for (const [i, peerPort] of peerPorts.entries()) {
      cluster.#members.push(await MemberProcess.prepare({ name: `m${i}`, peerPort, flags }));
    }
    for (const member of cluster.#members) member.start();
    return cluster;
  }

  get programs(): readonly Pick<ProgramProcess, "log" | "pid">[] {
    return this.#proxy === undefined ? this.#members : [...this.#members, this.#proxy];
  }

  /** @param target "leader", "follower", or "proxy" for a proxy in front of a follower. @returns host and port. */
  async endpointOf(target: string): Promise<string> {
    if (!["leader", "follower", "proxy"].includes(target)) throw new Error(`unknown target "${target}"`);
    const leader = await this.#findLeader();
    const member = target === "leader" ? leader : (this.#members.find((one) => one !== leader) as MemberProcess);
    if (target !== "proxy") return `127.0.0.1:${member.clientPort}`;
    const port = await findFreePort();
    const words = ["grpc-proxy", "start", `--endpoints=${member.clientUrl}`, `--listen-addr=127.0.0.1:${port}`];
    this.#proxy = new ProgramProcess({ program: memberBinary(), words, directory: member.directory });
    this.#proxy.start();
    await this.#proxy.waitForPort(port);
    return `127.0.0.1:${port}`;
  }

  async #findLeader(): Promise<MemberProcess> {
    for (const member of this.#members) await member.waitForPort(member.clientPort);
    for (const untilMs = performance.now() + leaderWithinMs; performance.now() < untilMs; await pause(50)) {
      for (const member of this.#members) {
        const metrics = await (await fetch(`${member.clientUrl}/metrics`)).text();
        if (metrics.includes("\netcd_server_is_leader 1")) return member;
      }
    }
    throw new Error("the members have elected no leader");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#proxy?.stop("SIGKILL");
    for (const member of this.#members) await member.dispose();
  }
}
