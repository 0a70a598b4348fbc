import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createSecureServer } from "node:http2";
import type { AddressInfo, Server } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";

const fixture = (name: string): string => join(import.meta.dirname, "../../common/test/fixtures", name);

/** The system's CAs are read once for a process, so each export gets its own. It prints its warnings. */
const program = `
  import { createMetrics, startTracing } from "./dist/index.js";
  import { startMetricsExport } from "./dist/internal.js";
  const [signal, address] = process.argv.slice(1);
  const logger = { warn: (message, { error }) => console.log(message + ": " + error) };
  const options = { address: address || undefined, serviceName: "s", instanceId: "", samplingPerMillion: 1e6, intervalMs: 1e6, wallMs: Date.now };
  const sending = signal === "spans"
    ? await startTracing(options, { logger })
    : await startMetricsExport({ ...options, metrics: createMetrics({ grpcMethods: [] }) }, { logger });
  sending.tracer?.("test").startSpan("one").end();
  await sending.shutdown();
  process.exit();`;

async function exportOnce(signal: "spans" | "metrics", address: string, env: Record<string, string>): Promise<string> {
  const argv = ["--input-type=module", "-e", program, signal, address];
  return (await promisify(execFile)(process.execPath, argv, { cwd: join(import.meta.dirname, ".."), env })).stdout;
}

async function listen(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** Responds to gRPC and HTTP with errors, which show that a request has arrived. */
async function startTlsCollector(): Promise<string> {
  const files = { cert: readFileSync(fixture("member.crt")), key: readFileSync(fixture("member.key")) };
  const server = createSecureServer({ ...files, allowHTTP1: true }, (request, response) => {
    const headers = { "content-type": "application/grpc", "grpc-status": "16", "grpc-message": "no api key" };
    if (request.httpVersionMajor === 2) request.resume().stream.respond(headers, { endStream: true });
    else response.writeHead(401).end();
  });
  return `https://127.0.0.1:${await listen(server)}`;
}

it.each([
  ["spans", "grpc", "no api key"],
  ["metrics", "grpc", "no api key"],
  ["spans", "http/protobuf", "Unauthorized"],
] as const)(
  "sends %s by %s to a collector that the system trusts, and logs its error",
  async (signal, protocol, error) => {
    const env = { SSL_CERT_FILE: fixture("authority.crt"), OTEL_EXPORTER_OTLP_PROTOCOL: protocol };
    expect(await exportOnce(signal, await startTlsCollector(), env)).toMatch(
      new RegExp(`^failed to export ${signal}: .*${error}`),
    );
  },
);

it.each([
  ["an unknown CA", {}, "failed to verify certificate"],
  ["a missing CA file", { OTEL_EXPORTER_OTLP_CERTIFICATE: "/missing.crt" }, "/missing.crt"],
])("logs %s", async (_, env, error) => {
  expect(await exportOnce("metrics", await startTlsCollector(), env)).toContain(error);
});

it("sends spans over HTTP through the proxy", async () => {
  const targets: unknown[] = [];
  const proxy = createServer().on("connect", (request, socket) => {
    targets.push(request.url);
    socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
  });
  const env = { OTEL_EXPORTER_OTLP_PROTOCOL: "http/json", HTTPS_PROXY: `127.0.0.1:${await listen(proxy)}` };
  expect(await exportOnce("spans", "https://collector.invalid", env)).toContain("403");
  expect(targets).toEqual(["collector.invalid:443"]);
});

it.each([
  ["its address", "collector.invalid:4318", {}],
  ["the variable", "", { OTEL_EXPORTER_OTLP_ENDPOINT: "http://collector.invalid:4318" }],
])("has the proxy forward spans to a plain collector from %s, without a tunnel", async (_, address, endpoint) => {
  const requests: unknown[] = [];
  const proxy = createServer((request, response) => {
    requests.push([request.url, request.headers["proxy-authorization"]]);
    request.resume().on("end", () => response.end());
  });
  const HTTP_PROXY = `ann:p%40ss@127.0.0.1:${await listen(proxy)}`;
  expect(
    await exportOnce("spans", address, { OTEL_EXPORTER_OTLP_PROTOCOL: "http/json", HTTP_PROXY, ...endpoint }),
  ).toBe("");
  expect(requests).toEqual([["http://collector.invalid:4318/v1/traces", `Basic ${btoa("ann:p@ss")}`]]);
});
