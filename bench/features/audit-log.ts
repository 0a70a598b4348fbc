// pnpm bench audit-log [--requests 100000] [--rounds 3]
//
// CPU time per request with the audit log, beside a member without it. The narrowed member audits a prefix that the
// load does not touch. All members get the same requests at the same time, so the machine's speed cancels out.
import { statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { metricTotal } from "@quorate/tests-harness";
import { runLoad } from "../load/unary.mjs";
import { quorateBinary, Server } from "../server.mjs";

const { values } = parseArgs({ options: { requests: { type: "string" }, rounds: { type: "string" } } });
const [requests, rounds] = [Number(values.requests ?? 100_000), Number(values.rounds ?? 3)];
/** A member keeps writing to its database after a load. */
const settleMs = 700;

const servers = ["off", "narrowed", "complete"].map((name) => new Server(name, quorateBinary));
const [, narrowed, complete] = servers as [Server, Server, Server];
const logOf = (server: Server): string => join(server.directory, "audit.log");
const urlOf = (server: Server): string => `http://127.0.0.1:${server.port}`;
const cpuUsOf = (server: Server): number =>
  Object.values(server.cpuByThread() as Record<string, number>).reduce((sum, us) => sum + us, 0);

async function runOnAll(op: string): Promise<void> {
  const load = { op, n: requests, keys: 100_000, inflight: 64, connections: 4 };
  const results = await Promise.all(servers.map(({ port }) => runLoad({ ...load, port })));
  if (results.some(({ errors }) => errors > 0)) throw new Error(`requests of the load "${op}" have failed`);
  await sleep(settleMs);
}

try {
  for (const server of [narrowed, complete]) {
    server.environment = { ETCD_AUDIT_LOG: logOf(server), ETCD_LOG_ROTATION_CONFIG_JSON: '{"maxsize":100000}' };
  }
  for (const server of servers) await server.start();
  const body = JSON.stringify({ set: [{ name: "audit-log-prefixes", value: "/registry/secrets/" }] });
  const response = await fetch(`${urlOf(narrowed)}/quorate/v1/settings/change`, { method: "POST", body });
  if (!response.ok) throw new Error(await response.text());
  for (const op of ["put", "get"]) {
    await runOnAll(op); // V8 optimizes the code meanwhile.
    const before = servers.map(cpuUsOf);
    for (let round = 0; round < rounds; round++) await runOnAll(op);
    const costs = servers.map((server, at) => (cpuUsOf(server) - (before[at] as number)) / (rounds * requests));
    const shown = costs.map(
      (us, at) => `${servers[at]?.side} ${us.toFixed(1)} µs (${(us / (costs[0] as number)).toFixed(2)}×)`,
    );
    console.log(`${op}: ${shown.join(", ")}`);
  }
  const lines = (result: string) => metricTotal([urlOf(complete)], `quorate_audit_lines_total{result="${result}"}`);
  const [written, dropped] = [await lines("written"), await lines("dropped")];
  console.log(`${written} lines of ${Math.round(statSync(logOf(complete)).size / written)} bytes, ${dropped} dropped`);
  if (written + dropped < 2 * (rounds + 1) * requests) throw new Error("the audit log has missed requests");
} finally {
  for (const server of servers) await server.destroy();
}
