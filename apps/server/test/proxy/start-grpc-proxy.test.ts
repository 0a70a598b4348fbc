import { RealClock } from "@quorate/common";
import { SimulatedRandom } from "@quorate/testkit";
import { findFreePort } from "@quorate/tests-harness";
import { expect, describe, it, onTestFinished } from "vitest";
import type { ProcessContext } from "../../src/lifecycle/process/daemon.js";
import { startGrpcProxy } from "../../src/proxy/start-grpc-proxy.js";
import { readFlags } from "../../src/proxy/flags/flag-table.js";
import { grpcProxyFlags } from "../../src/proxy/flags/flags.js";

/** What the proxy asks a member for its page of metrics with, when it was started with these flags. */
async function asksWith(...words: string[]) {
  const port = await findFreePort();
  const flags = readFlags([`--listen-addr=127.0.0.1:${port}`, ...words], grpcProxyFlags);
  if (flags.kind !== "values") throw new Error(JSON.stringify(flags));
  const asked: unknown[] = [];
  const world: Partial<ProcessContext> = {
    resolveService: async () => [{ name: "one.example.test", port: 2379, priority: 0 }],
    askPeer: async (url, { tls }) => {
      asked.push({ url, tls });
      return { body: "", header: () => undefined };
    },
  };
  const process = { argv: [], memory: () => ({}), fileDescriptorLimit: () => 0, activeResources: () => [] };
  const ports = { clock: new RealClock(), random: new SimulatedRandom(1), wait: () => Promise.resolve(), process };
  const proxy = await startGrpcProxy(flags.values, { ...ports, world: world as ProcessContext, hostname: "here" });
  onTestFinished(() => proxy.stop());
  expect((await fetch(`http://127.0.0.1:${port}/metrics`)).status).toBe(200);
  return asked;
}

describe("startGrpcProxy", () => {
  it("wants the same name in the certificates of discovered members for their pages as for calls", async () => {
    expect(await asksWith("--discovery-srv=example.test")).toMatchObject([
      { url: "https://one.example.test:2379/metrics", tls: { serverName: "example.test", verifiesServer: true } },
    ]);
  });

  it("asks members without a scheme as it calls them", async () => {
    expect(await asksWith("--endpoints=127.0.0.1:1")).toMatchObject([{ url: "http://127.0.0.1:1/metrics" }]);
    expect(await asksWith("--endpoints=127.0.0.1:1", "--insecure-skip-tls-verify")).toMatchObject([
      { url: "https://127.0.0.1:1/metrics", tls: { verifiesServer: false } },
    ]);
  });
});
