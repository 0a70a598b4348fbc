import { createClient } from "@quorate/client";
import { Code, createListener, Metadata, systemPorts } from "@quorate/transport";
import { expect, it, onTestFinished } from "vitest";
import { livenessOnly } from "../../../src/serving/connections/liveness-only.js";

it("refuses a write of Quorate's client as one that has not run, and is then down for it", async () => {
  const listener = createListener({ probes: livenessOnly(), accepts: "http1Only" }, systemPorts());
  const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => listener.stop({ graceMs: 0 }));
  await using client = createClient({ endpoints: `127.0.0.1:${port}`, attemptsMax: 1 });
  await expect(client.text.put("a", "1")).rejects.toMatchObject({ status: Code.Unavailable, mayHaveRun: false });
  await expect(client.text.put("a", "1")).rejects.toMatchObject({ code: "client/unreachable", mayHaveRun: false });
});

const etcdGo = { "user-agent": "grpc-go/1.71.0", "client-api-version": "3.6" };
const statusOf = (fields: object, method: string) =>
  livenessOnly().statusOfOtherCall?.(new Metadata(Object.entries(fields)), `/etcdserverpb.${method}`);

it.each(["KV/Put", "KV/Txn", "KV/Range", "Watch/Watch"])(
  "refuses %s of etcd's Go client with the status that it retries at any size",
  (method) => {
    expect(statusOf(etcdGo, method)).toEqual({ code: Code.Unavailable, message: "there is no connection available" });
  },
);

it.each([
  [{ "user-agent": "grpc-node-js/1.14.0", "client-api-version": "3.7" }, "KV/Put"],
  [{ "user-agent": "grpc-go/1.71.0" }, "KV/Put"],
  [etcdGo, "KV/RangeStream"],
  [etcdGo, "Maintenance/Snapshot"],
])("leaves %j in %s to the retry of its gRPC library", (fields, method) => {
  expect(statusOf(fields, method)).toBeUndefined();
});
