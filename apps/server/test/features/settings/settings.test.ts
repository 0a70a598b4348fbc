import { type LogFields, type LogIndex, type MemberId, silentLogger } from "@quorate/common";
import { AlarmType, SettingsChangeRequest, SettingsResponse } from "@quorate/proto";
import { NamedValueChange } from "@quorate/proto/internal";
import { DataGenerator } from "@quorate/tests-data";
import { Metadata } from "@quorate/transport";
import { assert, describe, expect, it, vi } from "vitest";
import { settingsCatalog } from "../../../src/config/cluster-settings.js";
import type { ClusterHarness } from "../../support/cluster-harness.js";
import { clusters } from "../../support/clusters.js";
import { responseOf } from "../../support/method-codec.js";
import { first, migratingCluster } from "../../support/migrating-cluster.js";
import { backedUpCluster } from "../backup/backed-up-cluster.js";
import * as support from "../integrity/support.js";

const mustStart = clusters();
const { m1, m2, m3 } = support;
const quota = "quota-backend-bytes";
const smallQuota = { quotaBytes: 300_000, reportedQuotaBytes: 300_000 };

/** Changes settings; null unsets one. @returns the error or the notes. */
async function change(harness: ClusterHarness, values: Record<string, string | null>, force = false, at = m1) {
  const set = Object.entries(values).flatMap(([name, value]) => (value === null ? [] : [{ name, value }]));
  const unset = Object.keys(values).filter((name) => values[name] === null);
  const call = harness.begin(at, "Settings/Change", SettingsChangeRequest.encode({ set, unset, force }));
  await harness.cluster.until(() => call.isOver);
  const response = responseOf("Settings/Change", call);
  return "error" in response ? response.error.message : ((response.ok.notes ?? []) as string[]).join(" ");
}

const quotas = (harness: ClusterHarness) =>
  harness.cluster.running.map((id) => harness.member(id).api.state.quotaBytes);
const hasAlarm = (harness: ClusterHarness) => harness.member(m1).state.alarms.isActive(AlarmType.NOSPACE);

/** Writes until the cluster has raised NOSPACE. */
async function fill(harness: ClusterHarness): Promise<void> {
  const data = new DataGenerator(1);
  for (let n = 0; n < 100 && !hasAlarm(harness); n++)
    await harness.ask(m1, "KV/Put", { key: `k${n}`, value: data.token(20_000) });
  await harness.cluster.advance(3000);
}

async function overwrite(harness: ClusterHarness, count: number): Promise<void> {
  for (let n = 0; n < count; n++) await harness.must(m1, "KV/Put", { key: "k", value: `v${n}` });
}

describe("the quota", () => {
  it("lets a full cluster take writes after one change, everywhere, and returns to the flag", async () => {
    const harness = await mustStart({ options: smallQuota });
    await fill(harness);
    expect(await change(harness, { [quota]: "1000" }, true)).toContain(
      "The NOSPACE alarm stays, because member m1 uses",
    );
    expect(await change(harness, { [quota]: "8MiB" }, false, m2)).toMatch(
      /^The NOSPACE alarm is disarmed. Before a rollback/,
    );
    for (const id of [m2, m1, m3]) {
      await harness.must(id, "KV/Put", { key: `more${id}`, value: new DataGenerator(Number(id)).token(100_000) });
      expect(await harness.must(id, "Maintenance/Status", {})).toMatchObject({ dbSizeQuota: 8n << 20n });
      expect(harness.member(id).state.mvcc.owner.limits.quotaBytes).toBe(8 << 20);
    }
    expect(await change(harness, { [quota]: null })).toMatch(/writes would stop, because member m1 uses .* --force/);
    expect(await change(harness, { [quota]: "100kB" })).toContain("writes would stop");
    expect(await change(harness, { [quota]: null }, true)).toBe("");
    await harness.cluster.advance(1000);
    expect(quotas(harness)).toEqual([300_000, 300_000, 300_000]);
    expect(await harness.ask(m1, "KV/Put", { key: "a" })).toMatchObject({ error: { code: 8 } });
  });

  it("is raised while a member is away, whose outdated alarm does not last", async () => {
    const harness = await mustStart({ options: smallQuota });
    await support.makeLeader(harness, m1);
    await fill(harness);
    await support.stop(harness, m3);
    expect(await change(harness, { [quota]: "-1" })).toContain("The NOSPACE alarm is disarmed.");
    expect(await change(harness, { [quota]: null })).toContain("--force");
    const history = vi.spyOn(harness.member(m1).state.alarms, "activate");
    await harness.cluster.finished(harness.cluster.start(m3));
    // This write meets the old quota, since the member has not caught up.
    const early = await harness.ask(m3, "KV/Put", { key: "early", value: "x".repeat(300_000) });
    expect(early).toMatchObject({ error: { code: 8 } });
    await harness.cluster.advance(3000);
    expect(history).toHaveBeenCalled();
    expect(quotas(harness)).toEqual([undefined, undefined, undefined]);
    await harness.must(m3, "KV/Put", { key: "late" });
  });

  it("is not unset without --force if another member's flag is too small or unknown", async () => {
    const harness = await mustStart({ options: (id) => (id === m3 ? { quotaBytes: 1000 } : {}) });
    await change(harness, { [quota]: "1GiB", "log-level": "warn" });
    expect(await change(harness, { [quota]: null })).toContain("member m3 uses");
    await support.stop(harness, m3);
    expect(await change(harness, { [quota]: null })).toContain("member m3 does not respond");
    expect(await change(harness, { "log-level": null })).toBe("");
  });
});

it("starts, changes and stops automatic compaction", async () => {
  const harness = await mustStart({ members: 1 });
  const { mvcc } = harness.member(m1).state;
  await overwrite(harness, 20);
  const byRevision = { "auto-compaction-mode": "revision", "auto-compaction-retention": "5" };
  expect(await change(harness, byRevision)).toContain("all history but the last 5 of 20 revisions");
  expect(await change(harness, { "auto-compaction-retention": "10s" })).toContain("would be deleted in 10s");
  expect(await change(harness, { "auto-compaction-retention": "1h" })).toBe("");
  expect(await change(harness, { "auto-compaction-mode": "revision" }, true)).toContain("change both in one command");
  await change(harness, byRevision, true);
  await harness.cluster.advance(1000);
  expect(mvcc.compactedRevision).toBe(16);

  await change(harness, { "auto-compaction-mode": null, "auto-compaction-retention": "10s" }, true);
  await harness.cluster.advance(8000);
  expect(mvcc.compactedRevision).toBe(16);
  await harness.cluster.advance(3000);
  expect(mvcc.compactedRevision).toBe(21);

  await change(harness, { "auto-compaction-retention": null });
  await overwrite(harness, 5);
  await harness.cluster.advance(30_000);
  expect(mvcc.compactedRevision).toBe(21);
});

it("changes the retention of the running backup", async () => {
  const { harness, target, pass, put } = await backedUpCluster({ members: 1 });
  for (let n = 0; n < 2; n++) {
    await put();
    harness.begin(m1, "Insight/BackupNow", {});
    await pass(2000);
  }
  expect(target.count("base")).toBe(3);
  expect(await change(harness, { "backup-retention-age": "1s" })).toContain("would delete what is older than 1s");
  expect(await change(harness, { "backup-retention-age": "24h" })).toBe("");
  expect(await change(harness, { "backup-retention-count": "1" })).toContain("all but the last 1 base snapshots");
  await change(harness, { "backup-retention-count": "1" }, true);
  await pass(1000);
  expect(target.count("base")).toBe(1);
});

it("refuses bad input with its cause, and changes nothing", async () => {
  const harness = await mustStart({ members: 1 });
  const cases: [name: string, value: string, cause: string][] = [
    ["election-timeout", "5", '"election-timeout" is not a cluster setting; these are quota-backend-bytes, '],
    [quota, "much", "expected a size"],
    [quota, "9223372036854775807", "out of range"],
    [quota, " ", "the value is empty"],
    ["auto-compaction-mode", "daily", "unknown auto-compaction-mode"],
    ["auto-compaction-retention", "7d", "use h, m or s"],
    ["auto-compaction-retention", "-1h", "at least 1s"],
    ["backup-retention-age", "72", "expected a duration"],
    ["backup-retention-age", "-1h", "must not be negative"],
    ["backup-retention-count", "-1", "expected a whole number"],
    ["distributed-tracing-sampling-rate", "1000001", "less than 1000000"],
    ["log-level", "loud", "one of debug, info"],
    ["log-level", "x".repeat(20_000), "longer than"],
  ];
  for (const [name, value, cause] of cases) {
    expect(await change(harness, { "backup-retention-days": "3", [name]: value }, true)).toContain(cause);
  }
  expect(await change(harness, {})).toContain("names no setting");
  expect(harness.member(m1).state.namedValues.version).toBe(0n);
});

it("needs root, and every member logs the author", async () => {
  const lines: [MemberId, LogFields | undefined][] = [];
  const harness = await mustStart({
    logger: (id) => ({
      ...silentLogger,
      warn: (message, fields) => void (message === "set a cluster setting" && lines.push([id, fields])),
    }),
  });
  for (const name of ["root", "app"]) await harness.must(m1, "Auth/UserAdd", { name, password: "pw" });
  await harness.must(m1, "Auth/UserGrantRole", { user: "root", role: "root" });
  await harness.must(m1, "Auth/AuthEnable", {});
  const as = async (name: string) => ({
    metadata: new Metadata([
      ["token", String((await harness.must(m1, "Auth/Authenticate", { name, password: "pw" })).token)],
    ]),
  });
  const request = SettingsChangeRequest.encode({ set: [{ name: "log-level", value: "error" }] });
  for (const method of ["Settings/Change", "Settings/List"]) {
    expect(await harness.ask(m1, method, {}, await as("app"))).toMatchObject({ error: { code: 7 } });
  }
  const call = harness.begin(m1, "Settings/Change", request, await as("root"));
  await harness.cluster.until(() => call.isOver);
  expect(SettingsResponse.decode(call.message as Uint8Array)).toMatchObject({
    settings: [{ name: "log-level", value: "error", source: "cluster", author: "root", localValue: "info" }],
  });
  await harness.level();
  const fields = expect.objectContaining({ name: "log-level", value: "error", "requested-by": "root" });
  expect(new Map(lines)).toEqual(new Map([m1, m2, m3].map((id) => [id, fields])));
});

it("reaches a member after a power failure, a snapshot, a repair and its addition", async () => {
  const levels = new Map<MemberId, string>();
  const local = { texts: { "log-level": "warn" }, hasBackup: false, hasTracing: false };
  const harness = await mustStart({
    options: { ...support.shortLog, catchUpEntries: 2, catchUpBytes: 1 },
    ports: ({ member }) => {
      levels.delete(member);
      return { settingsCatalog: settingsCatalog(local, ({ logLevel }) => levels.set(member, logLevel)) };
    },
  });
  const expectAt = async (id: MemberId, level: string): Promise<void> => {
    await harness.cluster.advance(1000);
    expect([levels.get(id), harness.member(id).api.state.quotaBytes]).toEqual([level, 2 ** 30]);
  };
  await harness.must(m1, "KV/Put", { key: "precious", value: support.value });
  await change(harness, { [quota]: "1GiB", "log-level": "debug" });
  harness.cluster.crash(m2, "power");
  await harness.start(m2);
  await expectAt(m2, "debug");

  await support.stop(harness, m3);
  await change(harness, { "log-level": null });
  for (let n = 0; n < 60; n++)
    await harness.must(m1, "KV/Put", { key: `k${n}`, value: new DataGenerator(n).token(300) });
  await harness.cluster.advance(5000);
  for (const id of [m1, m2]) await harness.cluster.finished(harness.member(id).core.checkpointLog());
  await harness.cluster.finished(harness.cluster.start(m3));
  const install = vi.spyOn(harness.member(m3).state.namedValues, "reload");
  await harness.cluster.advance(3000);
  expect(install).toHaveBeenCalled();
  await expectAt(m3, "warn");

  await support.restartCorrupted(harness, m2);
  await harness.ask(m2, "KV/Range", { key: "precious" });
  await support.expectRepaired(harness, m2);
  await expectAt(m2, "warn");
  await harness.cluster.advance(6000);
  await expectAt(await harness.join(m1, { isLearner: true }), "warn");
});

it("repairs the table of a member that has skipped changes, as 0.7.0 does", async () => {
  const harness = await mustStart();
  await change(harness, { "log-level": "warn" });
  await harness.level();
  const tableOf = (id: MemberId) => new Map(harness.member(id).state.namedValues.all("setting"));
  for (const id of [m2, m3]) vi.spyOn(harness.member(id).state.namedValues, "apply").mockReturnValueOnce();
  await change(harness, { "log-level": null, [quota]: "1GiB" });
  await change(harness, { "backup-retention-days": "3" });
  await harness.level();
  const expected = tableOf(m1);
  expect(tableOf(m2)).not.toEqual(expected);
  await harness.cluster.advance(11_000);
  expect([m1, m2, m3].map(tableOf)).toEqual([expected, expected, expected]);
  expect(quotas(harness)).toEqual([2 ** 30, 2 ** 30, 2 ** 30]);
  const { index } = harness.member(m1).state.mvcc.applied;
  await harness.cluster.advance(11_000);
  expect(harness.member(m1).state.mvcc.applied.index).toBe(index);
});

it("has room for 20,000 values and 4 MiB, and can still replace and remove one then", async () => {
  for (const [count, value] of [
    [19_999, "{}"],
    [1, "x".repeat(4 * 2 ** 20 - 70)],
  ] as const) {
    const harness = await mustStart({ members: 1 });
    const { namedValues } = harness.member(m1).state;
    const changes = Array.from({ length: count }, (_, n) =>
      NamedValueChange.create({ kind: "later", name: Buffer.from(String(n)), value }),
    );
    namedValues.apply({ setBucket() {} }, { changes, wholeVersion: 0n }, 1 as LogIndex);
    expect(await change(harness, { "log-level": "warn" })).toBe("");
    expect(await change(harness, { "backup-retention-days": "3" })).toContain("20000 settings and quotas, with 4 MiB");
    expect(await change(harness, { "log-level": "info" })).toBe("");
    expect(await change(harness, { "log-level": null })).toBe("");
  }
});

it("is refused without a quorum, and has no effect later", async () => {
  const harness = await mustStart();
  await support.stop(harness, m2, m3);
  expect(await change(harness, { "log-level": "warn" })).toMatch(/no quorum|timed out|no leader|another member/);
  await harness.start(m2, m3);
  expect(harness.member(m1).state.namedValues.version).toBe(0n);
});

it("judges a member that is down or being repaired by its last release", async () => {
  const harness = await mustStart();
  const network = harness.networks.get(m1);
  assert(network !== undefined);
  const status = network.status.bind(network);
  const changeBeside = async (capabilities: string[] | undefined): Promise<string> => {
    vi.spyOn(network, "status").mockImplementation((id) => {
      const real = status(id);
      return real && id === m3 ? { ...real, capabilities } : real;
    });
    return change(harness, { "log-level": "warn" });
  };
  await harness.cluster.advance(500);
  expect(await changeBeside([])).toBe("");
  expect(await changeBeside(undefined)).toBe("");
  for (const capabilities of [["leader-lease", "load-reports", "witness"], undefined, []]) {
    expect(await changeBeside(capabilities)).toContain("member m3 runs 0.7.0, and");
  }
});

it("is refused during a migration from etcd", async () => {
  const { harness } = await migratingCluster(mustStart, "3.7.1");
  expect(await change(harness, { "log-level": "warn" }, true, first)).toContain(
    "the migration from etcd is not finished",
  );
});
