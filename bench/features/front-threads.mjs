// pnpm bench front-threads [--threads 2] [--rounds 5] [--seconds 1] [--inflight 400] [--connections 8] [--binary PATH]
//
// What a request costs the main thread when front threads serve the clients, beside a member without them, in turns: put, get and ranges of 1,000 keys, plain and
// over TLS. The
// main thread is what one member cannot have more of, so its time for each request says how many there can be where processors are free. Prints
// microseconds of processor time, for the main thread and for the whole process.
import { parseArgs } from "node:util";
import { runLoad } from "../load/unary.mjs";
import { quorateBinary, Server } from "../server.mjs";

const text = { type: "string" };
const { values } = parseArgs({
  options: { threads: text, rounds: text, seconds: text, inflight: text, connections: text, binary: text },
});
const rounds = Number(values.rounds ?? 5);
const seconds = Number(values.seconds ?? 1);
const load = {
  keys: 100_000,
  inflight: Number(values.inflight ?? 400),
  connections: Number(values.connections ?? 8),
  seconds,
  warmSeconds: seconds / 4,
};
const median = (numbers) => numbers.toSorted((a, b) => a - b)[numbers.length >> 1];

/** Ranges are large, so that a few of them are in flight. */
const loads = { put: load, get: load, range: { ...load, span: 1000, inflight: 8 } };

/** One run. @returns requests per second, and microseconds of processor time for each. */
async function measure(server, op) {
  let before = {};
  let after = {};
  const { errors, done, perSecond, p50us } = await runLoad({
    ...loads[op],
    op,
    port: server.port,
    tls: server.tls,
    onCounting: () => {
      before = server.cpuByThread();
    },
    onCounted: () => {
      after = server.cpuByThread();
    },
  });
  if (errors > 0) throw new Error(`${errors} requests were refused`);
  const total = (times) => Object.values(times).reduce((sum, time) => sum + time, 0);
  return { perSecond, p50us, mainUs: (after.main - before.main) / done, allUs: (total(after) - total(before)) / done };
}

for (const tls of [false, true]) {
  const servers = [0, Number(values.threads ?? 2)].map((threads) => {
    const environment = { ETCD_FRONT_THREADS: String(threads) };
    return { threads, server: new Server("quorate", values.binary ?? quorateBinary, { tls, environment }) };
  });
  try {
    for (const { server } of servers) {
      await server.start();
      await measure(server, "put");
    }
    for (const op of Object.keys(loads)) {
      const runs = servers.map(() => []);
      for (let round = 0; round < rounds; round++) {
        for (const [at, { server }] of servers.entries()) runs[at].push(await measure(server, op));
      }
      for (const [at, { threads }] of servers.entries()) {
        const of = (name) => median(runs[at].map((run) => run[name])).toFixed(1);
        const way = tls ? "TLS  " : "plain";
        console.log(
          `${op} ${way} ${threads} threads: main ${of("mainUs")} us, all ${of("allUs")} us, ${of("perSecond")}/s, p50 ${of("p50us")} us`,
        );
      }
    }
  } finally {
    for (const { server } of servers) await server.destroy();
  }
}
