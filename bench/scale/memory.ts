// pnpm bench memory [--keys 100000,1000000,10000000] [--limits 256,1024,0] [--seconds 5] [--data DIRECTORY]
// Prints the peak anonymous memory of one member in a cgroup of each limit (MiB; 0 for none; the others need root).
// Each data set is built once, and kept for later runs if --data names a directory.
import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { ControlGroup } from "@quorate/tests-harness";
import { runLoad } from "../load/unary.mjs";
import { keys as keyScale } from "./keys.mjs";
import { quorateBinary, Server } from "../server.mjs";

const { values } = parseArgs({
  options: {
    keys: { type: "string", default: "100000,1000000,10000000" },
    limits: { type: "string", default: "256,1024,0" },
    seconds: { type: "string", default: "5" },
    data: { type: "string" },
  },
});
const home = values.data ?? mkdtempSync(join(tmpdir(), "quorate-memory-"));
const loads = [{ op: "put", value: 64 }, { op: "get" }, { op: "range", span: 500, inflight: 16 }];

async function withMember<T>(directory: string, binary: string, use: (server: Server) => Promise<T>): Promise<T> {
  const server = new Server("quorate", binary);
  try {
    const [member] = await server.prepare();
    member.directory = directory;
    await server.start();
    const result = await use(server);
    await server.stop();
    return result;
  } finally {
    await server.destroy();
  }
}

async function dataSet(keys: number): Promise<string> {
  const directory = join(home, `keys-${keys}`);
  if (existsSync(join(directory, "complete"))) return directory;
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  await withMember(directory, quorateBinary, async (server) => (await keyScale.open(server)).growTo(keys));
  writeFileSync(join(directory, "complete"), "");
  return directory;
}

/** Megabytes after the start and at the peak of each load, and the requests that were refused. */
async function measure(server: Server, keys: number): Promise<number[]> {
  const figures = [server.memory("RssAnon")];
  let refused = 0;
  for (const load of loads) {
    let peak = 0;
    const sampler = setInterval(() => {
      peak = Math.max(peak, server.memory("RssAnon"));
    }, 20);
    const running = runLoad({ port: server.port, keys, seconds: Number(values.seconds), ...load });
    refused += (await running.finally(() => clearInterval(sampler))).errors;
    figures.push(peak);
  }
  return [...figures, refused].map(Math.round);
}

console.log("| keys | database, MB | limit | after start, MB | puts, MB | gets, MB | ranges, MB | refused requests |");
console.log("| --- | --- | --- | --- | --- | --- | --- | --- |");
try {
  for (const keys of values.keys.split(",").map(Number)) {
    const directory = await dataSet(keys);
    for (const limit of values.limits.split(",").map(Number)) {
      const size = Math.round(statSync(join(directory, "data/member/snap/db")).size / 1e6);
      const group = limit === 0 ? undefined : new ControlGroup({ memoryBytes: limit * 2 ** 20 });
      const binary = group?.launcher(quorateBinary, join(directory, "launch")) ?? quorateBinary;
      const figures = await withMember(directory, binary, (server) => measure(server, keys)).finally(() =>
        group?.remove(),
      );
      const cells = [keys.toLocaleString("en"), size, limit === 0 ? "none" : `${limit} MiB`, ...figures];
      console.log(`| ${cells.join(" | ")} |`);
    }
  }
} finally {
  if (values.data === undefined) rmSync(home, { recursive: true, force: true });
}
