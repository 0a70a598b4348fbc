// Sends a cluster the requests that the operators send, through etcd's own client.
import assert from "node:assert/strict";
import { run } from "../binary/processes.ts";
import { until } from "../kubelet/until.ts";
import { env, hostOf } from "./resources.ts";

export class Members {
  readonly #cluster: string;
  readonly #scheme: string;
  readonly #tlsFlags: readonly string[];

  constructor(cluster: string, tlsFlags: readonly string[] = []) {
    this.#cluster = cluster;
    this.#scheme = tlsFlags.length > 0 ? "https" : "http";
    this.#tlsFlags = tlsFlags;
  }

  clientUrl(pod: string): string {
    return `${this.#scheme}://${hostOf(this.#cluster, pod)}:2379`;
  }

  peerUrl(pod: string): string {
    return `${this.#scheme}://${hostOf(this.#cluster, pod)}:2380`;
  }

  /** The value of --initial-cluster. */
  initialCluster(pods: readonly string[]): string {
    return pods.map((pod) => `${pod}=${this.peerUrl(pod)}`).join();
  }

  /** Runs a command at one member, and repeats it until it succeeds, as a reconciliation does. */
  async ask(pod: string, words: readonly string[], program = "etcdctl"): Promise<string> {
    let output = "";
    await until(async () => {
      output = await run([program, `--endpoints=${this.clientUrl(pod)}`, ...this.#tlsFlags, ...words], { env });
    });
    return output;
  }

  /** The IDs of the voters, by name. */
  async voters(pod: string): Promise<Record<string, string>> {
    const rows = (await this.ask(pod, ["member", "list"])).trim().split("\n");
    const voters = rows.map((row) => row.split(", ")).filter((fields) => fields.at(-1) === "false");
    return Object.fromEntries(voters.map(([id = "", , name = ""]) => [name, id]));
  }

  /** Adds a learner through `seed`, starts it and promotes it. */
  async grow(seed: string, pod: string, start: () => Promise<void>): Promise<void> {
    const added = await this.ask(seed, ["member", "add", pod, "--learner", `--peer-urls=${this.peerUrl(pod)}`]);
    await start();
    await this.ask(seed, ["member", "promote", /^Member +(\w+) added/.exec(added)?.[1] ?? ""]);
  }

  /** Each of the members serves a linearizable read of `greeting`. */
  async expectGreeting(pods: readonly string[], value: string): Promise<void> {
    for (const pod of pods) assert.equal(await this.ask(pod, ["get", "greeting"]), `greeting\n${value}\n`, pod);
  }
}
