// Runs a lightly loaded and an idle cluster of each store, and of Node's floor, at the same time.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  anonymousBytesOf,
  buildGoProgram,
  cpuSecondsOf,
  makeCertificates,
  metricTotal,
  type ProgramProcess,
} from "@quorate/tests-harness";
import { run, startFloor } from "../../floor/start.ts";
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
  const [floor, quorate, ofPeer] = await allEnded([startLightFloor, ...stores].map(measureSide));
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

async function startLightFloor(place: Place): Promise<Running> {
  const { members, startClient } = await startFloor(join(import.meta.dirname, "floor.ts"), place);
  return { members, startLoad: () => startClient(1, updatesPerSecond), check: async () => {} };
}
