// Cluster settings and quotas in real processes: beside 0.7.0, through a rollback, and through every kind of restore.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { oldestPeerCommit, releasedBinaryOrSkip } from "@quorate/tests-chaos";
import { Cluster, eventually, MemberProcess, memberBinary, until } from "@quorate/tests-harness";
import { ask, assertRefused, ctl, runTool } from "../witness/two-members.ts";

const released = releasedBinaryOrSkip(oldestPeerCommit, "settings beside 0.7.0");
const etcd = process.env.ETCD_BINARY ?? "/usr/bin/etcd";
const within = { withinMs: 120_000 };

const put = (member: MemberProcess, key: string, value = "v") => ask(member, (client) => client.text.put(key, value));
const serves = (member: MemberProcess) => eventually(() => ask(member, (client) => client.text.get("a")), within);

async function quotaMetric({ clientUrl }: MemberProcess): Promise<number> {
  const page = await (await fetch(`${clientUrl}/metrics`)).text();
  return Number(/^etcd_server_quota_backend_bytes (\S+)/m.exec(page)?.[1]);
}

const hasQuota = (member: MemberProcess, bytes: number) =>
  eventually(async () => assert.equal(await quotaMetric(member), bytes), within);

async function startAs(member: MemberProcess, binary: string): Promise<void> {
  member.replaceBinary(binary);
  member.start();
  await serves(member);
}

test("a cluster with settings and quotas rolls back, and a member that missed changes gets them after its upgrade", async () => {
  await using cluster = await new Cluster({ size: 3, flags: ["--quota-backend-bytes=50000000"] }).launch();
  const [m1, m2, m3] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
  for (const member of cluster.members) await serves(member);
  assert.match(await ctl(m1, "config", "set", "quota-backend-bytes", "1GiB", "log-level=warn"), /Before a rollback/);
  await hasQuota(m3, 2 ** 30);

  // 0.7.0 replays the first change from its log, and gets the later ones from the leader.
  await m3.stop("SIGKILL");
  await serves(m1);
  await ctl(m1, "config", "set", "quota-backend-bytes=3GiB");
  await ctl(m1, "quota", "set", "/app/", "--keys=5");
  await startAs(m3, released);
  await put(m3, "written by 0.7.0");
  const hashOf = async (member: MemberProcess) => (await ask(member, (client) => client.maintenance.hashKv())).hash;
  await eventually(async () => assert.equal(await hashOf(m3), await hashOf(m1)), within);
  assert.equal(await quotaMetric(m3), 50_000_000);
  await assertRefused(m1, /member m3 runs 0\.7\.0/, "config", "set", "log-level", "debug");
  await assertRefused(m1, /member m3 runs 0\.7\.0/, "quota", "set", "/other/", "--keys=5");
  await assertRefused(m3, /has no cluster settings/, "config", "list");
  await ctl(m2, "config", "unset", "log-level");
  const { output } = await runTool("quoratectl", `--endpoints=${m1.clientUrl}`, "--command-timeout=30s", "diagnose");
  assert.match(output, /m3 runs 0\.7\.0\S*, which ignores the cluster's settings and quotas/);
  assert.match(output, /^Setting quota-backend-bytes=3221225472 \(cluster, at m[12], m[12]\)$/m);

  await m3.stop("SIGTERM");
  await assertRefused(m1, /member m3 runs 0\.7\.0/, "quota", "set", "/other/", "--keys=5");
  await startAs(m3, memberBinary());
  await hasQuota(m3, 3 * 2 ** 30);
  assert.equal(await ctl(m3, "config", "list"), await ctl(m1, "config", "list"));
  assert.match(await ctl(m3, "quota", "list"), /\/app\//);
});

test("every thread follows the settings, and snapshots and the backup keep them", async () => {
  let putSpans = 0;
  await using collector = createServer(async (request, response) => {
    putSpans += ((await text(request)).match(/"name":"etcdserverpb.KV\/Put"/g) ?? []).length;
    response.end("{}");
  });
  await once(collector.listen(0, "127.0.0.1"), "listening");
  await using source = await MemberProcess.prepare({});
  const path = (name: string): string => join(source.directory, name);
  const archive = `file://${path("archive")}`;
  mkdirSync(path("archive"));
  const flags = [
    "--quota-backend-bytes=1000000",
    "--front-threads=1",
    `--backup-url=${archive}`,
    "--backup-max-lag=200ms",
    "--enable-distributed-tracing",
    `--distributed-tracing-address=http://127.0.0.1:${(collector.address() as AddressInfo).port}`,
  ];
  await using member = await MemberProcess.prepare({
    flags,
    environment: { OTEL_EXPORTER_OTLP_PROTOCOL: "http/json" },
  });
  member.start();
  await member.waitForLog("uploaded a base snapshot");
  await serves(member);
  assert.match(
    member.log,
    /effective settings.*"quota-backend-bytes":"1000000 \(flag\)".*"log-level":"info \(default\)"/,
  );
  const large = () => put(member, "large", randomBytes(150_000).toString("base64"));
  await assert.rejects(async () => {
    for (let n = 0; n < 20; n++) await large();
  }, /database space exceeded/);
  await until("the alarm", async () => (await ctl(member, "alarm", "list")).includes("NOSPACE"), within);
  assert.match(await ctl(member, "config", "set", "quota-backend-bytes", "1GiB"), /alarm is disarmed/);
  await large();
  await ctl(member, "quota", "set", "/app/", "--keys=5");

  const debugLines = (): number => member.log.match(/"level":"debug".*KV\/Put/g)?.length ?? 0;
  assert.deepEqual([debugLines(), putSpans], [0, 0]);
  await ctl(member, "config", "set", "log-level=debug", "distributed-tracing-sampling-rate=1000000");
  await put(member, "traced");
  await until("a debug line and a span", () => debugLines() === 1 && putSpans > 0, within);
  await ctl(member, "config", "unset", "log-level", "distributed-tracing-sampling-rate");
  await put(member, "last");

  for (const format of ["etcd", "sqlite"]) await ctl(member, "snapshot", "save", `--format=${format}`, path(format));
  await member.stop("SIGTERM");
  assert.deepEqual([debugLines(), putSpans], [1, 1]);
  // The other tests need only the server of that release.
  execFileSync("pnpm", ["run", "build", "--filter=@quorate/ctl"], { cwd: join(released, "../.."), stdio: "pipe" });
  // 0.7.0 skips the changes in the archive's log, but must not stop at them.
  execFileSync(join(dirname(released), "quorateutl"), ["backup", "verify", archive], { stdio: "pipe" });

  for (const [kind, from] of [
    ["snapshot", path("etcd")],
    ["snapshot", path("sqlite")],
    ["backup", archive],
  ] as const) {
    const dataDir = path(`restored-${randomBytes(4).toString("hex")}`);
    await using restored = await MemberProcess.prepare({ name: "r", flags: [`--data-dir=${dataDir}`] });
    const peer = [`--initial-cluster=r=${restored.peerUrl}`, `--initial-advertise-peer-urls=${restored.peerUrl}`];
    const { succeeded, output } = await runTool(
      "quorateutl",
      kind,
      "restore",
      from,
      `--data-dir=${dataDir}`,
      "--name=r",
      ...peer,
    );
    assert.ok(succeeded, output);
    restored.start();
    await serves(restored);
    assert.match(restored.log, /"quota-backend-bytes":"1073741824 \(cluster\)".*"log-level":"info \(default\)"/, from);
    assert.equal(await quotaMetric(restored), 2 ** 30, from);
    assert.match(await ctl(restored, "quota", "list"), /\/app\//, from);
  }

  await using real = await MemberProcess.prepare({ binary: etcd });
  // etcd 3.4 has no etcdutl.
  const tool = ["etcdutl", "etcdctl"].map((name) => join(dirname(etcd), name)).find(existsSync) ?? "etcdutl";
  const peer = [`--initial-cluster=default=${real.peerUrl}`, `--initial-advertise-peer-urls=${real.peerUrl}`];
  execFileSync(tool, ["snapshot", "restore", path("etcd"), `--data-dir=${real.directory}/data`, ...peer], {
    stdio: "pipe",
  });
  real.start();
  await serves(real);
  assert.equal((await ask(real, (client) => client.text.get("last")))?.value, "v");
  await put(real, "written by etcd");
});
