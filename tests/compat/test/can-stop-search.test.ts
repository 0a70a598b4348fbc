// Searches for a violation of the rule of `member can-stop`: if it succeeds, the cluster still commits after that member
// has stopped, and after every stop, repair and membership change that had begun has ended. The real command asks real
// members in the simulation, and a write decides. RUNS sets the number of clusters, and SEED the first one.
import { rpcs } from "@quorate/client";
import type { CallSettings, UnaryOutcome } from "@quorate/client/internal";
import { realProcessIo, rootCommand, runCommandLine, type ProcessIo } from "@quorate/ctl";
import {
  DiagnoseResponse,
  MemberAddRequest,
  MemberRemoveRequest,
  PutRequest,
  RepairRequest,
  WitnessAddRequest,
} from "@quorate/proto";
import { RestartForRepair, SimWorld, Trace } from "@quorate/tests-sim";
import { expect, it } from "vitest";

type MemberId = ReturnType<SimWorld["pick"]>;

const firstSeed = Number(process.env.SEED ?? 1);
const runs = Number(process.env.RUNS ?? (process.env.QUORATE_TESTS === "quick" ? 16 : 100));
const logs = { snapshotCount: 10_000, catchUpEntries: 5000, messageBytesMax: 1_048_576 };

/** One cluster, and what happens to it before the check. */
class Run {
  readonly io: SimWorld;
  readonly story: string[] = [];
  /** These have begun to stop. They have closed their client ports, and still vote. */
  readonly #stopping = new Set<MemberId>();
  /** The diagnosis lacks the fields that 0.7.0 does not know. */
  #isOldRelease = false;

  constructor(seed: number) {
    const members = [3, 3, 5, 4, 2][seed % 5] as number;
    const setting = { ...logs, members, hasWitness: members === 2, driftMax: 0, watchers: 0, delayMsMax: 2, syncMs: 1 };
    this.io = new SimWorld({ seed, setting, trace: new Trace(), leases: { expired() {} } });
    // A repair takes longer than the run.
    this.io.onFatal = (_, error) => error instanceof RestartForRepair;
  }

  async start(): Promise<void> {
    const { io } = this;
    await io.found();
    // Members refuse a membership change until they have been connected for five seconds.
    await io.cluster.advance(5500);
    if (io.witness === undefined) return;
    this.#request(rpcs.witnessAdd.path, WitnessAddRequest.encode({ url: "s3://bucket/witness" }));
    await io.cluster.advance(5000);
  }

  /** A lasting fault or a slow membership change, and then departures that the check must foresee. */
  async disturb(): Promise<void> {
    const { cluster, random } = this.io;
    const kind = random.pick(["none", "none", "fault", "change"] as const);
    if (kind === "fault") await this.#breakSomething();
    if (kind === "change") await this.#changeMembers();
    else this.#isOldRelease = random.chance(0.25);
    if (this.#isOldRelease) this.story.push("the members run 0.7.0");
    const departures = random.integer(kind === "none" ? 1 : 0, kind === "change" ? 0 : cluster.members.length >> 1);
    for (let left = departures; left > 0; left--) await this.#beginDeparture();
  }

  async canStop(target: MemberId): Promise<boolean> {
    const { cluster, random } = this.io;
    const asked = random.chance(0.5) ? cluster.members : [random.pick(cluster.members)];
    const words = ["member", "can-stop", `m${target}`, `--endpoints=${asked.map((id) => `10.0.0.${id}:2379`)}`];
    const output: string[] = [];
    const exitCode = await cluster.finished(runCommandLine(rootCommand("quoratectl"), words, this.#terminal(output)));
    this.story.push(`${words.join(" ")}: ${output.join("")}`);
    return exitCode === 0;
  }

  async commitsWithout(target: MemberId): Promise<boolean> {
    const { io } = this;
    const { cluster } = io;
    for (const id of new Set([target, ...this.#stopping])) if (cluster.running.includes(id)) io.crash(id, "process");
    // Repairs and membership changes take effect meanwhile.
    await cluster.advance(3000);
    const put = PutRequest.encode(PutRequest.create({ key: Uint8Array.of(1) }));
    let isCommitted = false;
    for (let attempt = 0; attempt < 30 && !isCommitted; attempt++) {
      for (const id of cluster.running)
        io.unary(id, rpcs.put.path, put, (end) => {
          isCommitted ||= "message" in end;
        });
      await cluster.advance(500);
    }
    return isCommitted;
  }

  async #breakSomething(): Promise<void> {
    const { cluster, random } = this.io;
    const [one, other] = [random.pick(cluster.members), random.pick(cluster.members)];
    if (one === other) this.io.crash(one, "process");
    else cluster.network.impair(one, other, { isCut: true });
    this.story.push(one === other ? `m${one} has crashed` : `the link from m${one} to m${other} is cut`);
    // The rule does not cover a fault that is too recent for any member to notice.
    await cluster.advance(8000);
  }

  async #changeMembers(): Promise<void> {
    const { cluster, random } = this.io;
    // These disks are not slow enough to count as stalled.
    for (const id of cluster.members) cluster.machine(id).syncMs = { min: 600, max: 600 };
    const removed = cluster.members.length > 2 && random.chance(0.7) ? random.pick(cluster.members) : undefined;
    this.story.push(
      removed === undefined ? "a voter that never starts is being added" : `m${removed} is being removed`,
    );
    if (removed !== undefined) this.#request(rpcs.memberRemove.path, MemberRemoveRequest.encode({ ID: removed }));
    else
      this.#request(rpcs.memberAdd.path, MemberAddRequest.encode({ peerURLs: ["http://new:2380"], isLearner: false }));
    await cluster.advance(random.pick([50, 50, 700]));
  }

  async #beginDeparture(): Promise<void> {
    const { cluster, random } = this.io;
    const id = random.pick(cluster.running);
    if (random.chance(0.25)) {
      this.story.push(`the repair of m${id} is requested`);
      const answered = Promise.withResolvers<unknown>();
      this.io.unary(id, rpcs.repair.path, RepairRequest.encode({ memberId: id }), answered.resolve);
      await cluster.finished(answered.promise);
    } else {
      this.story.push(`m${id} is stopping`);
      this.#stopping.add(id);
      void cluster.get(id).member.transferLeadership();
      await cluster.advance(random.pick([1, 100, 2000]));
    }
  }

  #request(path: string, message: Uint8Array): void {
    this.io.unary(this.io.leader() as MemberId, path, message, () => {});
  }

  #terminal(output: string[]): ProcessIo {
    const { clock } = this.io.cluster;
    const stream = { write: (chunk: string | Uint8Array) => void output.push(Buffer.from(chunk).toString()) };
    const noStream = () => expect.unreachable("the command opens no stream");
    return {
      ...realProcessIo("quoratectl"),
      env: {},
      stdout: stream,
      stderr: stream,
      clock: { nowMs: () => clock.monotonicMs(), after: (ms, run) => clock.after(ms, run) },
      openTransport: ({ url }) => ({
        unary: (path, message, call) =>
          this.#call(BigInt(/\.(\d+):/.exec(url)?.[1] ?? 0) as MemberId, path, message, call),
        serverStream: noStream,
        bidi: noStream,
        close() {},
      }),
    };
  }

  #call(id: MemberId, path: string, message: Uint8Array, { timeoutMs, signal }: CallSettings): Promise<UnaryOutcome> {
    return new Promise((resolve) => {
      const fail = (status: number, text: string, wasSent = true): void =>
        resolve({ kind: "failed", failure: { status, message: text, wasSent } });
      if (this.#stopping.has(id) || !this.io.cluster.running.includes(id)) return fail(14, "refused", false);
      signal?.addEventListener("abort", () => fail(1, "cancelled"));
      const ended: Parameters<SimWorld["unary"]>[3] = (end) => {
        if ("status" in end) return fail(end.status.code, end.status.message);
        if ("silence" in end) return fail(end.silence === "timeout" ? 4 : 14, end.silence);
        const isStripped = this.#isOldRelease && path === rpcs.diagnose.path;
        resolve({ kind: "answer", message: isStripped ? asOldRelease(end.message) : end.message });
      };
      this.io.unary(id, path, message, ended, { timeoutMs: timeoutMs ?? 5000 });
    });
  }
}

function asOldRelease(diagnosis: Uint8Array): Uint8Array {
  const response = DiagnoseResponse.decode(diagnosis);
  const members = response.members.map((member) => ({ ...member, transitions: undefined }));
  return DiagnoseResponse.encode({ ...response, members });
}

it(`member can-stop succeeds only if the cluster commits without that member (SEED=${firstSeed})`, async () => {
  const violations: string[] = [];
  let approvals = 0;
  for (let seed = firstSeed; seed < firstSeed + runs; seed++) {
    const run = new Run(seed);
    const { cluster, random } = run.io;
    try {
      await run.start();
      await run.disturb();
      // The operator stops the first member that the command permits.
      const offset = random.integer(0, 59);
      for (const at of cluster.members.keys()) {
        const target = run.io.pick(offset + at);
        if (!(await run.canStop(target))) continue;
        approvals++;
        if (!(await run.commitsWithout(target))) violations.push(`SEED=${seed} RUNS=1\n${run.story.join("\n")}`);
        break;
      }
    } finally {
      await cluster.dispose();
    }
  }
  expect(violations).toEqual([]);
  // A command that always refuses would keep the rule too.
  expect(approvals).toBeGreaterThanOrEqual(Math.floor(runs / 3));
}, 600_000);
