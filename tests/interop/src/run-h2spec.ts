import { Background, report } from "@quorate/tests-harness";
import { createListener, GrpcServices, systemPorts } from "@quorate/transport";
import { goDirectory, testTls } from "./fixtures.js";

/** Cases of RFC 7540 that RFC 9113 has given up with its priorities (section 5.3): parsed and dropped here. */
const givenUp: ReadonlySet<string> = new Set([
  "Sends HEADERS frame that depend on itself",
  "Sends PRIORITY frame that depend on itself",
]);

/** Runs h2spec against an HTTP/2 site over TLS. A case of `givenUp` may fail. */
export async function runH2spec(): Promise<void> {
  // Answers take a moment: h2spec breaks rules on streams that it believes open, and a stream that was answered already is not.
  const http = async (request: Request): Promise<Response> => {
    await new Promise((resolve) => setTimeout(resolve, 60));
    return new Response(`a body of some length, for ${(await request.text()).length} bytes`);
  };
  const limits = { maxConcurrentStreams: 100 }; // one case goes over it
  const listener = createListener({ services: new GrpcServices(), http, tls: testTls, limits }, systemPorts());
  const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
  const args = ["tool", "h2spec", "-h", "127.0.0.1", "-p", String(port), "-t", "-k", "-o", "2"];
  const h2spec = new Background(["go", ...args], { cwd: goDirectory, env: process.env });
  await h2spec.ended;
  await listener.stop({ graceMs: 0 });
  if (!/\d+ tests, \d+ passed/.test(h2spec.log)) report("h2spec runs", h2spec.log);
  const [cases = "", details = ""] = h2spec.log.split("Failures:");
  for (const [, mark, title = ""] of cases.matchAll(/([✔×]) \d+: (.*)/g)) {
    if (mark === "✔") report(`h2spec: ${title}`);
    else if (!givenUp.has(title)) report(`h2spec: ${title}`, details);
  }
}
