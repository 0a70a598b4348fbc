import { describe, expect, it } from "vitest";
import { createMetrics } from "../src/index.js";

async function expose(exemplars: readonly { value: number; atMs: number; traceId: string }[]): Promise<string[]> {
  const metrics = createMetrics({ grpcMethods: [] });
  const { etcd } = metrics;
  for (const { value } of exemplars) etcd.etcd_server_request_duration_seconds.with("Put", "true").observe(value);
  etcd.etcd_server_request_duration_seconds.with("Txn", "true").observe(0.5);
  etcd.etcd_server_learner_promote_successes.add();
  etcd.etcd_server_leader_changes_seen_total.add();
  const labels = { type: "Put", success: "true" };
  const family = "etcd_server_request_duration_seconds";
  metrics.exemplarsFrom(() => exemplars.map((one) => ({ family, labels, ...one })));
  return (await metrics.expose({ withOwn: true, isOpenMetrics: true })).split("\n");
}

describe("OpenMetrics", () => {
  it("has the newest request of each bucket as its exemplar, and none elsewhere", async () => {
    const lines = await expose([
      { value: 0.003, atMs: 5000, traceId: "older" },
      { value: 0.0035, atMs: 6500, traceId: "newer" },
      { value: 100, atMs: 7000, traceId: "slowest" },
    ]);
    const name = "etcd_server_request_duration_seconds_bucket";
    expect(lines.filter((line) => line.includes(" # "))).toEqual([
      `${name}{success="true",type="Put",le="0.004"} 2 # {trace_id="newer"} 0.0035 6.500`,
      `${name}{success="true",type="Put",le="+Inf"} 3 # {trace_id="slowest"} 100 7.000`,
    ]);
  });

  it("does not declare a counter under the name of another family", async () => {
    const metrics = createMetrics({ grpcMethods: [] });
    metrics.own("quorate_bytes", { type: "gauge", help: "Now.", labels: [] }).with();
    metrics.own("quorate_bytes_total", { type: "counter", help: "In all.", labels: [] }).with();
    const text = await metrics.expose({ withOwn: true, isOpenMetrics: true });
    expect(text.match(/(?<=^# TYPE quorate_)bytes.*/gm)).toEqual(["bytes gauge", "bytes_total unknown"]);
  });

  it("calls a counter by its name without _total, keeps the names of samples, and says where it ends", async () => {
    const lines = await expose([]);
    expect(lines).toContain("# TYPE etcd_server_leader_changes_seen counter");
    expect(lines).toContain("etcd_server_leader_changes_seen_total 1");
    expect(lines).toContain("# TYPE etcd_server_learner_promote_successes unknown");
    expect(lines).toContain("etcd_server_learner_promote_successes 1");
    expect(lines.slice(-2)).toEqual(["# EOF", ""]);
  });
});
