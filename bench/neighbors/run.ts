// One scenario on one side. Each gets a new cluster, so that it inherits no backlog and no finding of `diagnose`.
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { metricTotal, rejectionsMetric } from "@quorate/tests-harness";
import { quorateBinary, Server } from "../server.mjs";
import type { Noise, Outcome, Victim } from "./outcome.ts";
import type { Flags, Scenario } from "./scenarios.ts";

export type Shape = Readonly<{
  members: number;
  seconds: number;
  keys: number;
  /** The noise goes to a follower. The victim always uses the leader. */
  isViaFollower: boolean;
  /** Only its connection tells the victim from the noisy client, as within a `kube-apiserver`. */
  isSameIdentity: boolean;
}>;

type Member = Awaited<ReturnType<Server["prepare"]>>[number];

const fixtures = join(import.meta.dirname, "../../packages/transport/test/fixtures");
const authority = `${fixtures}/ca.crt`;
const password = "bench";
const admin = { name: "root", address: "127.0.0.1", certificate: `${fixtures}/nocn` };
const polite = { ...admin, name: "victim" };
const noisy = { name: "noisy-app", address: "127.0.0.2", certificate: `${fixtures}/client` };
/** "alice" is the common name of the noisy client's certificate. */
const clues = { client: /\b(noisy-app|alice|127\.0\.0\.2)\b/, prefix: /\bkey\// };

/** Both sides are told this limit, and a member that exceeds it ends its scenario. */
const memoryLimit = 4 * 2 ** 30;
const environments = {
  quorate: { ETCD_MEMORY_LIMIT: String(memoryLimit) },
  peer: { GOMEMLIMIT: String(Math.floor(memoryLimit * 0.9)) },
};

const wordsOf = (flags: Flags): string[] => Object.entries(flags).map(([name, value]) => `--${name}=${value}`);

export class NeighborsRun {
  readonly #server: Server;
  readonly #scenario: Scenario;
  readonly #shape: Shape;
  readonly #program: string;
  readonly #clients: ChildProcess[] = [];
  #failure: string | undefined;

  constructor(side: "quorate" | "peer", binary: string, scenario: Scenario, shape: Shape, program: string) {
    const tls = scenario.security === "certificates";
    this.#server = new Server(side, binary, { members: shape.members, tls, environment: environments[side] });
    this.#scenario = scenario;
    this.#shape = shape;
    this.#program = program;
  }

  async run(): Promise<Outcome> {
    const members: Member[] = await this.#server.prepare();
    const flags = members[0]?.tls ? ["--client-cert-auth", `--trusted-ca-file=${authority}`] : [];
    for (const one of members) one.spawn(this.#server.initialCluster, this.#server.environment, flags);
    const supervising = setInterval(() => this.#supervise(members), 100);
    try {
      return await this.#measure(members.map(({ client }) => client));
    } catch (error) {
      return { error: this.#failure ?? (error as Error).message };
    } finally {
      clearInterval(supervising);
    }
  }

  destroy(): void {
    for (const client of this.#clients) client.kill("SIGKILL");
    this.#server.destroyNow();
  }

  async #measure(urls: readonly string[]): Promise<Outcome> {
    const { id, data, noise: load } = this.#scenario;
    const { seconds, isViaFollower, isSameIdentity } = this.#shape;
    const everywhere = { ...admin, endpoints: urls.join() };
    await this.#start("prepare", { ...everywhere, keys: 0, ...data }, [polite.name, noisy.name]).next();
    await this.#settle();
    const leader = await this.#start("leader", everywhere).next<string>();
    const endpoints = urls.find((url) => isViaFollower && url !== leader) ?? leader;

    const measuring = this.#start("victim", { ...(isSameIdentity ? noisy : polite), endpoints: leader, rate: 10 });
    await measuring.next();
    const noise = load
      ? await this.#start("noise", { ...noisy, endpoints, seconds, ...load }).next<Noise>()
      : await sleep(seconds * 1000, undefined);
    // A deletion reaches the database after its response.
    await sleep(id === "delete" ? 2000 : 200);
    measuring.end();
    const victim = await measuring.next<Victim>();
    if (this.#server.side !== "quorate") return { victim, noise, named: undefined };
    const named = this.#diagnose(leader);
    const [ca, cert, key] = [authority, `${admin.certificate}.crt`, `${admin.certificate}.key`].map((file) =>
      readFileSync(file),
    );
    return { victim, noise, named, refusals: await metricTotal(urls, rejectionsMetric, { ca, cert, key }) };
  }

  /** Starts a role of the Go program. `next` reads one line of its output. */
  #start(role: string, flags: Flags, users: readonly string[] = []): { next<T>(): Promise<T>; end(): void } {
    const security = { passwords: { password }, certificates: { authority }, none: {} };
    const words = wordsOf({ role, ...flags, ...security[this.#scenario.security ?? "none"] });
    // A real noisy client has its own machine, so this one yields the CPUs to the members and the victim.
    const command = ["-n", role === "noise" ? "10" : "0", this.#program, ...words, ...users];
    const client = spawn("nice", command, { stdio: ["pipe", "pipe", "inherit"] });
    this.#clients.push(client);
    const lines = createInterface({ input: client.stdout })[Symbol.asyncIterator]();
    return {
      end: () => client.stdin.destroy(),
      async next() {
        const { done, value } = await lines.next();
        if (done) throw new Error(`the Go client failed in its role "${role}"`);
        return JSON.parse(value);
      },
    };
  }

  /** Waits up to ten seconds until the members use less than a tenth of a core. */
  async #settle(): Promise<void> {
    const cpuUs = (): number => Object.values<number>(this.#server.cpuByThread()).reduce((sum, us) => sum + us, 0);
    for (let attempt = 0; attempt < 20; attempt++) {
      const before = cpuUs();
      await sleep(500);
      if (cpuUs() - before < 50_000) return;
    }
  }

  #supervise(members: readonly Member[]): void {
    try {
      if (members.some((one) => one.memory("RssAnon") * 1e6 > memoryLimit)) this.#failure ??= "a member exceeded 4 GiB";
    } catch {
      // Only a running process has a memory size.
      this.#failure ??= "a member exited";
    }
    if (this.#failure !== undefined) this.destroy();
  }

  #diagnose(endpoints: string): string[] {
    const security = {
      passwords: { user: `${admin.name}:${password}` },
      certificates: { cacert: authority, cert: `${admin.certificate}.crt`, key: `${admin.certificate}.key` },
      none: {},
    };
    const timeouts = { "dial-timeout": "30s", "command-timeout": "30s" };
    const words = wordsOf({ endpoints, ...timeouts, ...security[this.#scenario.security ?? "none"] });
    const { status, stdout } = spawnSync(join(dirname(quorateBinary), "quoratectl"), ["diagnose", ...words], {
      encoding: "utf8",
      stdio: ["ignore", "pipe", "inherit"],
    });
    if (status !== 0) return ["(it failed)"];
    return Object.entries(clues).flatMap(([what, clue]) => (clue.test(stdout) ? [what] : []));
  }
}
