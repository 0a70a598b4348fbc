import { expect, it } from "vitest";
import { httpPolicy, listenerPolicy } from "../../src/config/listener-policy.js";
import { readConfig } from "../../src/config/read-config.js";

function configOf(argv: readonly string[]) {
  const runtime = { version: "v24", platform: "linux", architecture: "x64" };
  const result = readConfig({ argv, environment: {}, readFile: () => new Uint8Array(), runtime });
  if (result.kind === "exit") throw new Error(JSON.stringify(result.lines));
  return result.config;
}

const secure = [
  "--listen-client-urls=https://127.0.0.1:1",
  "--advertise-client-urls=https://127.0.0.1:1",
  "--auto-tls",
];

function policiesOf(...flags: string[]) {
  const config = configOf([...secure, ...flags]);
  return config.clientListeners.map((plan) => listenerPolicy(config, "client", plan));
}

it("applies the keep-alive settings over TLS only on a port without HTTP", () => {
  expect(policiesOf()).toMatchObject([{ accepts: "combined", keepAliveOverTls: false }]);
  expect(policiesOf("--listen-client-http-urls=https://127.0.0.1:2")).toMatchObject([
    { accepts: "grpcOnly", keepAliveOverTls: true },
    { accepts: "httpOnly", keepAliveOverTls: false },
  ]);
});

it.each([
  ["--grpc-keepalive-interval=10ms", { keepAliveIntervalMs: 1000 }],
  ["--grpc-keepalive-timeout=0", { keepAliveIntervalMs: 0 }],
  ["--max-concurrent-streams=0", { maxConcurrentStreams: 2 ** 31 - 1 }],
  ["--max-concurrent-streams=4294967295", { maxConcurrentStreams: 2 ** 31 - 1 }],
])("adjusts %s", (flag, limits) => {
  expect(policiesOf(flag)).toMatchObject([{ limits }]);
});

it.each([true, false])("gives gRPC and HTTP the same rule for certificate names: %s", (isOn) => {
  const config = configOf([`--client-cert-auth=${isOn}`]);
  expect([config.auth.authenticatesByCertificate, httpPolicy(config).authenticatesByCertificate]).toEqual([isOn, isOn]);
});
