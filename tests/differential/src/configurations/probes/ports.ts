import { TLSSocket } from "node:tls";
import { responseReader } from "../clients/http1.js";
import { chainOf, dial, type Target } from "../clients/socket.js";
import { certificates } from "../sample.js";
import { finish, type Subject } from "../subject.js";

export const get = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`;
export const endOf = (outcome: string): string => outcome.slice(outcome.lastIndexOf("end:"));

/** How each of `requests` is answered on one connection. */
async function ask(
  target: Target,
  requests: readonly string[],
  { halfCloses } = { halfCloses: false },
): Promise<string> {
  const socket = dial(target, "http/1.1");
  const read = responseReader(socket);
  const outcomes: string[] = [];
  for (const request of requests) {
    socket.write(request);
    if (halfCloses) socket.end();
    outcomes.push(endOf(await read().rest()));
  }
  socket.destroy();
  return outcomes.join(", ");
}

function handshake(target: Target): Promise<string> {
  const socket = dial(target, "h2", "http/1.1");
  return new Promise<string>((resolve) => {
    if (!(socket instanceof TLSSocket)) return resolve("no TLS");
    socket.on("secureConnect", () => resolve(`${socket.getProtocol()} ${socket.alpnProtocol} [${chainOf(socket)}]`));
    socket.on("close", () => resolve("closed"));
  }).finally(() => socket.destroy());
}

/** What each port presents, which certificates it admits, and which protocols it serves. */
export async function probePorts(subject: Subject): Promise<void> {
  const key = { key: Buffer.from("absent") };
  for (const port of ["grpc", "http", "metrics", "peer"] as const) {
    if (port === "http" && subject.setup.httpPort === "shared") continue;
    const target = subject.target(port, "member");
    const page = [get(port === "metrics" ? "/health" : "/version")];
    const observe = (what: string, outcome: string): void => subject.observe(`${port} port: ${what}`, outcome);
    observe("handshake", await handshake(target));
    observe("page", await ask(target, page));
    observe("wrong scheme", await ask({ ...target, tls: target.tls ? undefined : subject.pki.client("member") }, page));
    for (const certificate of target.tls ? certificates : []) {
      const outcome =
        port === "grpc" ? subject.call("Range", key, { certificate }) : ask(subject.target(port, certificate), page);
      observe(`certificate ${certificate}`, await outcome);
    }
    for (const protocol of port === "peer" ? [] : (["grpc", "http1", "http2"] as const)) {
      observe(`call over ${protocol}`, endOf(await finish(subject.open("Range", { protocol }, port), key)));
    }
  }
}

/** The requests of health checks and scripts that write HTTP by hand. */
export async function probeLineEnds(subject: Subject): Promise<void> {
  const bare = "GET /health HTTP/1.1\nHost: localhost\n\n";
  const post = "POST /v3/kv/range HTTP/1.1\nHost: localhost\n";
  const cases = {
    "bare line feeds": [bare, bare],
    "bare line feeds in a later request": [get("/health"), bare],
    "mixed line ends": ["GET /health HTTP/1.0\r\n\n"],
    "bare line feeds before a body": [`${post}Content-Length: 16\n\n{"key":\n\n"YQ=="}`, bare],
    "bare line feeds before chunks": [`${post}Transfer-Encoding: chunked\n\ne\r\n{"key":"YQ=="}\r\n0\r\n\r\n`, bare],
    "bare line feeds between chunks": [`${post}Transfer-Encoding: chunked\n\ne\n{"key":"YQ=="}\n0\n\n`],
    "folded header": ["GET /health HTTP/1.1\r\nHost: localhost\r\nAccept: a,\r\n b\r\n\r\n"],
    "length beside chunks": [
      `${post}Content-Length: 3\nTransfer-Encoding: chunked\n\ne\r\n{"key":"YQ=="}\r\n0\r\n\r\n`,
    ],
  };
  for (const [name, requests] of Object.entries(cases))
    subject.observe(name, await ask(subject.target("http"), requests));
  subject.observe("bare line feeds on the metrics port", await ask(subject.target("metrics"), [bare]));
  subject.observe("half-closed request", await ask(subject.target("http"), [get("/version")], { halfCloses: true }));
}
