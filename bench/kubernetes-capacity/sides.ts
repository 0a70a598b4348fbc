// The clusters that the benchmark compares.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { certificatesIn, metricTotal } from "@quorate/tests-harness";
import { leadFromFirst, type Place, startStore } from "../control-plane/plane.ts";
import { askProbe, probeEnvironment } from "../cpu-profile/ask-probe.mjs";
import { startFloor } from "../floor/start.ts";
import { type Load, type LoadOptions, startLoad } from "./load.ts";

/** Begins to measure a member, and gives a function that ends the measurement with further counts. */
type Inspect = (member: number) => Promise<() => Promise<{ allocatedBytes?: number; syncs?: number }>>;
/** `pids` begins with the leader's. */
export type Running = Readonly<{ pids: readonly number[]; run: Load["run"]; inspect?: Inspect }>;
export type Side = Readonly<{ side: string; start(place: Place): Promise<Running> }>;

export type StoreOptions = Readonly<{
  binary: string;
  /** Flags, and variables as NAME=VALUE. */
  settings: readonly string[];
  /** Loads the probe of `pnpm bench profile`, and may have it write a profile of the leader to a file. */
  probe?: Readonly<{ profile: string | undefined }> | undefined;
}>;

export function storeSide(
  side: string,
  { binary, settings, probe }: StoreOptions,
  program: string,
  load: LoadOptions,
): Side {
  const isVariable = (word: string): boolean => /^[A-Z_][A-Z\d_]*=/.test(word);
  const flags = ["--quota-backend-bytes=8589934592", ...settings.filter((word) => !isVariable(word))];
  const variables = Object.fromEntries(settings.filter(isVariable).map((word) => word.split(/=(.*)/s, 2)));
  const start = async (place: Place): Promise<Running> => {
    const environment = { ...(probe && probeEnvironment(place.directory)), ...variables };
    const { members, probeUrls } = await startStore(binary, { members: 3, limits: {} }, place, { flags, environment });
    // An overloaded member may log errors. The client counts what they cost.
    for (const member of members) member.explain(/^/);
    for (const member of members) await member.waitForPort(member.clientPort);
    await leadFromFirst(members, place.directory);
    const { ca: cacert, cert, key } = certificatesIn(place.directory);
    const endpoints = members.map(({ clientUrl }) => clientUrl);
    const { run } = place.cleanup.use(startLoad(program, endpoints, { ...load, cacert, cert, key }));
    const pids = members.map(({ pid }) => pid as number);
    const inspect: Inspect = async (member) => {
      const metric = (name: string) => metricTotal(probeUrls.slice(member, member + 1), name);
      const totals = () =>
        Promise.all([metric("etcd_disk_wal_fsync_duration_seconds_count"), metric("go_memstats_alloc_bytes_total")]);
      const before = await totals();
      const ask = (request: string) => askProbe({ environment }, request, pids[member]);
      const endProbe = probe && (await beginProbe(ask, member === 0 ? probe.profile : undefined));
      return async () => {
        const probed = await endProbe?.();
        const [syncs, ofGo] = await totals();
        if (member === 0 && (await metric("etcd_server_is_leader")) === 0)
          console.error(`${side}: the first member no longer leads`);
        const allocatedBytes = probed ?? ofGo - before[1];
        return { syncs: syncs - before[0], ...(allocatedBytes > 0 && { allocatedBytes }) };
      };
    };
    return { pids, run, inspect };
  };
  return { side, start };
}

/** @returns a function that gives the bytes that the main thread has allocated since. */
async function beginProbe(ask: (request: string) => Promise<Record<string, number>>, profile: string | undefined) {
  const kind = profile?.endsWith(".heapprofile") ? "heap" : "cpu";
  if (profile !== undefined) await ask(`${kind}-start`);
  await ask("gc-start");
  return async (): Promise<number> => {
    const { heapBytes = 0, externalBytes = 0 } = await ask("gc-stop");
    if (profile !== undefined) writeFileSync(profile, JSON.stringify(await ask(`${kind}-stop`)));
    return heapBytes + externalBytes;
  };
}

export const floorSide: Side = {
  side: "Node's floor",
  async start(place) {
    const { members, startClient } = await startFloor(join(import.meta.dirname, "floor.ts"), place);
    let current: { nodes: number; client: ReturnType<typeof startClient> } | undefined;
    const run: Load["run"] = async (nodes, seconds) => {
      if (current?.nodes !== nodes) {
        await current?.client.stop();
        current = { nodes, client: startClient(3, nodes) };
      }
      const { client } = current;
      await client.waitForLog("started");
      await sleep(1000 * seconds);
      const reports = () => client.log.match(/^\{.*\}$/gm) ?? [];
      const { length } = reports();
      process.kill(client.pid as number, "SIGUSR2");
      await client.waitForLog("}\n", length + 1);
      return { writes: JSON.parse(reports()[length] as string), failed: 0 };
    };
    return { pids: members.map(({ pid }) => pid as number), run };
  },
};

/** A cluster that runs already. Only its client's figures are known. */
export function givenSide(endpoints: readonly string[], program: string, load: LoadOptions): Side {
  return {
    side: "endpoints",
    start: async ({ cleanup }) => ({ pids: [], run: cleanup.use(startLoad(program, endpoints, load)).run }),
  };
}
