// Networks and settings with which etcd members reach each other, and Quorate members would not.
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer as createHttpServer, request } from "node:http";
import { connect, createServer, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { findFreePort } from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  etcdBinary,
  expectHealthy,
  type Host,
  type Hosts,
  hasEtcd,
  launchHosts,
  prepareHosts,
  runTool,
  startAll,
} from "./site.js";

const [migrate, auto, verify] = ["--migrate-from-etcd", "--peer-auto-tls", "--peer-client-cert-auth"];
const clusterOf = (hosts: readonly Host[]) =>
  `--initial-cluster=${hosts.map(({ name, peerUrl }) => `${name}=${peerUrl}`)}`;

function check({ clientUrl }: Host): Promise<string> {
  return runTool("quoratectl", `--endpoints=${clientUrl}`, "migration", "check").catch(({ stdout }) => stdout);
}

async function prepareTls(size: number, binary?: string): Promise<Hosts> {
  const hosts = await prepareHosts(size);
  for (const host of hosts) Object.assign(host, { binary, peerUrl: host.peerUrl.replace("http", "https") });
  for (const host of hosts) host.firstFlags = [clusterOf(hosts), `--listen-peer-urls=${host.peerUrl}`, auto];
  return hosts;
}

/** Puts an HTTP/1.1 proxy at the host's peer URL. @returns a function that makes it forward TCP. */
async function putBehindProxy(host: Host): Promise<() => void> {
  const port = await findFreePort();
  const http = createHttpServer((incoming, response) => {
    const { method, url: path, headers } = incoming;
    const onward = request({ host: "127.0.0.1", port, method, path, headers, agent: false }, (result) => {
      response.writeHead(result.statusCode ?? 502, result.headers).flushHeaders();
      result.on("error", () => response.destroy()).pipe(response);
    });
    incoming.pipe(onward).on("error", () => response.destroy());
    response.on("close", () => onward.destroy());
  });
  let forward = (socket: Socket): unknown => http.emit("connection", socket);
  const proxy = createServer((socket) => forward(socket));
  await once(proxy.listen(Number(new URL(host.peerUrl).port), "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  host.firstFlags = [clusterOf(host.all), `--listen-peer-urls=http://127.0.0.1:${port}`];
  return () => {
    forward = (socket) => pipeline(socket, connect(port, "127.0.0.1"), socket, () => {});
  };
}

it("refuses to verify generated peer certificates, but only where peers would use them", async () => {
  const hosts = await prepareTls(2);
  for (const flags of [[verify, hosts[0].joinFlag], [verify]]) {
    expect((await hosts[0].rejection(...flags)).error).toContain(`${auto} cannot be combined with ${verify}`);
  }
  await startAll(hosts, "--peer-cert-allowed-cn=peer");
  await startAll(await prepareTls(1), verify);
  await startAll(await prepareHosts(2), auto, verify);
});

it("names the HTTP proxy that keeps a new cluster from forming, which forms once that forwards TCP", async () => {
  const hosts = await prepareHosts(2);
  const repairs = await Promise.all(hosts.map(putBehindProxy));
  for (const host of hosts) await host.start();
  await hosts[0].process?.waitForLog("the peer URL responds in HTTP/1.1 instead of HTTP/2");
  await hosts[0].process?.waitForLog("an HTTP proxy may be in between");
  for (const repair of repairs) repair();
  await hosts[0].put("red");
  await expectHealthy(hosts);
});

it("makes no check of a migration where the flag is set but no etcd runs", async () => {
  const [first] = await launchHosts(1);
  const [, joiner] = await prepareHosts(2);
  await putBehindProxy(joiner);
  await first.ctl("member", "add", "m2", "--learner", `--peer-urls=${joiner.peerUrl}`);
  const cluster = `--initial-cluster=m1=${first.peerUrl},m2=${joiner.peerUrl}`;
  const process = await joiner.start(migrate, "--initial-cluster-state=existing", cluster);
  await process.waitForLog("now serving peer/client/metrics");
});

it("leaves no log directory after a first start that fails, or while it waits to join", async () => {
  const [host] = await prepareHosts(2);
  for (const flag of ["--initial-cluster-state=existing", `--join=${host.clientUrl}`, "--wal-dir=/proc/none"]) {
    await host.start(flag);
    await host.failure();
    expect(existsSync(host.path("wal")), flag).toBe(false);
  }
  const joining = await host.start(host.joinFlag);
  await joining.waitForLog("waiting to join the cluster");
  await joining.stop("SIGKILL");
  expect(existsSync(host.path("wal"))).toBe(false);
});

// `.ci/run tools` installs it.
describe.skipIf(!hasEtcd())("a migration (needs etcd)", () => {
  /** Expects a refusal that leaves the directory to etcd. */
  async function refusedSwap(host: Host, ...flags: string[]): Promise<string> {
    host.binary = undefined;
    const { error } = await host.rejection(migrate, ...flags);
    host.binary = etcdBinary;
    await startAll([host]);
    return error;
  }

  async function swapAll(hosts: Hosts, ...flags: string[]): Promise<void> {
    await hosts[0].put("red");
    for (const host of hosts) {
      host.binary = undefined;
      await startAll([host], migrate, ...flags);
      expect(host.process?.log).not.toContain("cannot check from this host");
    }
    await expectHealthy(hosts);
  }

  it("is refused behind an HTTP proxy, and works once that forwards TCP", async () => {
    const hosts = await prepareHosts(2);
    const repairs = await Promise.all(hosts.map(putBehindProxy));
    for (const host of hosts) host.binary = etcdBinary;
    await startAll(hosts);
    expect((await check(hosts[0])).match(/^unsafe +peers .* HTTP proxy/gm)).toHaveLength(2);
    expect(await refusedSwap(hosts[1])).toContain(`${hosts[1].peerUrl} leads through a reverse proxy`);
    for (const repair of repairs) repair();
    expect(await check(hosts[0])).toMatch(/^ok +peers/m);
    await swapAll(hosts);
    expect(await check(hosts[0])).toMatch(/^ok +peers/m);
  });

  it("is refused for a new member behind an HTTP proxy, which joins once that forwards TCP", async () => {
    const [etcd] = await launchHosts(1, etcdBinary);
    const [, joiner] = await prepareHosts(2);
    const repair = await putBehindProxy(joiner);
    await etcd.ctl("member", "add", "m2", "--learner", `--peer-urls=${joiner.peerUrl}`);
    const flags = [
      migrate,
      "--initial-cluster-state=existing",
      `--initial-cluster=m1=${etcd.peerUrl},m2=${joiner.peerUrl}`,
    ];
    expect((await joiner.rejection(...flags)).error).toContain(`${joiner.peerUrl} leads through a reverse proxy`);
    repair();
    await startAll([joiner], ...flags);
    expect(await joiner.ctl("get", "colour", "--consistency=s")).toContain("red");
  });

  it("tests the URL in the member list, which the settings need not name", async () => {
    const hosts = await prepareHosts(2);
    const [first, second] = hosts;
    await putBehindProxy(second);
    const direct = second.firstFlags?.at(-1)?.split("=")[1];
    for (const host of hosts) host.binary = etcdBinary;
    await startAll(hosts);
    expect(await refusedSwap(second, `--initial-advertise-peer-urls=${direct}`)).toContain(second.peerUrl);
    await second.ctl("member", "update", await first.idOf(second), `--peer-urls=${direct}`);
    await swapAll(hosts);
  });

  it("is refused with certificate authentication that etcd ignores, and works without it", async () => {
    const hosts = await prepareTls(2, etcdBinary);
    await startAll(hosts, verify);
    expect(await refusedSwap(hosts[1], verify)).toContain(`${auto} cannot be combined`);
    expect((await check(hosts[0])).match(/^\w+ +peers +\w+/gm)?.join()).toMatch(/^unsafe +peers +m1,note +peers +m2$/);
    await swapAll(hosts);
  });

  it("does not look at the peer settings of a single member", async () => {
    const hosts = await prepareTls(1, etcdBinary);
    await startAll(hosts, verify);
    await swapAll(hosts, verify);
  });
});
