import { Metadata } from "@grpc/grpc-js";
import { Cluster } from "@quorate/tests-harness";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { GrpcSession } from "../../src/api/grpc-session.js";
import { encodeMessage, productSchema } from "../../src/index.js";
import type { Json } from "../../src/json.js";

const patiently = { timeout: 300_000, interval: 50 };
const cluster = new Cluster({ size: 2 });
let session: GrpcSession;

/** The sum of the first member's series that begin with `name` and contain all `labels`. */
async function metric(name: string, ...labels: readonly string[]): Promise<number> {
  const page = await (await fetch(`${cluster.members[0]?.clientUrl}/metrics?quorate`)).text();
  const lines = page.split("\n").filter((line) => line.startsWith(name) && labels.every((one) => line.includes(one)));
  return lines.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
}

/** @returns "response" or "error". */
async function call(method: string, request: Json, timeoutMs = patiently.timeout): Promise<string> {
  const rpc = `etcdserverpb.${method}`;
  const schema = productSchema();
  const bytes = encodeMessage(schema, schema.methods.get(rpc)?.request ?? "", request);
  return (await session.unary(rpc, bytes, { metadata: new Metadata(), timeoutMs })).kind;
}

describe("the metrics that alerts and dashboards ask for", () => {
  beforeAll(async () => {
    await cluster.launch();
    session = new GrpcSession(`127.0.0.1:${cluster.members[0]?.clientPort}`);
  });

  afterAll(async () => {
    session.close();
    await cluster.dispose();
  });

  it("move with maintenance", async () => {
    expect(await call("KV/Put", { key: "a" })).toBe("response");
    expect(await call("KV/Compact", { revision: "2", physical: true })).toBe("response");
    expect(await metric("etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count")).toBe(1);
    expect(await metric("etcd_debugging_mvcc_db_compaction_last")).toBeGreaterThan(Date.now() / 1000 - 3600);
    for (const [method, family] of [
      ["Defragment", "etcd_disk_backend_defrag_duration_seconds"],
      ["Hash", "etcd_mvcc_hash_duration_seconds"],
      ["HashKV", "etcd_mvcc_hash_rev_duration_seconds"],
    ]) {
      expect([await call(`Maintenance/${method}`, {}), await metric(`${family}_count`)]).toEqual(["response", 1]);
    }
    expect(await metric("etcd_disk_defrag_inflight")).toBe(0);
  });

  it("come with one log line when an alarm begins, and one when it ends", async () => {
    for (const action of ["ACTIVATE", "ACTIVATE", "DEACTIVATE"]) {
      expect(await call("Maintenance/Alarm", { action, memberID: "1", alarm: "NOSPACE" })).toBe("response");
    }
    const lines = () => cluster.members[0]?.log.match(/alarm (raised|disarmed)/g);
    await expect.poll(lines, patiently).toEqual(["alarm raised", "alarm disarmed"]);
  });

  it("count a stream that fails on a malformed message", async () => {
    session.open("etcdserverpb.Watch/Watch", new Metadata()).send(Buffer.of(0xff));
    const failures = () => metric("etcd_network_server_stream_failures_total", 'API="watch"', 'Type="receive"');
    await expect.poll(failures, patiently).toBe(1);
  });

  it("count and log a connection that is closed for a limit", async () => {
    const headers = { large: "x".repeat(1_100_000) };
    await fetch(`${cluster.members[0]?.clientUrl}/version`, { headers }).catch(() => {}); // 431, or a reset while it still sends
    const closed = () => metric("quorate_transport_connections_closed_by_limit_total", 'limit="maxHeaderListBytes"');
    await expect.poll(closed, patiently).toBe(1);
    await expect
      .poll(() => cluster.members[0]?.log, patiently)
      .toMatch(/"warn".*exceeded a limit.*"remote-addr":"127\.0\.0\.1:\d+"/);
  });

  it("keep rising while a member is down and clients time out", async () => {
    await cluster.members[1]?.stop("SIGKILL");
    const failed = await metric("etcd_server_proposals_failed_total");
    expect(await call("KV/Put", { key: "a" }, 1000)).toBe("error");
    await expect.poll(() => metric("etcd_server_proposals_failed_total"), patiently).toBe(failed + 1);
    expect(await metric("etcd_server_proposals_pending")).toBe(0);
    const dropped = await metric("etcd_network_peer_sent_failures_total");
    await expect.poll(() => metric("etcd_network_peer_sent_failures_total"), patiently).toBeGreaterThan(dropped);
  });
});
