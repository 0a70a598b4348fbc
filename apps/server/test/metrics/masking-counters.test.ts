import { createMetrics } from "@quorate/telemetry";
import { expect, it } from "vitest";
import { observeCore } from "../../src/metrics/observe-core.js";
import { clusters } from "../support/clusters.js";
import { faulty } from "../support/faulty-cluster.js";

const mustStart = clusters();

it("counts a write that was lost with the leader and proposed again, and no other", async () => {
  const metrics = createMetrics({ grpcMethods: [] });
  const observer = observeCore(metrics);
  const { harness, leader, followers, around } = await faulty(await mustStart({ observe: () => observer }));
  const put = () => harness.must(followers[0], "KV/Put", { key: "k" });
  await put();
  around(leader, { isCut: true });
  await put();
  expect(await put()).toMatchObject({ header: { revision: 4n } });
  const counter = (await metrics.read()).find(({ name }) => name === "quorate_reproposed_writes_total");
  expect(counter?.values).toMatchObject([{ value: 1 }]);
});
