/** Starts the test service, plain and over TLS, and lets the Go client run every case against both; then h2spec against an HTTP/2 site. */
import { Background, isInstalled, report, skipSuite } from "@quorate/tests-harness";
import { createListener, systemPorts, type TlsOptions } from "@quorate/transport";
import { fixture, goDirectory, testTls } from "./fixtures.js";
import { runH2spec } from "./run-h2spec.js";
import { testServices } from "./test-service.js";

async function runCases(title: string, tls: TlsOptions | undefined): Promise<void> {
  const listener = createListener({ services: testServices(), ...(tls === undefined ? {} : { tls }) }, systemPorts());
  const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
  const args = ["run", ".", "-address", `127.0.0.1:${port}`, ...(tls === undefined ? [] : ["-ca", fixture("ca.crt")])];
  const client = new Background(["go", ...args], { cwd: goDirectory, env: process.env });
  if ((await client.ended) !== 0) report(`${title}: the client`, client.log);
  for (const line of client.lines) if (line.startsWith("ok ")) report(`${title}: ${line.slice(3)}`);
  await listener.stop({ graceMs: 1000 });
  const { streams, heldBytes, queuedBytes } = listener.stats();
  const isClean = streams === 0 && heldBytes === 0 && queuedBytes === 0;
  report(`${title}: nothing is still held`, ...(isClean ? [] : [JSON.stringify(listener.stats())]));
}

if (!isInstalled("go")) skipSuite("interop", "go is not installed");
await runCases("plain", undefined);
await runCases("tls", testTls);
await runH2spec();
