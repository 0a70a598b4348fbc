import type { CallOptions } from "@quorate/api/test/fake-call";
import { DiagnoseResponse, DiskUsageRequest, DiskUsageResponse } from "@quorate/proto";
import { DataGenerator } from "@quorate/tests-data";
import { describe, expect, it, vi } from "vitest";
import { clusters } from "../../support/clusters.js";
import { type Ask, guard, logIn } from "../../support/guarded.js";

const mustStart = clusters();
const quotaBytes = 400_000;

async function started() {
  const harness = await mustStart({ members: 1, options: { quotaBytes, reportedQuotaBytes: quotaBytes } });
  const { cluster } = harness;
  const member = await harness.led();
  const { mvcc } = harness.member(member).state;
  const scan = mvcc.usage.bind(mvcc);
  const scans = vi.spyOn(mvcc, "usage");
  const ask: Ask = (method, request, options) => harness.must(member, method, request, options);
  const open = (request: Partial<DiskUsageRequest> = {}, options?: CallOptions) =>
    harness.stream(member, "/quoratepb.Insight/DiskUsage", DiskUsageRequest.encode(request), options);
  return {
    cluster,
    scans,
    ask,
    open,
    delayScans(delayMs: number) {
      scans.mockImplementation(async (...args) => {
        await new Promise<void>((resolve) => cluster.clock.after(delayMs, resolve));
        return scan(...args);
      });
    },
    async du(...args: Parameters<typeof open>) {
      const call = open(...args);
      await cluster.until(() => call.isOver);
      return { status: call.status, responses: call.take().map((message) => DiskUsageResponse.decode(message)) };
    },
    /** Writes until NOSPACE. */
    async fill(keyOf: (n: number) => string) {
      const data = new DataGenerator(1);
      for (let n = 0; "ok" in (await harness.ask(member, "KV/Put", { key: keyOf(n), value: data.token(1900) })); n++) {
        await cluster.advance(50);
      }
      await cluster.advance(1000);
    },
    async findings() {
      const call = harness.begin(member, "Insight/Diagnose", {});
      await cluster.until(() => call.isOver);
      return new Map(DiagnoseResponse.decode(call.message as Uint8Array).findings.map((one) => [one.kind, one]));
    },
  };
}

describe("DiskUsage", () => {
  it("sends progress and then the report, also under NOSPACE", async () => {
    const { du, fill, ask } = await started();
    await fill((n) => `/app/${n % 4 ? "jobs" : "users"}/${n}`);
    const { status, responses } = await du({ prefix: Buffer.from("/app/") });
    expect(status?.code).toBe(0);
    expect(responses.map(({ percent }) => percent)).toEqual([0, 99, 100]);
    const report = responses.at(-1)?.report;
    expect(report?.prefixes.map(({ prefix }) => Buffer.from(prefix).toString())).toEqual(["/app/jobs/", "/app/users/"]);
    const { count } = await ask("KV/Range", { key: "/", rangeEnd: "0", countOnly: true });
    expect(report).toMatchObject({ quotaBytes: 400_000n, total: { keys: BigInt(String(count)), historyBytes: 0n } });
  });

  it("is for root only", async () => {
    const { du, ask } = await started();
    await guard(ask, [{ name: "alice", rights: [] }]);
    expect(await du()).toMatchObject({ status: { code: 3 }, responses: [] });
    expect(await du({}, await logIn(ask, "alice"))).toMatchObject({ status: { code: 7 }, responses: [] });
    expect(await du({}, await logIn(ask, "root"))).toMatchObject({ status: { code: 0 } });
  });

  it("refuses an excessive request and a fifth scan, and cancels the scan of a client that leaves", async () => {
    const { cluster, du, open, scans, delayScans } = await started();
    expect((await du({ depth: 17 })).status).toEqual({ code: 3, message: expect.stringContaining("depth must be") });
    delayScans(1000);
    const calls = [open(), open(), open(), open()];
    expect((await du()).status?.message).toBe("etcdserver: too many requests");
    for (const call of calls) call.cancel();
    await cluster.advance(2000);
    expect(scans.mock.settledResults.map(({ type }) => type)).toEqual(calls.map(() => "rejected"));
    expect((await du()).status?.code).toBe(0);
  });
});

describe("a diagnosis", () => {
  it.each([
    ['"/registry/events/"', "delete", (n: number) => `/registry/${n % 5 ? "events" : "pods"}/${n % 7}/${n}`],
    ['"hot\\x1b[2J"', "history", () => "hot\x1b[2J"],
  ])("names %s when it fills the quota, and scans once", async (prefix, advice, keyOf) => {
    const { fill, findings, scans } = await started();
    await fill(keyOf);
    const found = (await findings()).get("prefix-fills-quota");
    expect(found?.sentence).toContain(`The prefix ${prefix} fills`);
    expect(found?.advice).toContain(advice);
    expect((await findings()).get("prefix-fills-quota")).toEqual(found);
    expect(scans).toHaveBeenCalledOnce();
  });

  it.each([
    ["session:", (n: number) => (n % 5 ? `session:${n}` : `/app/${n}`)],
    ["key", (n: number) => `key${n}`],
    [undefined, (n: number) => `${n % 2 ? "session" : "user"}:${n}`],
  ])("names %s among keys without directories", async (prefix, keyOf) => {
    const { fill, findings } = await started();
    await fill(keyOf);
    expect((await findings()).get("prefix-fills-quota")?.sentence.split('"')[1]).toBe(prefix);
  });

  it("blames nobody while there is room, or when the space is shared evenly", async () => {
    const { ask, fill, findings, scans } = await started();
    await ask("KV/Put", { key: "/only/key", value: "value" });
    expect((await findings()).size).toBe(0);
    expect(scans).not.toHaveBeenCalled();
    await fill((n) => `/${n % 2}/${n}`);
    expect([...(await findings()).keys()]).toEqual(["quota-reached", "near-quota"]);
  });

  it("does not wait for a long scan, and drops its result when the data is gone", async () => {
    const { cluster, ask, fill, findings, delayScans } = await started();
    await fill((n) => `/junk/${n}`);
    delayScans(10_000);
    expect((await findings()).has("measuring-prefixes")).toBe(true);
    await cluster.advance(10_000);
    expect((await findings()).has("prefix-fills-quota")).toBe(true);
    const { header } = await ask("KV/DeleteRange", { key: "/", rangeEnd: "0" });
    await ask("KV/Compact", { revision: (header as { revision: string }).revision, physical: true });
    expect((await findings()).has("prefix-fills-quota")).toBe(false);
    await cluster.advance(10_000);
    expect([...(await findings()).keys()].filter((kind) => kind.includes("prefix"))).toEqual([]);
  });

  it("is given even if the scan fails", async () => {
    const { fill, findings, scans } = await started();
    await fill((n) => `/junk/${n}`);
    scans.mockRejectedValue(new Error("disk I/O error"));
    expect([...(await findings()).keys()]).toEqual(["quota-reached", "near-quota"]);
  });
});
