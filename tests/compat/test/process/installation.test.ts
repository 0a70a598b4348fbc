import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { request } from "node:http";
import { createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { findFreePort } from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";
import { checkout, InstalledCopy } from "./installed-copy.js";

const limitMs = 120_000;
const password = "purple-walrus";

async function startMember(copy: InstalledCopy, flags: readonly string[] = [], wrapper: readonly string[] = []) {
  const url = `http://127.0.0.1:${await findFreePort()}`;
  const secureUrl = `https://127.0.0.1:${await findFreePort()}`;
  const peerUrl = `http://127.0.0.1:${await findFreePort()}`;
  const words = [
    ...[`--listen-client-urls=${url},${secureUrl}`, `--advertise-client-urls=${url}`, "--auto-tls", "--bcrypt-cost=4"],
    ...[`--listen-peer-urls=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`, "--name=one", ...flags],
  ];
  return { ...(await copy.start(words, "successfully notified init daemon", wrapper)), url, secureUrl };
}

async function page(url: string): Promise<string> {
  const response = await fetch(url);
  expect(response.status, url).toBe(200);
  return response.text();
}

/** Uses each part of a member that is loaded on first use, or that depends on the version of Node. */
async function useEverything(copy: InstalledCopy, { url, secureUrl }: { url: string; secureUrl: string }) {
  const ctl = (...words: string[]): string => copy.command("quoratectl", `--endpoints=${url}`, ...words);
  // Enough to start the log thread and the store thread.
  const large = JSON.stringify({ key: btoa("large"), value: btoa("x".repeat(500_000)) });
  for (let count = 0; count < 10; count++) {
    expect((await fetch(`${url}/v3/kv/put`, { method: "POST", body: large })).status).toBe(200);
  }

  const headers = { connection: "Upgrade, HTTP2-Settings", upgrade: "h2c", "http2-settings": "AAMAAABk" };
  const offer = request(`${url}/v3/kv/put`, { method: "POST", headers, agent: false });
  const [response] = await once(offer.end(JSON.stringify({ key: btoa("a"), value: btoa("1") })), "response");
  expect(await text(response)).toContain('"revision":"12"');

  const socket = new WebSocket(`${url.replace("http", "ws")}/v3/watch`);
  await once(socket, "open");
  socket.send(JSON.stringify({ create_request: { key: btoa("a") } }));
  expect((await once(socket, "message"))[0].data).toContain('"created":true');
  socket.close();

  expect(copy.command("quoratectl", `--endpoints=${secureUrl}`, "--insecure-skip-tls-verify", "get", "a")).toBe(
    "a\n1\n",
  );
  expect(await page(`${url}/console/`)).toBe("the console");
  expect(await page(`${url}/metrics`)).toMatch(/^go_memstats_heap_alloc_bytes [1-9]/m);
  expect(await page(`${url}/debug/vars`)).toMatch(/"heapUsed":[1-9]/);
  ctl("defrag");
  ctl("snapshot", "save", "backup.db");
  expect(JSON.parse(copy.command("quorateutl", "snapshot", "status", "backup.db", "-w", "json")).revision).toBe(12);

  const post = (path: string, body: unknown) =>
    fetch(`${url}/v3/auth/${path}`, { method: "POST", body: JSON.stringify(body) });
  await post("user/add", { name: "root", password });
  await post("user/grant", { user: "root", role: "root" });
  await post("enable", {});
  expect(() => ctl("get", "a")).toThrow("user name is empty");
  expect(ctl("--user=root", "--password", password, "get", "a")).toBe("a\n1\n");
}

/** A collector of OTLP over gRPC. `received` resolves at the next call of a service whose name has this word. */
async function startCollector() {
  const server = createServer();
  server.on("sessionError", () => {}); // a member is killed after its test
  server.on("stream", (stream: ServerHttp2Stream, headers) => {
    stream.on("error", () => {});
    stream.resume().respond({ "content-type": "application/grpc", "grpc-status": "0" }, { endStream: true });
    server.emit(String(headers[":path"]).split(".")[3] ?? "");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { address, received: (word: "trace" | "metrics") => once(server, word) };
}

/** Runs a command as a user without a passwd entry, in a mount namespace where `/proc` and `/sys` are empty. */
const bare = [
  ...["unshare", "--map-root-user", "--mount", "sh", "-c"],
  'mount -t tmpfs none /proc && mount -t tmpfs none /sys && mount --bind /dev/null /etc/passwd && exec "$@"',
  "sh",
];
const canBeBare = spawnSync("unshare", [...bare.slice(1), "true"]).status === 0;

describe("an installed member", { timeout: limitMs }, () => {
  it("serves, and exports traces and metrics, after its installation was removed", async () => {
    const [copy, collector] = [new InstalledCopy(), await startCollector()];
    const member = await startMember(copy, [
      ...["--enable-distributed-tracing", "--distributed-tracing-sampling-rate=1000000"],
      ...[`--distributed-tracing-address=${collector.address}`, `--metrics-export-address=${collector.address}`],
      "--metrics-export-interval=1s",
    ]);
    copy.remove();
    const exported = Promise.all([collector.received("trace"), collector.received("metrics")]);
    await useEverything(copy, member);
    expect(await member.stop()).toBe("SIGTERM");
    await exported;
  });

  it("serves from front threads after its installation was replaced, and shows no password", async () => {
    const copy = new InstalledCopy();
    const member = await startMember(copy, ["--front-threads=1", "--enable-pprof", "--discovery-password", password]);
    copy.replace();
    const shown = [await page(`${member.url}/debug/vars`), await page(`${member.url}/debug/pprof/cmdline`)];
    if (existsSync("/proc/self")) shown.push(readFileSync(`/proc/${member.pid}/cmdline`, "latin1"));
    for (const one of shown) expect(one).toMatch(/--discovery-password\W+\*\*\*/);
    await useEverything(copy, member);
    const cacheNames = () => readdirSync(join(copy.work, "cache"), { recursive: true, encoding: "utf8" });
    await expect.poll(() => cacheNames().join("\n"), { timeout: 30_000 }).toMatch(/compose-.*\.code$/m);
    expect(await member.stop()).toBe("SIGTERM");
    const cached = readdirSync(join(copy.work, "cache"), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => readFileSync(join(entry.parentPath, entry.name), "latin1"));
    expect(cached.length).toBeGreaterThan(0);
    expect([...shown, ...member.lines, ...cached].filter((one) => one.includes(password))).toEqual([]);
  });

  it("verifies client certificates in a front thread after its installation was removed", async () => {
    const copy = new InstalledCopy();
    const fixture = (name: string): string => join(checkout, "apps/ctl/test/fixtures", name);
    const { secureUrl } = await startMember(copy, [
      ...[`--cert-file=${fixture("server.crt")}`, `--key-file=${fixture("server.key")}`],
      ...[`--trusted-ca-file=${fixture("ca.crt")}`, "--client-cert-auth", "--front-threads=1"],
    ]);
    copy.remove();
    const tls = [`--cacert=${fixture("ca.crt")}`, `--cert=${fixture("client.crt")}`, `--key=${fixture("client.key")}`];
    const patient = ["--dial-timeout=60s", "--command-timeout=60s"];
    expect(copy.command("quoratectl", `--endpoints=${secureUrl}`, ...tls, ...patient, "put", "a", "1")).toBe("OK\n");
  });

  it("refuses passwords, and serves all else, where bcrypt has no native library", async () => {
    const copy = new InstalledCopy();
    const scope = join(copy.root, "node_modules/@node-rs");
    for (const name of readdirSync(scope))
      if (name.startsWith("bcrypt-")) rmSync(join(scope, name), { recursive: true });
    const endpoints = `--endpoints=${(await startMember(copy)).url}`;
    expect(() => copy.command("quoratectl", endpoints, "user", "add", "a:b")).toThrow(
      "check that @node-rs/bcrypt is installed",
    );
    expect(copy.command("quoratectl", endpoints, "put", "a", "1")).toBe("OK\n");
  });

  // Some systems do not let users create namespaces.
  it.skipIf(!canBeBare)("serves without /proc, /sys, HOME and a passwd entry (needs mount namespaces)", async () => {
    const copy = new InstalledCopy();
    const member = await startMember(copy, [], bare);
    copy.replace();
    await useEverything(copy, member);
    expect(await member.stop()).toBe("SIGTERM");
  });
});

describe("an installed gRPC proxy", { timeout: limitMs }, () => {
  it("serves after its installation was removed", async () => {
    const copy = new InstalledCopy();
    const member = await startMember(copy);
    const address = `127.0.0.1:${await findFreePort()}`;
    const words = ["grpc-proxy", "start", `--endpoints=${member.url}`, `--listen-addr=${address}`];
    const proxy = await copy.start(words, "successfully notified init daemon");
    copy.remove();
    expect(copy.command("quoratectl", `--endpoints=${address}`, "put", "a", "1")).toBe("OK\n");
    expect(await page(`http://${address}/proxy/metrics`)).toContain("etcd_grpc_proxy_");
    expect(await proxy.stop()).toBe("SIGTERM");
  });
});
