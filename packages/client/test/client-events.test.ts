import { expect, it } from "vitest";
import { createClient } from "../src/index.js";
import { until } from "./build.js";
import { FakeMember } from "./fake/fake-member.js";
import { Simulation } from "./fake/simulation.js";

it("reports each change of an endpoint once, and why a call waits", async () => {
  const simulation = new Simulation();
  const endpoint = "http://a:1";
  await using client = simulation.client({ endpoints: endpoint, hasLeader: true });
  const events: unknown[] = [];
  for (const name of ["connected", "disconnected"] as const) client.on(name, (event) => events.push([name, event]));
  const retries: string[] = [];
  const stop = client.on("retry", ({ method, error }) => {
    if (retries.push(`${method} ${error.code}`) === 3) stop();
  });
  await simulation.run(client.text.get("a"));
  simulation.isolate(endpoint);
  simulation.clock.after(3_000, () => simulation.rejoin(endpoint));
  await simulation.run(client.text.get("a"));
  expect(events).toEqual([
    ["connected", { endpoint }],
    ["disconnected", { endpoint, reason: "etcdserver: no leader" }],
    ["connected", { endpoint }],
  ]);
  expect(retries).toEqual(Array(3).fill("/etcdserverpb.KV/Range etcd/no-leader"));
});

it("logs connections and a lost lease", async () => {
  await using member = await FakeMember.start();
  const lines: string[] = [];
  const level = (name: string) => (message: string) => void lines.push(`${name}: ${message}`);
  const logger = { debug: level("debug"), info: level("info"), warn: level("warn") };
  await using client = createClient({ endpoints: member.url }, { logger });
  const lease = await client.leases.grant(1);
  const held = await client.leases.keepAlive(lease.id, { onLost() {} });
  member.store.revoke(lease.id);
  await until(() => held.isLost);
  expect(lines).toEqual(["info: connected to an endpoint", "warn: lost a lease"]);
});
