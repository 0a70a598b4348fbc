// Measures everything that a member holds at one moment.
import { readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { anonymousBytesOf, type MemberProcess } from "@quorate/tests-harness";
import type { Checkpoint, Gauge } from "./growth.ts";
import { type Holding, takeCensus } from "./heap-census.ts";
import type { ProbeReport } from "./probe.ts";
import type { Stage } from "./stage.ts";

const kibibyte = 1024;
export const memoryGauges = { heap: "heap bytes", allocated: "allocated bytes", resident: "resident bytes" } as const;

export function askProbe(member: MemberProcess, command: "measure" | "plant"): Promise<string> {
  const socket = connect(join(member.directory, "probe.sock"));
  socket.write(command);
  return text(socket);
}

/** The number and the size of each kind of file. Names that differ only in their numbers are of one kind. */
function fileGauges(place: string, files: readonly (readonly [name: string, bytes: number])[]): Map<string, Gauge> {
  const gauges = new Map<string, Gauge>();
  const add = (name: string, value: number, noise: number) =>
    gauges.set(name, { value: value + (gauges.get(name)?.value ?? 0), noise });
  for (const [name, bytes] of files) {
    const kind = name.replace(/^witness\/.*/, "witness").replace(/[\da-f]*\d[\da-f]*/g, "N");
    add(`files ${place}/${kind}`, 1, 0);
    add(`bytes of ${place}/${kind}`, bytes, 0);
  }
  return gauges;
}

function filesBelow(directory: string): [name: string, bytes: number][] {
  return readdirSync(directory, { recursive: true, encoding: "utf8" }).flatMap((name) => {
    const status = statSync(join(directory, name), { throwIfNoEntry: false });
    return status?.isFile() ? [[name, status.size]] : [];
  });
}

export async function takeCheckpoint(stage: Stage, member: MemberProcess): Promise<Checkpoint> {
  const metrics = await (await fetch(`${stage.metricsUrlOf(member)}/metrics?quorate`)).text();
  const entriesOf = (path: string): number => readdirSync(`/proc/${member.pid}/${path}`).length;
  const gauges = new Map<string, Gauge>([
    ["metric series", { value: metrics.match(/^[a-z]/gm)?.length ?? 0, noise: 0 }],
    ["descriptors", { value: entriesOf("fd"), noise: 0 }],
    ["threads", { value: entriesOf("task"), noise: 0 }],
    ...fileGauges("data", filesBelow(join(member.directory, "data"))),
    ...fileGauges(
      "bucket",
      [...stage.bucket.objects].map(([name, { length }]) => [name, length]),
    ),
  ]);
  const holders = new Map<string, Holding>();
  const totals = { heap: 0, code: 0, timers: 0 };
  // A snapshot blocks the member for seconds, and the others would replace it as the leader meanwhile.
  const others = stage.members.filter((other) => other !== member);
  const { snapshots, allocatedBytes, residentBytes } = await stage.whilePaused(others, async () => {
    const report = JSON.parse(await askProbe(member, "measure")) as ProbeReport;
    return { ...report, residentBytes: anonymousBytesOf(member.pid) };
  });
  for (const { thread, file } of snapshots) {
    const path = join(member.directory, file);
    const census = takeCensus(JSON.parse(readFileSync(path, "utf8")));
    rmSync(path);
    totals.code += census.codeBytes;
    totals.timers += census.timers;
    for (const [holder, { references, bytes }] of census.holders) {
      const known = holders.get(`${thread}: ${holder}`) ?? { references: 0, bytes: 0 };
      holders.set(`${thread}: ${holder}`, { references: known.references + references, bytes: known.bytes + bytes });
      totals.heap += bytes;
    }
  }
  gauges.set("timers", { value: totals.timers, noise: 0 });
  gauges.set("code bytes", { value: totals.code, noise: 1024 * kibibyte });
  gauges.set(memoryGauges.heap, { value: totals.heap, noise: 16 * kibibyte });
  gauges.set(memoryGauges.allocated, { value: allocatedBytes, noise: 64 * kibibyte });
  gauges.set(memoryGauges.resident, { value: residentBytes, noise: 1024 * kibibyte });
  return { holders, gauges };
}
