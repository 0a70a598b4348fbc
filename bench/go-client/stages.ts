// Runs the rows of the official Go client on both sides, in turns.
import { execFile, spawnSync } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { Server, Skipped } from "../server.mjs";
import { inTurns } from "../turns.mjs";
import type { GoRow, Load } from "./rows.ts";

export interface Burst {
  seconds: number;
  latenciesUs: number[];
}

export interface Sample {
  value: number;
  p50us?: number;
  p99us?: number;
  p999us?: number;
}

interface Member {
  client: string;
  hasEnded: boolean;
  memory(kind: string): number;
}

interface Side {
  side: string;
  binary: string;
  server: { directory: string; processes: Member[]; start(): Promise<number> };
  note(id: string, ...samples: Sample[]): void;
}

/** A multiple of three, so that a single client uses each member equally. */
const burstCount = 3;
const settleMs = 400;
const memorySampleMs = 20;

const programOf = ({ server }: Side): string => join(server.directory, "go-bench");

async function prepare(side: Side): Promise<void> {
  const cwd = join(import.meta.dirname, "../../tests/compat/go");
  const built = spawnSync("go", ["build", "-o", programOf(side), "./bench"], { cwd, encoding: "utf8" });
  if (built.error !== undefined) throw new Skipped("go is not installed");
  if (built.status !== 0) throw new Error(`the Go client does not build: ${built.stderr}`);
  await side.server.start();
}

async function runBurst(side: Side, load: Load, total: number, seed: number): Promise<Burst> {
  const endpoints = side.server.processes.map(({ client }) => client).join(",");
  const flags = Object.entries({ ...load.flags, endpoints, total, seed }).map(([name, value]) => `-${name}=${value}`);
  const { stdout } = await promisify(execFile)(programOf(side), flags, { maxBuffer: 2 ** 28 });
  await sleep(settleMs);
  return JSON.parse(stdout) as Burst;
}

/** One throughput per burst. The percentiles are those of all bursts together: one burst is too short for a stable tail. */
export function samplesOf(bursts: Burst[]): Sample[] {
  const sorted = Float64Array.from(bursts.flatMap(({ latenciesUs }) => latenciesUs)).sort();
  const at = (perMille: number) => sorted[Math.ceil((sorted.length * perMille) / 1000) - 1] ?? Number.NaN;
  const percentiles = { p50us: at(500), p99us: at(990), p999us: at(999) };
  return bursts.map(({ seconds, latenciesUs }) => ({ value: latenciesUs.length / seconds, ...percentiles }));
}

async function run(sides: Side[], { rows, seconds }: { rows: GoRow[]; seconds: number }): Promise<void> {
  // The kernel keeps no high-water mark for anonymous memory, so it is sampled.
  const peaks = new Map(sides.map((side) => [side, 0]));
  const sampler = setInterval(() => {
    for (const [side, peak] of peaks) {
      const running = side.server.processes.filter(({ hasEnded }) => !hasEnded);
      peaks.set(side, Math.max(peak, ...running.map((member) => member.memory("RssAnon"))));
    }
  }, memorySampleMs);
  try {
    for (const [position, { id, load }] of rows.entries()) {
      if (load === undefined) {
        for (const [side, value] of peaks) side.note(id, { value });
        continue;
      }
      const total = Math.ceil((load.writes * seconds) / burstCount);
      const burst = (side: Side, turn: number) => runBurst(side, load, total, position * burstCount + turn);
      const bursts: Burst[][] = await inTurns(sides, burstCount, burst);
      for (const [i, side] of sides.entries()) side.note(id, ...samplesOf(bursts[i] ?? []));
    }
  } finally {
    clearInterval(sampler);
  }
}

export const goStages = [1, 3].map((members) => ({
  name: `go-${members}`,
  open: ({ side, binary }: Side) => new Server(side, binary, { members }),
  prepare,
  run,
}));
