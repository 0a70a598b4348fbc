// pnpm bench start --peer PATH [--binary PATH] [--rounds 7] [--no-cache]
//
// The CPU time of all threads of an empty member until it has served its first write, and until one second later, by when
// its store thread has started. Both builds start at the same moment, so that they share the machine's noise.
// --no-cache gives them no writable code cache, as in a new container. Otherwise one unmeasured start fills it.
import { mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:http2";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { anonymousBytesOf, cpuSecondsOf, MemberProcess, memberBinary, until } from "@quorate/tests-harness";
import { markdownTable, median, shown } from "../table.mjs";

const { values } = parseArgs({
  options: {
    peer: { type: "string" },
    binary: { type: "string", default: memberBinary() },
    rounds: { type: "string", default: "7" },
    "no-cache": { type: "boolean", default: false },
  },
});
const rounds = Number(values.rounds);
if (values.peer === undefined || !(rounds >= 1)) {
  console.error("usage: pnpm bench start --peer PATH [--binary PATH] [--rounds N] [--no-cache]");
  process.exit(2);
}

const figures = [
  "CPU time until the first write, ms",
  "CPU time until a second later, ms",
  "anonymous memory then, MB",
];
/** The gRPC message that puts `a` = `b`. */
const putRequest = Buffer.of(0, 0, 0, 0, 6, 10, 1, 97, 18, 1, 98);

function put(url: string): Promise<boolean> {
  const session = connect(url);
  return new Promise<boolean>((response) => {
    session.on("error", () => response(false));
    const headers = { ":method": "POST", ":path": "/etcdserverpb.KV/Put", "content-type": "application/grpc" };
    const call = session.request({ ...headers, te: "trailers" });
    call.on("trailers", (trailers) => response(trailers["grpc-status"] === "0"));
    call.on("error", () => response(false)).on("close", () => response(false));
    call.resume().end(putRequest);
  }).finally(() => session.destroy());
}

async function start(binary: string, cache: string, settleMs: number): Promise<number[]> {
  const environment = { NODE_COMPILE_CACHE: cache, MALLOC_ARENA_MAX: "1" };
  await using member = await MemberProcess.prepare({ binary: resolve(binary), environment });
  member.start();
  await until("the first write", () => put(member.clientUrl), { withinMs: 60_000, everyMs: 50 });
  const writtenMs = 1000 * cpuSecondsOf(member.pid);
  await sleep(settleMs);
  return [writtenMs, 1000 * cpuSecondsOf(member.pid), anonymousBytesOf(member.pid) / 1e6];
}

const caches = mkdtempSync(join(tmpdir(), "quorate-bench-start-"));
const cacheOf = (index: number): string => (values["no-cache"] ? "/dev/null/none" : join(caches, String(index)));
const binaries = [values.binary, values.peer];
const startBoth = (settleMs: number) =>
  Promise.all(binaries.map((binary, index) => start(binary, cacheOf(index), settleMs)));
try {
  await startBoth(3000);
  const results: number[][][] = [];
  for (let round = 0; round < rounds; round++) results.push(await startBoth(1000));
  const rows = figures.map((name, figure) => {
    const [own = [], peer = []] = binaries.map((_, index) => results.map((round) => round[index]?.[figure] ?? 0));
    const ratios = own.map((value, round) => value / (peer[round] ?? 0));
    const range = `${Math.min(...ratios).toFixed(2)}–${Math.max(...ratios).toFixed(2)}`;
    return [name, shown(median(own)), shown(median(peer)), `${median(ratios).toFixed(2)} (${range})`];
  });
  console.log(markdownTable(["", "this build", "peer", "ratio"], rows));
} finally {
  rmSync(caches, { recursive: true, force: true });
}
