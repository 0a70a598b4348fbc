// Runs a lightly loaded and an idle cluster of each store, and of Node's floor, at the same time.
import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  anonymousBytesOf,
  buildGoProgram,
  cpuSecondsOf,
  findFreePort,
  makeCertificates,
  metricTotal,
  ProgramProcess,
} from "@quorate/tests-harness";
import { leadFromFirst, type Place, startProbes, startStore } from "../plane.ts";
import { type ClusterCost, type Cost, type LightSides, type SideCost, updatesPerSecond, windows } from "./report.ts";

/** `members` begins with the leader. `check` throws if the run did not measure what it should. */
type Running = Readonly<{
  members: readonly Pick<ProgramProcess, "pid" | "isRunning" | "log">[];
  startLoad(): ProgramProcess;
  check(): Promise<void>;
}>;
type StartCluster = (place: Place) => Promise<Running>;

export async function measureLight(binary: string, peer: string | undefined, seconds: number): Promise<LightSides> {
  const directory = mkdtempSync(join(tmpdir(), "quorate-light-load-"));
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
  const load = buildGoProgram(directory, "bench/control-plane/light/load.go");
  const measureSide = async (start: StartCluster): Promise<SideCost> => {
    const [loaded, idle] = await allEnded([
      measureCluster(start, "loaded", directory, seconds),
      measureCluster(start, "idle", directory, seconds),
    ]);
    return { loaded: loaded as ClusterCost, idle: idle as ClusterCost };
  };
  const stores = [binary, ...(peer === undefined ? [] : [peer])].map((one) => storeOf(one, load));
  const [floor, quorate, ofPeer] = await allEnded([startFloor, ...stores].map(measureSide));
  return { quorate: quorate as SideCost, peer: ofPeer, floor: floor as SideCost };
}

/** Lets each run clean up before a failure of another ends the process. */
async function allEnded<T>(runs: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(runs);
  return Promise.all(runs);
}

async function measureCluster(start: StartCluster, kind: keyof SideCost, parent: string, seconds: number) {
  await using cleanup = new AsyncDisposableStack();
  const directory = mkdtempSync(join(parent, kind));
  makeCertificates(directory, { isRsa: true });
  const { members, startLoad, check } = await start({ directory, cleanup });
  const client = kind === "loaded" ? startLoad() : undefined;
  const updates = (): number => client?.log.match(/^updated$/gm)?.length ?? 0;
  const [from, to] = windows[kind];
  await sleep(1000 * seconds * from);
  const before = { updates: updates(), ms: performance.now() };
  const costs = await Promise.all(members.map(({ pid }) => measureProcess(pid, seconds * (to - from))));
  const rate = (1000 * (updates() - before.updates)) / (performance.now() - before.ms);
  for (const one of client === undefined ? members : [...members, client])
    assert.ok(one.isRunning, `a process has ended:\n${one.log.slice(-2000)}`);
  await check();
  const [leader, one, other] = costs as [Cost, Cost, Cost];
  const mean = (name: keyof Cost): number => (one[name] + other[name]) / 2;
  const follower = { millicores: mean("millicores"), anonymousMiB: mean("anonymousMiB") };
  return { leader, follower, updatesPerSecond: rate };
}

async function measureProcess(pid: number | undefined, seconds: number): Promise<Cost> {
  const before = { cpuSeconds: cpuSecondsOf(pid), ms: performance.now() };
  const samples: number[] = [];
  while (samples.length < seconds) {
    await sleep(1000);
    samples.push(anonymousBytesOf(pid));
  }
  return {
    millicores: (1e6 * (cpuSecondsOf(pid) - before.cpuSeconds)) / (performance.now() - before.ms),
    anonymousMiB: (samples.sort((a, b) => a - b)[samples.length >> 1] as number) / 2 ** 20,
  };
}

function run(program: string, words: readonly (string | number)[], { directory, cleanup }: Place): ProgramProcess {
  const started = new ProgramProcess({ program, words: words.map(String), directory });
  cleanup.defer(async () => void (await started.stop("SIGKILL")));
  started.start();
  return started;
}

function storeOf(binary: string, load: string): StartCluster {
  return async (place) => {
    const { members, probeUrls } = await startStore(binary, { members: 3, limits: {} }, place);
    for (const member of members) await member.waitForPort(member.clientPort);
    await leadFromFirst(members, place.directory);
    const leaderChanges = () => metricTotal(probeUrls.slice(0, 1), "etcd_server_leader_changes_seen_total");
    const changesBefore = await leaderChanges();
    const failures: string[] = [];
    startProbes(probeUrls, failures, place.cleanup);
    return {
      members,
      startLoad: () => run(load, [members[0]?.clientUrl ?? "", updatesPerSecond], place),
      check: async () => {
        assert.deepEqual(failures, [], `${binary}: probes have failed`);
        assert.equal(await leaderChanges(), changesBefore, `${binary}: the leader has changed`);
      },
    };
  };
}

async function startFloor(place: Place): Promise<Running> {
  const floor = (...words: (string | number)[]) => run(process.execPath, [floorScript(place), ...words], place);
  const listening = async (role: string, port: number, ...others: number[]): Promise<ProgramProcess> => {
    const member = floor(role, port, ...others);
    await member.waitForPort(port);
    return member;
  };
  const [port, ...followerPorts] = [await findFreePort(), await findFreePort(), await findFreePort()];
  const followers = await Promise.all(followerPorts.map((one) => listening("follower", one)));
  const members = [await listening("leader", port, ...followerPorts), ...followers];
  return { members, startLoad: () => floor("client", port, updatesPerSecond), check: async () => {} };
}

/** Writes the floor as JavaScript, because stripping its types would take each process more memory than its work. */
function floorScript({ directory }: Place): string {
  const path = join(directory, "floor.mjs");
  if (!existsSync(path))
    writeFileSync(path, stripTypeScriptTypes(readFileSync(join(import.meta.dirname, "floor.ts"), "utf8")));
  return path;
}
