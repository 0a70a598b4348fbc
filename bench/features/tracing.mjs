// pnpm bench tracing --baseline PATH [--rounds 40] [--n 20000] [--members 1] [--binary PATH]
//
// What tracing costs requests that are not sampled: CPU time of the main threads per request, against the `quorate` of an earlier build. All
// servers run side by side and get the same bursts interleaved, in rotating order. Prints the median ratio of each round to the baseline's, with
// its 95% confidence interval. The baseline is also compared with a second copy of itself: that row shows the noise. The promise is 1.02.
import { parseArgs } from "node:util";
import { runLoad } from "../load/unary.mjs";
import { quorateBinary, Server } from "../server.mjs";

const text = { type: "string" };
const { values } = parseArgs({ options: { baseline: text, binary: text, rounds: text, n: text, members: text } });
if (values.baseline === undefined) throw new Error("--baseline names the bin/quorate of the build to compare with");
const rounds = Number(values.rounds ?? 40);
const n = Number(values.n ?? 20_000);
const members = Number(values.members ?? 1);
const warmUpRounds = 4;

// One request in a million is sampled, so each takes the sampling decision. Nothing listens on port 1 of loopback.
const enabled = {
  ETCD_ENABLE_DISTRIBUTED_TRACING: "true",
  ETCD_DISTRIBUTED_TRACING_ADDRESS: "127.0.0.1:1",
  ETCD_DISTRIBUTED_TRACING_SAMPLING_RATE: "1",
};
const serverOf = (binary, environment) => new Server("quorate", binary, { members, environment });
const binary = values.binary ?? quorateBinary;
const [baseline, baselineEnabled] = [serverOf(values.baseline, {}), serverOf(values.baseline, enabled)];
const comparisons = [
  ["baseline against itself", serverOf(values.baseline, {}), baseline],
  ["tracing off", serverOf(binary, {}), baseline],
  ["tracing on, not sampled", serverOf(binary, enabled), baselineEnabled],
];
const servers = [baseline, baselineEnabled, ...comparisons.map(([, server]) => server)];

/** One burst. @returns microseconds of the main threads per request. */
async function measure(server, op) {
  const before = server.cpuByThread().main;
  const { errors, done } = await runLoad({ op, ports: server.ports, n, keys: 10_000 });
  if (errors > 0) throw new Error(`${errors} requests were refused`);
  return (server.cpuByThread().main - before) / done;
}

/** The median and the order statistics that bound it with 95% confidence. */
function summarize(numbers) {
  const sorted = numbers.toSorted((a, b) => a - b);
  const margin = Math.max(0, Math.floor(sorted.length / 2 - Math.sqrt(sorted.length)));
  return { median: sorted[sorted.length >> 1], low: sorted[margin], high: sorted.at(-1 - margin) };
}

try {
  for (const server of servers) await server.start();
  for (const op of ["put", "get"]) {
    const times = new Map(servers.map((server) => [server, []]));
    for (let round = 0; round < warmUpRounds + rounds; round++) {
      for (let i = 0; i < servers.length; i++) {
        const server = servers[(round + i) % servers.length];
        const us = await measure(server, op);
        if (round >= warmUpRounds) times.get(server).push(us);
      }
    }
    for (const [name, server, against] of comparisons) {
      const { median, low, high } = summarize(times.get(server).map((us, round) => us / times.get(against)[round]));
      const us = summarize(times.get(server)).median.toFixed(1);
      console.log(`${op}, ${name}: ${median.toFixed(3)} (${low.toFixed(3)} to ${high.toFixed(3)}), ${us} us`);
    }
  }
} finally {
  await Promise.all(servers.map((server) => server.destroy()));
}
