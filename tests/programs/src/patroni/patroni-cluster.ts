import { type ChildProcess, execFile } from "node:child_process";
import { chmodSync, copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { SecureCluster } from "@quorate/tests-compat";
import { findFreePort, until } from "@quorate/tests-harness";
import type { Installation } from "./installation.js";
import { PatroniNode } from "./patroni-node.js";
import { namespace } from "./settings.js";

const run = promisify(execFile);
const commandWithinMs = 60_000;

/** Who leads and who follows. */
export type Roles = { readonly leader: PatroniNode; readonly replica: PatroniNode };

/** Two Patronis that keep their state in a Quorate cluster. `dispose` (or `await using`) ends all and removes the files. */
export class PatroniCluster {
  readonly nodes: readonly PatroniNode[];
  readonly #directory: string;
  readonly #patronictl: readonly [string, ...string[]];
  /** A `patronictl` under way, which would wait for Quorate for ever. */
  #command: ChildProcess | undefined;
  readonly #kill = () => {
    this.#command?.kill("SIGKILL");
    for (const node of this.nodes) void node.kill();
  };

  private constructor(nodes: readonly PatroniNode[], directory: string, patronictl: readonly [string, ...string[]]) {
    this.nodes = nodes;
    this.#directory = directory;
    this.#patronictl = patronictl;
    // Patroni dies with this process, the others do not. Before the listeners that end this process, hence "prepend".
    process.once("exit", this.#kill);
    for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"] as const) {
      process.prependOnceListener(signal, this.#kill);
    }
  }

  /** Starts both; they are not ready yet. With "local", each uses only the member at its own index. */
  static async launch(
    etcd: SecureCluster,
    { postgres, user, copyPatroni }: Installation,
    endpoints: "all" | "local" = "all",
  ): Promise<PatroniCluster> {
    const directory = mkdtempSync(join(tmpdir(), "quorate-patroni-"));
    chmodSync(directory, 0o755); // the user of PostgreSQL has to get in
    const authority = join(directory, "authority.crt");
    copyFileSync(etcd.certificates.ca, authority);
    const command = copyPatroni(join(directory, "programs"));
    const nodes: PatroniNode[] = [];
    for (const [index, name] of ["a", "b"].entries()) {
      const isPinned = endpoints === "local";
      const members = isPinned ? etcd.members.slice(index, index + 1) : etcd.members;
      const settings = {
        name,
        directory: join(directory, name),
        postgresPort: await findFreePort(),
        restPort: await findFreePort(),
        postgresPrograms: postgres,
        etcd: {
          hosts: members.map(({ clientPort }) => `127.0.0.1:${clientPort}`),
          isPinned,
          authority,
          user: namespace,
          password: `${namespace}-password`,
        },
      };
      nodes.push(new PatroniNode(settings, command("patroni"), user));
    }
    const cluster = new PatroniCluster(nodes, directory, command("patronictl"));
    for (const node of nodes) node.start();
    return cluster;
  }

  /** Runs `patronictl` with the first node's configuration. @returns what it has printed. @throws when it fails */
  async patronictl(...words: readonly string[]): Promise<string> {
    const [program, ...script] = this.#patronictl;
    const configuration = `--config-file=${this.nodes[0]?.configurationFile}`;
    const command = run(program, [...script, configuration, ...words], {
      timeout: commandWithinMs,
      killSignal: "SIGKILL",
    });
    this.#command = command.child;
    return (await command).stdout;
  }

  /** Waits until one node leads and the other streams from it. @param leader the one that has to lead; any when absent */
  async replicating(leader?: PatroniNode): Promise<Roles> {
    return until("a leader and a replica that streams", async () => {
      const members = await Promise.any(this.nodes.map((node) => node.members()));
      const find = (role: string, state: string) => {
        const name = members.find((one) => one.role === role && one.state === state)?.name;
        return this.nodes.find((node) => node.name === name);
      };
      const roles = { leader: find("leader", "running"), replica: find("replica", "streaming") };
      if (roles.leader === undefined || roles.replica === undefined || (leader ?? roles.leader) !== roles.leader) {
        throw new Error(`it is ${JSON.stringify(members)}`);
      }
      if (!(await roles.leader.isWritable())) throw new Error(`${roles.leader.name} is still being promoted`);
      return { leader: roles.leader, replica: roles.replica };
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
    process.off("exit", this.#kill);
    for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"] as const) process.off(signal, this.#kill);
    rmSync(this.#directory, { recursive: true, force: true });
  }
}
