// One side of the pods benchmark: a cluster under the Go program in tests/compat/go/pods.
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, readFileSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { ControlGroup } from "@quorate/tests-harness";
import { versionOf } from "../machine.mjs";
import { quorateBinary, Server } from "../server.mjs";
import type { VolumeLimits } from "../volume/ration.ts";
import { Volume } from "../volume/volume.ts";
import { loadOffline } from "./offline-load.ts";
import { settle } from "./settle.ts";

export type Shape = Readonly<{
  pods: number;
  podBytes: number;
  updatesPerSecond: number;
  memoryBytes: number;
  isRandom: boolean;
  members: number;
  /** What runs after the load, in order: phases of the Go program, `restart` and `join`. Those two come last unless named. */
  phases: readonly string[];
  /** Each member runs in a cgroup of `memoryBytes`, which counts the page cache. */
  isLimited: boolean;
  /** Quorate also writes a base of a continuous backup, and restores it. Needs one member. */
  hasBackup: boolean;
  /** The pods and their history are written into the stopped member's database. */
  isLoadedOffline?: boolean;
  /** Both stores run at the same time, and take turns at each phase. */
  isAlternating: boolean;
  /** Each member has a modelled volume, and the list follows a reboot. */
  volume?: VolumeLimits | undefined;
}>;

/** Figures by name. Less is better in all of them. */
export type Figures = Record<string, number>;

type Latencies = readonly [p50: number, p99: number, max: number] | null;
type Phase = Readonly<{ phase: string; s: number; put: Latencies; watch: Latencies; failed: number; dbMB: number }>;
type Member = Awaited<ReturnType<Server["prepare"]>>[number];

const waitMsMax = 1_800_000;

export class PodsRun {
  readonly figures: Figures = { failed: 0, peakMB: 0 };
  readonly #server: Server;
  readonly #shape: Shape;
  readonly #program: string;
  readonly #groups: ControlGroup[] = [];
  readonly #volumes = new Map<Member, Volume>();
  #client: ChildProcess | undefined;
  /** How often each phase has run. */
  readonly #runs = new Map<string, number>();

  constructor(side: string, binary: string, shape: Shape, program: string) {
    const environment = versionOf(binary).startsWith("Quorate") ? { ETCD_MEMORY_LIMIT: String(shape.memoryBytes) } : {};
    // One more is prepared, and joins at the end.
    this.#server = new Server(side, binary, { members: shape.members + 1, environment });
    this.#shape = shape;
    this.#program = program;
  }

  /** Runs the workload and fills `figures`. It yields where another store may take its turn. */
  async *steps(): AsyncGenerator<void> {
    const all: Member[] = await this.#server.prepare();
    const [initialMembers, joiner] = [all.slice(0, -1), all.at(-1) as Member];
    for (const one of this.#shape.isLimited ? all : []) {
      this.#groups.push(new ControlGroup({ memoryBytes: this.#shape.memoryBytes }));
      one.binary = this.#groups.at(-1)?.launcher(one.binary, `${one.directory}/launch`);
    }
    const { volume } = this.#shape;
    if (volume !== undefined)
      for (const one of all) this.#volumes.set(one, new Volume(`${one.directory}/data`, volume));
    for (const one of initialMembers) this.#spawn(one, initialMembers);
    await Promise.all(initialMembers.map((one) => one.answered()));
    if (this.#shape.isLoadedOffline) await this.#loadOffline(initialMembers[0] as Member);
    const sampling = setInterval(() => this.#sampleMemory(initialMembers), 100);
    try {
      yield* this.#runAllPhases(initialMembers, joiner);
    } finally {
      clearInterval(sampling);
    }
    const first = initialMembers[0] as Member;
    if (!this.#shape.phases.includes("restart")) await this.#restart(initialMembers);
    if (this.#shape.hasBackup && this.#server.side === "quorate") await this.#backUp(first, initialMembers);
    if (this.figures.joinSeconds === undefined) await this.#join(initialMembers, joiner);
    this.figures.killed = this.#groups.reduce((sum, group) => sum + group.kills, 0);
  }

  async destroy(): Promise<void> {
    this.#client?.kill("SIGKILL");
    for (const [one, volume] of this.#volumes) {
      if (one.child !== undefined) await one.stop("SIGKILL");
      volume.remove();
    }
    await this.#server.destroy();
    for (const group of this.#groups.splice(0)) group.remove();
  }

  #spawn(one: Member, cluster: readonly Member[], flags: readonly string[] = []): void {
    const initial = cluster.map(({ name, peer }) => `${name}=${peer}`).join();
    one.spawn(initial, this.#server.environment, ["--quota-backend-bytes=68719476736", ...flags]);
  }

  async #loadOffline(member: Member): Promise<void> {
    await member.stop();
    this.figures.fileGB = statSync(loadOffline(`${member.directory}/data`, this.#shape)).size / 1e9;
    this.#spawn(member, [member]);
    await member.answered();
  }

  #sampleMemory(members: readonly Member[]): void {
    const running = members.filter((one) => !one.hasEnded);
    this.figures.peakMB = Math.max(this.figures.peakMB ?? 0, ...running.map((one) => one.memory("RssAnon")));
  }

  /** Unless stores alternate, consecutive phases of the Go program share one process, so that its load continues between them. */
  async *#runAllPhases(members: readonly Member[], joiner: Member): AsyncGenerator<void> {
    const pending = this.#shape.isLoadedOffline ? [] : ["fill", "history"];
    for (const phase of this.#shape.phases) {
      const needsReboot = phase === "list" && this.#shape.volume !== undefined;
      if (this.#shape.isAlternating || needsReboot || ["restart", "join", "catchup"].includes(phase)) {
        await this.#runPhases(members, pending.splice(0));
        yield;
      }
      if (this.#shape.isAlternating) await settle(this.#cachedFiles(members));
      if (needsReboot) await this.#reboot(members);
      if (phase === "restart") await this.#restart(members);
      else if (phase === "join") await this.#join(members, joiner);
      else if (phase === "catchup") await this.#joinBesideWrites(members, joiner);
      else pending.push(phase);
    }
    await this.#runPhases(members, pending);
    yield;
    const { rebootSeconds, listSeconds = Number.NaN } = this.figures;
    if (rebootSeconds !== undefined) this.figures.rebootListSeconds = rebootSeconds + listSeconds;
  }

  /** Pages that this process reads would not count against a member's limit. */
  #cachedFiles(members: readonly Member[]): string[] {
    return this.#shape.isLimited ? [] : members.flatMap((one) => globSync(`${one.directory}/data/member/*/db`));
  }

  async #restart(members: readonly Member[]): Promise<void> {
    const first = members[0] as Member;
    await first.stop("SIGKILL");
    this.#spawn(first, members);
    this.figures.restartSeconds = await first.answered();
  }

  async #reboot(members: readonly Member[]): Promise<void> {
    await Promise.all(members.map((one) => one.stop()));
    for (const volume of this.#volumes.values()) volume.remount();
    for (const one of members) this.#spawn(one, members);
    this.figures.rebootSeconds = Math.max(...(await Promise.all(members.map((one) => one.answered()))));
    this.figures.rebootReadMB = ioBytes(members[0] as Member, "read") / 1e6;
  }

  /** Reads of data that was in the page cache before show that the machine has evicted it. */
  #resourceUse(member: Member): Figures {
    const operations = this.#volumes.get(member)?.operations();
    return {
      CpuSeconds: cpuSeconds(member),
      ReadMB: ioBytes(member, "read") / 1e6,
      ...(operations && { Reads: operations.reads, Writes: operations.writes }),
    };
  }

  async #runPhases(members: readonly Member[], phases: readonly string[]): Promise<void> {
    if (phases.length === 0) return;
    const { pods, podBytes, isRandom, updatesPerSecond } = this.#shape;
    const endpoints = members.map(({ client }) => client).join();
    const env = { ...process.env, POD_BYTES: String(podBytes), POD_RANDOM: isRandom ? "1" : "" };
    const words = [endpoints, String(pods), String(updatesPerSecond), ...phases];
    const client = spawn(this.#program, words, { env, stdio: ["pipe", "pipe", "inherit"] });
    this.#client = client;
    const exited = once(client, "exit");
    const first = members[0] as Member;
    let before: Record<string, number> = first.cpuByThread();
    let usedBefore = this.#resourceUse(first);
    for await (const line of createInterface({ input: client.stdout })) {
      const reported = JSON.parse(line) as Phase;
      const runs = (this.#runs.get(reported.phase) ?? 0) + 1;
      this.#runs.set(reported.phase, runs);
      const result = runs > 1 ? { ...reported, phase: `${reported.phase}${runs}` } : reported;
      this.#note(result, first);
      const used = this.#resourceUse(first);
      for (const [name, value] of Object.entries(used))
        this.figures[result.phase + name] = value - (usedBefore[name] ?? 0);
      usedBefore = used;
      const now: Record<string, number> = first.cpuByThread();
      const spent = Object.entries(now).map(([name, us]) => [name, (us - (before[name] ?? 0)) / 1e6] as const);
      const threads = spent
        .filter(([, seconds]) => seconds >= 0.1)
        .map(([name, seconds]) => `${name} ${seconds.toFixed(1)}`);
      console.error(`${this.#server.side} ${line} CPU seconds: ${threads.join(", ")}`);
      before = now;
    }
    const [code] = await exited;
    if (code !== 0) throw new Error(`the Go client has exited with ${code}`);
  }

  #note({ phase, s, put, watch, failed, dbMB }: Phase, member: Member): void {
    const { figures } = this;
    figures.failed = (figures.failed ?? 0) + failed;
    if (phase === "fill" || phase === "history") {
      figures[`${phase}Seconds`] = s;
      figures.loadSeconds = (figures.loadSeconds ?? 0) + s;
      figures.loadP99Ms = Math.max(figures.loadP99Ms ?? 0, put?.[1] ?? 0);
    } else {
      figures[`${phase}Seconds`] = s;
      figures[`${phase}P99Ms`] = Math.max(put?.[1] ?? 0, watch?.[1] ?? 0);
      figures[`${phase}WatchMaxMs`] = watch?.[2] ?? Number.NaN;
    }
    if (phase !== "history") return;
    Object.assign(figures, { writtenGB: ioBytes(member, "write") / 1e9, fileGB: (dbMB * 2 ** 20) / 1e9 });
  }

  async #backUp(member: Member, members: readonly Member[]): Promise<void> {
    const { directory } = this.#server;
    const archive = `file://${directory}/archive`;
    await member.stop();
    this.#spawn(member, members, [`--backup-url=${archive}`, "--log-level=info"]);
    await until("the base is uploaded", async () => logs(member, "uploaded a base snapshot"));
    this.figures.backupSeconds = (performance.now() - member.startedAt) / 1000;
    await member.stop();
    const tool = join(dirname(quorateBinary), "quorateutl");
    const words = ["backup", "restore", archive, `--data-dir=${directory}/restored`];
    const startMs = performance.now();
    execFileSync(this.#groups[0]?.launcher(tool, `${directory}/restore`) ?? tool, words, { stdio: "ignore" });
    this.figures.restoreSeconds = (performance.now() - startMs) / 1000;
    for (const name of ["archive", "restored"]) rmSync(join(directory, name), { recursive: true });
    this.#spawn(member, members);
    await member.answered();
  }

  /** The updates go on until the new member has also caught up with them. */
  async #joinBesideWrites(members: readonly Member[], joiner: Member): Promise<void> {
    const writing = this.#runPhases(members, ["catchup"]);
    const catchUp = async (): Promise<void> => {
      await until("the member has caught up", async () => logs(joiner, "ready to serve client requests"));
      this.figures.joinReadySeconds = (performance.now() - joiner.startedAt) / 1000;
      this.#client?.stdin?.end();
      await writing;
    };
    await Promise.all([writing, this.#join(members, joiner, catchUp)]);
  }

  /** From its start until a new learner has installed the leader's snapshot, which both programs log alike. It then leaves. */
  async #join(members: readonly Member[], joiner: Member, beforeLeaving?: () => Promise<void>): Promise<void> {
    const change = (verb: string, request: object): Promise<Response> =>
      fetch(`${members[0]?.client}/v3/cluster/member/${verb}`, { method: "POST", body: JSON.stringify(request) });
    let ID: string | undefined;
    await until("the member is added", async () => {
      const response = await change("add", { peerURLs: [joiner.peer], isLearner: true });
      if (response.ok) ({ ID } = ((await response.json()) as { member: { ID: string } }).member);
      return response.ok;
    });
    const cpuBefore = cpuSeconds(members[0] as Member);
    this.#spawn(joiner, [...members, joiner], ["--initial-cluster-state=existing", "--log-level=info"]);
    await until("the snapshot is installed", async () => logs(joiner, "applied snapshot"));
    this.figures.joinSeconds = (performance.now() - joiner.startedAt) / 1000;
    this.figures.joinCpuSeconds = cpuSeconds(members[0] as Member) - cpuBefore + cpuSeconds(joiner);
    await beforeLeaving?.();
    await joiner.stop("SIGKILL");
    rmSync(`${joiner.directory}/data/member`, { recursive: true });
    // After a removal that has timed out but was applied, the member is not found.
    await until("the member is removed", async () => [200, 404].includes((await change("remove", { ID })).status));
  }
}

function ioBytes(member: Member, direction: "read" | "write"): number {
  const counters = readFileSync(`/proc/${member.child.pid}/io`, "utf8");
  return Number(new RegExp(`^${direction}_bytes: (\\d+)`, "m").exec(counters)?.[1]);
}

/** Includes threads that have ended. The kernel reports hundredths of a second. */
function cpuSeconds(member: Member): number {
  const fields = readFileSync(`/proc/${member.child.pid}/stat`, "utf8")
    .replace(/^.*\) /, "")
    .split(" ");
  return (Number(fields[11]) + Number(fields[12])) / 100;
}

function logs(member: Member, message: string): boolean {
  if (member.hasEnded) throw new Error(`${member.name} has ended: ${member.lastError()}`);
  return member.child.log.includes(`"${message}"`);
}

async function until(what: string, isSo: () => Promise<boolean>): Promise<void> {
  const deadline = performance.now() + waitMsMax;
  while (!(await isSo())) {
    if (performance.now() > deadline) throw new Error(`waited in vain until ${what}`);
    await sleep(100);
  }
}
