// pnpm bench gateway [--puts 20000] [--rounds 5] [--connections 64] [--value 256]
//
// What does a put through the JSON gateway cost beside one through gRPC? Sends both in turns to one member, the same number at a time, and compares the
// processor time that the member takes for each: as many connections with one put at a time on each, and all gRPC puts on one connection.
import { parseArgs } from "node:util";
import { runJsonPuts } from "../load/json.mjs";
import { runLoad } from "../load/unary.mjs";
import { quorateBinary, Server } from "../server.mjs";

const text = { type: "string" };
const { values } = parseArgs({
  options: { puts: text, rounds: text, connections: text, value: text, binary: text },
});
const n = Number(values.puts ?? 20_000);
const rounds = Number(values.rounds ?? 5);
const connections = Number(values.connections ?? 64);
const load = { n, keys: 10_000, value: Number(values.value ?? 256) };

const server = new Server("quorate", values.binary ?? quorateBinary);

/** Microseconds of processor time for one put, all threads of the member together. */
async function costOf(run) {
  const total = () => Object.values(server.cpuByThread()).reduce((sum, time) => sum + time, 0);
  const before = total();
  const { errors } = await run();
  if (errors > 0) throw new Error(`${errors} puts were refused`);
  return (total() - before) / n;
}

const median = (numbers) => numbers.toSorted((a, b) => a - b)[numbers.length >> 1];
const round = (number) => Math.round(number * 100) / 100;

try {
  await server.start();
  const { port } = server;
  const ways = {
    json: () => runJsonPuts({ ...load, port, connections }),
    grpc: () => runLoad({ ...load, op: "put", port, inflight: connections, connections }),
    grpcOneConnection: () => runLoad({ ...load, op: "put", port, inflight: connections, connections: 1 }),
  };
  for (const run of Object.values(ways)) await run(); // warm
  const costs = { json: [], grpc: [], grpcOneConnection: [] };
  for (let i = 0; i < rounds; i++) for (const [name, run] of Object.entries(ways)) costs[name].push(await costOf(run));
  const ratio = (name) => round(median(costs.json.map((cost, i) => cost / costs[name][i])));
  console.log(
    JSON.stringify({
      connections,
      microsecondsPerPut: Object.fromEntries(Object.entries(costs).map(([name, all]) => [name, round(median(all))])),
      ratio: ratio("grpc"),
      ratioOneConnection: ratio("grpcOneConnection"),
    }),
  );
} finally {
  await server.destroy();
}
