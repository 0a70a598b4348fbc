import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type ClientHttp2Session, connect, createSecureServer, createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo, Server } from "node:net";
import { text } from "node:stream/consumers";
import { RealRandom, silentLogger } from "@quorate/common";
import { findFreePort, until } from "@quorate/tests-harness";
import { expect, it, onTestFinished } from "vitest";
import { TcpGateway } from "../../src/proxy/tcp/tcp-gateway.js";

const pem = (name: string) =>
  readFileSync(new URL(`../../../../packages/transport/test/fixtures/${name}`, import.meta.url), "utf8");
const tls = { ca: pem("ca.crt"), cert: pem("server.crt"), key: pem("server.key") };
const speed = 10;
const clock = {
  monotonicMs: () => speed * performance.now(),
  wallMs: Date.now,
  after(delayMs: number, run: () => void) {
    const timer = setTimeout(run, delayMs / speed);
    return { cancel: () => clearTimeout(timer) };
  },
};

/** Responds to gRPC calls as its state says, and to GET with its priority. */
async function startMember(priority: number, isTls: boolean) {
  const server: Server = isTls ? createSecureServer({ ...tls, requestCert: true }) : createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const member = { host: "127.0.0.1", port, priority, weight: 0, state: "serving", probes: 0, connections: 0 };
  server.on("connection", () => member.connections++);
  server.on("stream", (stream: ServerHttp2Stream, headers: Record<string, string>) => {
    stream.on("error", () => {}).resume();
    if (headers[":method"] === "GET") return void stream.end(`${priority}`);
    member.probes++;
    if (member.state === "silent") return;
    if (member.state === "closing") return stream.session?.destroy();
    const reason = member.state === "learner" ? "rpc not supported for learner" : "no leader";
    const rejection = { "grpc-status": 14, "grpc-message": `etcdserver: ${reason}` };
    stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
    stream.once("wantTrailers", () =>
      stream.sendTrailers(member.state === "serving" ? { "grpc-status": 0 } : rejection),
    );
    stream.end(Buffer.alloc(5));
  });
  return member;
}

async function started({ isTls = false, hasCertificate = false } = {}) {
  const routes = [await startMember(0, isTls), await startMember(1, isTls)] as const;
  const listen = { host: "127.0.0.1", port: await findFreePort() };
  const gateway = new TcpGateway(
    { listen, routes, retryMs: 3_600_000, certificate: () => (hasCertificate ? tls : {}) },
    { clock, random: new RealRandom(), logger: silentLogger },
  );
  await gateway.start();
  onTestFinished(() => gateway.stop());
  const open = () =>
    connect(`${isTls ? "https" : "http"}://127.0.0.1:${listen.port}`, { ...tls, servername: "localhost" }).on(
      "error",
      () => {},
    );
  const openAtFirst = () =>
    until("a connection to the first member", async () => {
      const session = open();
      return (await memberOf(session)) === "0" && session;
    });
  return { routes, open, openAtFirst };
}

const memberOf = (session: ClientHttp2Session) => text(session.request());

it.each([
  ["leaderless", false],
  ["silent", false],
  ["leaderless", true],
])(
  "sends no new client to a %s member until it serves again, and closes no connection (TLS: %s)",
  async (state, isTls) => {
    const { routes, open, openAtFirst } = await started({ isTls, hasCertificate: isTls });
    const session = await openAtFirst();
    routes[0].state = state;
    await until("a connection to the second member", async () => (await memberOf(open())) === "1");
    await new Promise<void>((resolve) => clock.after(8_000, resolve));
    expect([await memberOf(session), await memberOf(open())]).toEqual(["0", "1"]);
    routes[0].state = "serving";
    await openAtFirst();
  },
);

it.each(["leaderless", "learner", "closing"])("keeps a leaderless member beside a %s one", async (state) => {
  const { routes, open, openAtFirst } = await started();
  const session = await openAtFirst();
  routes[0].state = "leaderless";
  routes[1].state = state;
  const enough = routes[0].probes + 6;
  await until("failed probes", () => routes[0].probes >= enough);
  expect(await memberOf(session)).toBe("0");
  expect(await memberOf(open())).toMatch(/^[01]$/);
});

it("uses members that reject its probes, and stops sending those", async () => {
  const { routes, openAtFirst } = await started({ isTls: true });
  const session = await openAtFirst();
  await until("three rounds without a probe", async () => {
    const before = routes[0].connections;
    await new Promise<void>((resolve) => clock.after(6_000, resolve));
    return routes[0].connections === before;
  });
  expect([routes[0].probes, await memberOf(session)]).toEqual([0, "0"]);
});
