import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { request as secureRequest } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Client, createClient } from "@quorate/client";
import { RaftpbEntry, RaftpbMessage, RaftpbMessageType as Type } from "@quorate/proto";
import {
  checkoutLauncher,
  eventually,
  findFreePort,
  isInstalled,
  issueCertificate,
  makeCertificates,
  memberBinary,
  MemberProcess,
  openssl,
} from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";
import { randomRequests } from "./random-requests.js";

const etcdProgram = process.env.PEER_ETCD ?? "etcd";
const seed = Number(process.env.SEED ?? 1);
const testMs = 180_000;

type Running = Readonly<{ process: MemberProcess; client: Client; peerUrl: string }>;
type Plan = Readonly<{ name: string; peerPort: number; peerUrl: string }>;

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-etcd-peers-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

async function plan(name: string, scheme = "http"): Promise<Plan> {
  const peerPort = await findFreePort();
  return { name, peerPort, peerUrl: `${scheme}://127.0.0.1:${peerPort}` };
}

async function start(
  own: Plan,
  all: readonly Plan[],
  flags: readonly string[],
  binary?: string,
  environment?: Record<string, string>,
): Promise<Running> {
  const { name, peerPort, peerUrl } = own;
  const process = await MemberProcess.prepare({
    name,
    peerPort,
    binary,
    environment,
    flags: [
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=${all.map((one) => `${one.name}=${one.peerUrl}`).join()}`,
      // An election on a busy machine would lose proposals, which the tests count.
      "--election-timeout=5000",
      ...flags,
    ],
  });
  const client = createClient({ endpoints: process.clientUrl });
  onTestFinished(async ({ task }) => {
    client.close();
    await process.dispose();
    if (task.result?.state === "fail") console.log(`log of ${name}:\n${process.log.slice(-6000)}`);
  });
  process.start();
  await process.waitForPort(peerPort);
  return { process, client, peerUrl };
}

/** One etcd, and a Quorate member that has joined it as learner and was promoted. */
async function mixedPair(shared: readonly string[] = [], own: readonly string[] = []) {
  const scheme = shared.length === 0 ? "http" : "https";
  const [first, second] = [await plan("etcd", scheme), await plan("quorate", scheme)];
  const etcd = await start(first, [first], shared, etcdProgram);
  await eventually(() => etcd.client.text.put("before", "1"));
  await eventually(async () => expect(await page(etcd, "/version")).not.toContain("not_decided"));
  await etcd.client.cluster.add([second.peerUrl], { isLearner: true });
  const joining = ["--initial-cluster-state=existing", "--migrate-from-etcd", ...shared, ...own];
  const quorate = await start(second, [first, second], joining);
  await eventually(async () => expect(await quorate.client.text.get("before", { serializable: true })).toBeDefined());
  const id = await idOf(quorate);
  await eventually(() => etcd.client.cluster.promote(id));
  await eventually(() => quorate.client.text.get("before"));
  return { etcd, quorate };
}

const page = async ({ process }: Running, path: string): Promise<string> =>
  (await fetch(process.clientUrl + path)).text();
const idOf = async ({ client }: Running): Promise<bigint> => (await client.maintenance.status()).header.memberId;

function postHeaders(from: bigint, cluster: bigint): Record<string, string> {
  return {
    "x-server-from": from.toString(16),
    "x-server-version": "3.4.23",
    "x-etcd-cluster-id": cluster.toString(16),
  };
}

async function handOver(from: Running, to: Running): Promise<void> {
  const id = await idOf(to);
  await eventually(async () => {
    if ((await from.client.maintenance.status()).leader !== id) await from.client.maintenance.moveLeader(id);
    for (const { client } of [from, to]) expect((await client.maintenance.status()).leader).toBe(id);
  });
}

/** Each write is applied once, and a read at the other member sees it. */
async function expectReplication(one: Running, other: Running): Promise<void> {
  for (const [writer, reader] of [
    [one, other],
    [other, one],
  ] as const) {
    const before = (await eventually(() => reader.client.text.read("any"))).header.revision;
    await Promise.all(
      Array.from({ length: 50 }, (_, at) => writer.client.text.put(`key${at}`, "v".repeat(at === 0 ? 1_000_000 : at))),
    );
    expect((await reader.client.text.read("any")).header.revision).toBe(before + 50n);
  }
}

// etcd is not a dependency of the project.
describe.skipIf(!isInstalled(etcdProgram))("a member beside etcd (needs etcd)", { timeout: testMs }, () => {
  it("follows, leads, hands back, reports on its peer and stops when it is removed", async () => {
    const { etcd, quorate } = await mixedPair();
    await expectReplication(etcd, quorate);
    await handOver(etcd, quorate);
    await expectReplication(etcd, quorate);

    const { etcdcluster } = JSON.parse(await page(etcd, "/version")) as { etcdcluster: string };
    expect(await (await fetch(`${quorate.peerUrl}/version`)).json()).toMatchObject({
      etcdserver: etcdcluster,
      etcdcluster,
    });
    expect(await (await fetch(`${quorate.peerUrl}/downgrade/enabled`)).text()).toBe("false");
    const peer = (await idOf(etcd)).toString(16);
    const metrics = await page(quorate, "/metrics");
    expect(metrics).toMatch(new RegExp(`^etcd_network_active_peers\\{.*Remote="${peer}"\\} 1$`, "m"));
    for (const name of ["sent_bytes_total", "received_bytes_total", "round_trip_time_seconds_count"]) {
      expect(metrics).toMatch(new RegExp(`^etcd_network_peer_${name}\\{.*"${peer}"\\} [1-9]`, "m"));
    }
    const diagnose = async () =>
      (await fetch(`${quorate.process.clientUrl}/quorate/v1/diagnosis`, { method: "POST", body: "{}" })).text();
    const diagnosis = await diagnose();
    expect(diagnosis).toContain('"connected":true');
    expect(diagnosis).not.toMatch(/member-away|member-behind|cut-link|"silent":true/);
    const top = await fetch(`${quorate.process.clientUrl}/quorate/v1/usage/top`, { method: "POST", body: "{}" });
    expect(await top.text()).toContain('"not_reporting":"etcd or a member under repair"');

    await handOver(quorate, etcd);
    await etcd.process.stop("SIGKILL");
    await eventually(async () => expect(await diagnose()).toContain("member-away"));
    etcd.process.start();
    await eventually(() => quorate.client.text.put("after", ""));
    await handOver(quorate, etcd);
    const id = await idOf(quorate);
    await eventually(() => etcd.client.cluster.remove(id));
    expect((await quorate.process.exit).code).toBe(0);
    expect(quorate.process.log).toContain("permanently removed");
  });

  // The machine's openssl makes the certificates.
  it.skipIf(!isInstalled("openssl"))("does so with peer TLS and API threads (needs openssl)", async () => {
    const directory = temporaryDirectory();
    const { ca, cert, key } = makeCertificates(directory);
    issueCertificate(directory, "other", { key: "member.key" });
    issueCertificate(directory, "revoked", { key: "member.key", subject: "/CN=member" });
    writeFileSync(join(directory, "index"), "");
    writeFileSync(join(directory, "ca.conf"), "[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\n");
    for (const action of ["-revoke revoked.crt", "-gencrl -crldays 2 -out crl"])
      openssl(directory, `ca -config ca.conf -cert authority.crt -keyfile authority.key ${action}`);
    const tls = [`--peer-cert-file=${cert}`, `--peer-key-file=${key}`, `--peer-trusted-ca-file=${ca}`];
    const checks = ["--peer-client-cert-auth", "--peer-cert-allowed-cn=member"];
    const { etcd, quorate } = await mixedPair(
      [...tls, ...checks],
      ["--front-threads=2", `--peer-crl-file=${join(directory, "crl")}`],
    );
    await expectReplication(etcd, quorate);
    await handOver(etcd, quorate);
    await expectReplication(etcd, quorate);
    await handOver(quorate, etcd);

    const probe = (file?: string) =>
      new Promise((resolve, reject) => {
        const identity = file === undefined ? {} : { cert: readFileSync(file), key: readFileSync(key) };
        const options = { ca: readFileSync(ca), agent: false, ...identity };
        secureRequest(`${quorate.peerUrl}/raft/probing`, options, (response) => resolve(response.resume().statusCode))
          .on("error", reject)
          .end();
      });
    expect(await probe(cert)).toBe(200);
    await expect(probe()).rejects.toThrow();
    for (const name of ["other.crt", "revoked.crt"]) await expect(probe(join(directory, name))).rejects.toThrow();
  });

  it("refuses bad messages and goes on, as follower and as leader", async () => {
    const { etcd, quorate } = await mixedPair();
    const [from, to] = [await idOf(etcd), await idOf(quorate)];
    const { clusterId } = (await etcd.client.maintenance.status()).header;
    const headers = postHeaders(from, clusterId);
    const post = async (path: string, body: Uint8Array) =>
      (await fetch(quorate.peerUrl + path, { method: "POST", headers, body: Buffer.from(body) })).status;
    const entry = (hex: string, more = {}) => [RaftpbEntry.create({ Data: Buffer.from(hex, "hex"), ...more })];
    for (const [leader, other] of [
      [etcd, quorate],
      [quorate, etcd],
    ] as const) {
      await handOver(other, leader);
      const status = await quorate.client.maintenance.status();
      const [term, index] = [BigInt(status.raftTerm), BigInt(status.raftIndex)];
      const next = { Term: term, Index: index + 1n };
      const messages: Partial<RaftpbMessage>[] = [
        { type: Type.MsgHeartbeat, term, commit: 1_000_000n },
        { type: Type.MsgHeartbeat, term: 2n ** 63n },
        { type: Type.MsgAppResp, term, index: 1_000_000n },
        { type: Type.MsgApp, term, logTerm: term, index, entries: entry("", { Term: term, Index: index + 5n }) },
        { type: Type.MsgApp, term, logTerm: term, index, commit: index + 1n, entries: entry("ffff", next) },
        { type: Type.MsgProp },
        { type: Type.MsgProp, entries: entry("ffff") },
        { type: Type.MsgProp, entries: entry("a206020801" + "82e20900") },
        { type: Type.MsgProp, entries: entry("a206020801" + "22020aff") },
        { type: Type.MsgProp, entries: entry("0801", { Type: 1 }) },
        { type: Type.MsgProp, entries: entry("", { Type: 2 }) },
        { type: Type.MsgReadIndex },
        { type: Type.MsgSnap, term },
        { type: Type.MsgHup, term },
        { type: Type.MsgTimeoutNow, term, to: from },
      ];
      for (const [at, message] of messages.entries()) {
        const bytes = RaftpbMessage.encode({ from, to, ...message });
        expect([at, await post("/raft", bytes)]).toEqual([at, 400]);
        expect([at, await post("/raft/snapshot", bytes)]).toEqual([at, 400]);
      }
      await expectReplication(etcd, quorate);
    }
    expect([etcd.process.unexpectedExit, quorate.process.unexpectedExit]).toEqual([undefined, undefined]);
  });

  it(`applies or refuses every random proposal (SEED=${seed})`, async () => {
    const only = await plan("only");
    const member = await start(only, [only], [], etcdProgram, { ETCD_MIGRATE_FROM_ETCD: "true" });
    await eventually(() => member.client.text.put("before", "1"));
    await eventually(async () => expect(await page(member, "/version")).not.toContain("not_decided"));
    const { members } = await member.client.cluster.add([(await plan("absent")).peerUrl], { isLearner: true });
    const from = members.find(({ isLearner }) => isLearner)?.id ?? 0n;
    await member.process.stop();
    member.process.replaceBinary(memberBinary());
    member.process.start();
    await eventually(() => member.client.text.put("after", "1"));
    const { clusterId, memberId: to } = (await member.client.maintenance.status()).header;
    const headers = postHeaders(from, clusterId);
    const statuses = new Set<number>();
    for (const Data of randomRequests(seed, Number(process.env.RUNS ?? 800))) {
      const body = RaftpbMessage.encode({ type: Type.MsgProp, from, to, entries: [RaftpbEntry.create({ Data })] });
      statuses.add((await fetch(`${only.peerUrl}/raft`, { method: "POST", headers, body: Buffer.from(body) })).status);
    }
    expect([...statuses].sort()).toEqual([204, 400]);
    await eventually(async () => expect(await page(member, "/readyz/linearizable_read")).toBe("ok\n"));
    expect(member.process.unexpectedExit).toBeUndefined();
  });

  it("names the setting when etcd dials an ordinary member, and does not make etcd exit", async () => {
    const all = [await plan("etcd"), await plan("quorate")] as const;
    const quorate = await start(all[1], all, []);
    await eventually(() => expect(quorate.process.log).toContain("added remote peer"));
    const etcd = await start(all[0], all, [], etcdProgram);
    await eventually(() => expect(quorate.process.log).toMatch(/refused a peer that runs etcd.*--migrate-from-etcd/));
    expect(etcd.process.isRunning).toBe(true);
  });

  it("names the setting when an ordinary member dials etcd", async () => {
    const all = [await plan("etcd"), await plan("quorate")] as const;
    const quorate = await start(all[1], all, []);
    await eventually(() => expect(quorate.process.log).toContain("added remote peer"));
    await start(all[0], [all[0]], [], etcdProgram);
    await eventually(() => expect(quorate.process.log).toMatch(/refused a peer that runs etcd.*--migrate-from-etcd/));
  });
});

/** The sources of the bundle's files that a member has run. It compiles each of them as a `Script`. */
async function loadedSources(flags: readonly string[]): Promise<readonly string[]> {
  const probe = join(temporaryDirectory(), "probe.cjs");
  writeFileSync(
    probe,
    `const vm = require("node:vm");
    vm.Script = class extends vm.Script {
      constructor(text, options) {
        super(text, options);
        require("node:fs").appendFileSync(__filename + ".log", options?.filename + "\\n");
      }
    };`,
  );
  await using member = await MemberProcess.launch({
    binary: checkoutLauncher,
    flags,
    environment: { NODE_OPTIONS: `--require=${probe}` },
  });
  await member.waitForLog("ready to serve client requests");
  await fetch(`${member.peerUrl}/raft/probing`);
  return readFileSync(`${probe}.log`, "utf8")
    .split("\n")
    .map((path) => `${path}.places.json`)
    .filter((path) => existsSync(path))
    .flatMap((path) => (JSON.parse(readFileSync(path, "utf8")) as { sources: string[] }).sources);
}

it("loads etcd's peer protocol only with the setting", { timeout: testMs }, async () => {
  // Every member has the few files by which a feature registers with the core.
  const isEtcdSide = (source: string): boolean =>
    /\/etcd-peers\/|\/features\/src\/migration\/(?!(feature|rpcs|load-migration)\.)|\/rafthttp\/(?!load-rafthttp)/.test(
      source,
    );
  const [ordinary, withSetting] = await Promise.all([loadedSources([]), loadedSources(["--migrate-from-etcd"])]);
  expect(ordinary.some((source) => source.includes("/compose."))).toBe(true);
  expect(ordinary.filter(isEtcdSide)).toEqual([]);
  // Nor does an ordinary member load continuous backup or the S3 SDK.
  expect(
    ordinary.filter((source) => /\/backup\/(?!(feature|rpcs|backup-port)\.)|@aws-sdk|@smithy/.test(source)),
  ).toEqual([]);
  expect(withSetting.filter(isEtcdSide).join()).toMatch(/mixed-network/);
});
