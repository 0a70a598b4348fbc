// pnpm bench auth [--rounds 5] [--seconds 2] [--binary PATH]
//
// What authorization costs: the same load on one member in turns, without it and with it, by a user with a token and the right to the keys. Prints the median
// of the rounds: the rate with it as a share of that without, and the processor time of the member's main thread for each request, which a busy machine
// disturbs less. More than 0.9 of the rate is what we promise.
import { parseArgs } from "node:util";
import { runLoad } from "../load/unary.mjs";
import { quorateBinary, Server } from "../server.mjs";

const text = { type: "string" };
const { values } = parseArgs({ options: { rounds: text, seconds: text, binary: text } });
const rounds = Number(values.rounds ?? 5);
const seconds = Number(values.seconds ?? 2);

const server = new Server("quorate", values.binary ?? quorateBinary, { environment: { ETCD_BCRYPT_COST: "4" } });

/** One call of the Auth service as JSON. */
async function call(path, body, token) {
  const headers = token === undefined ? {} : { authorization: token };
  const address = `http://127.0.0.1:${server.port}/v3/auth/${path}`;
  const response = await fetch(address, { method: "POST", headers, body: JSON.stringify(body) });
  const result = await response.json();
  if (!response.ok) throw new Error(`${path}: ${result.message}`);
  return result;
}

const logIn = async (name) => (await call("authenticate", { name, password: "pw" })).token;
const base64 = (key) => Buffer.from(key).toString("base64");
const median = (numbers) => numbers.toSorted((a, b) => a - b)[numbers.length >> 1];

/** One run. @returns requests per second, and microseconds of the main thread for each. */
async function measure(load) {
  let before = 0;
  let after = 0;
  const { errors, done, perSecond } = await runLoad({
    ...{ port: server.port, keys: 100_000, inflight: 400, connections: 4, seconds, warmSeconds: seconds / 4 },
    ...load,
    onCounting: () => {
      before = server.cpuByThread().main;
    },
    onCounted: () => {
      after = server.cpuByThread().main;
    },
  });
  if (errors > 0) throw new Error(`${errors} requests were refused`);
  return { perSecond, mainUs: (after - before) / done };
}

try {
  await server.start();
  for (const name of ["root", "loader"]) await call("user/add", { name, password: "pw" });
  await call("user/grant", { user: "root", role: "root" });
  await call("role/add", { name: "loader" });
  const perm = { permType: "READWRITE", key: base64("/bench/"), range_end: base64("/bench0") };
  await call("role/grant", { name: "loader", perm });
  await call("user/grant", { user: "loader", role: "loader" });
  await measure({ op: "put" });
  for (const op of ["put", "get"]) {
    const without = [];
    const guarded = [];
    for (let round = 0; round < rounds; round++) {
      without.push(await measure({ op }));
      await call("enable", {});
      guarded.push(await measure({ op, token: await logIn("loader") }));
      await call("disable", {}, await logIn("root"));
    }
    const rate = median(guarded.map(({ perSecond }, round) => perSecond / without[round].perSecond));
    const [plainUs, guardedUs] = [without, guarded].map((runs) => median(runs.map(({ mainUs }) => mainUs)).toFixed(1));
    console.log(`${op}: ${rate.toFixed(2)} of the rate; main thread ${plainUs} us without, ${guardedUs} us with`);
  }
} finally {
  await server.destroy();
}
