import { existsSync, readdirSync } from "node:fs";
import { rpcs } from "@quorate/client";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { startCluster } from "../../src/embed/index.js";
import { scratchDirectory } from "../lifecycle/process/scratch.js";
import { clientOf, stopped } from "./support.js";

describe("an embedded cluster", () => {
  it("repairs a member in a new thread, within the same run", async () => {
    const cluster = stopped(await startCluster({ size: 2 }));
    const member = await cluster.leader();
    const client = clientOf(member);
    await client.text.put("a", "1");
    await client.call(rpcs.repair, { memberId: member.id });
    const repairs = async () => (await client.call(rpcs.integrityStatus, {})).members[0]?.integrity?.repairs;
    await vi.waitFor(async () => expect(await repairs()).toBe(1n), { timeout: 30_000 });
    expect([(await client.text.get("a"))?.value, member.isRunning]).toEqual(["1", true]);
  });

  it("elects new leaders after isolate and kill, and catches up after heal and restart", async () => {
    const cluster = stopped(await startCluster({ size: 3 }));
    const first = await cluster.leader();
    await clientOf(cluster).text.put("a", "1");
    const atFirst = clientOf(first);
    expect((await atFirst.text.get("a"))?.value).toBe("1");

    await cluster.isolate(first.index);
    const second = await cluster.leader();
    expect(second).not.toBe(first);
    await clientOf(second).text.put("a", "2");
    expect((await atFirst.text.get("a", { serializable: true }))?.value).toBe("1");
    await expect(atFirst.text.get("a", { timeoutMs: 200 })).rejects.toThrow();

    await second.kill();
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    await expect(cluster.leader({ timeoutMs: 50 })).rejects.toThrow("1 of 3 members are running and not isolated");
    vi.useRealTimers();
    await cluster.heal();
    await clientOf(await cluster.leader()).text.put("b", "3");
    expect((await atFirst.text.get("a"))?.value).toBe("2");
    await second.restart();
    expect((await clientOf(second).text.get("b"))?.value).toBe("3");

    await expect(cluster.isolate(3)).rejects.toThrow("an index from 0 to 2");
    await cluster[Symbol.asyncDispose]();
    expect(cluster.members.filter(({ isRunning, dataDir }) => isRunning || existsSync(dataDir))).toEqual([]);
  });

  it("starts again from its directory with authentication, and reports a removed member", async () => {
    const onError = vi.fn();
    const options = {
      dataDir: scratchDirectory(),
      rootPassword: "secret",
      bcryptCost: 4,
      strictReconfigCheck: false,
      onError,
    };
    const credentials = { user: "root", password: "secret" };
    const before = stopped(await startCluster(options));
    for (const member of before.members)
      await expect(clientOf(member).text.get("a")).rejects.toThrow("user name is empty");
    await clientOf(before, { credentials }).text.put("a", "1");
    await before.stop();
    await expect(startCluster({ ...options, size: 5 })).rejects.toThrow("holds a cluster of 3 members, not 5");

    const cluster = stopped(await startCluster(options));
    const leader = await cluster.leader();
    const client = clientOf(leader, { credentials });
    const removed = cluster.members.find((member) => member !== leader) ?? leader;
    await client.cluster.remove(removed.id);
    const error = await removed.ended;
    expect(error?.code).toBe("member/removed");
    expect(onError.mock.calls).toEqual([[error, removed]]);
    expect((await client.text.get("a"))?.value).toBe("1");
  });

  it("leaves nothing behind when one member cannot start", async () => {
    const temporary = scratchDirectory();
    vi.stubEnv("TMPDIR", temporary);
    onTestFinished(() => void vi.unstubAllEnvs());
    const started = startCluster({ size: 2, member: (index) => (index === 1 ? { logFormat: "xml" } : {}) });
    await expect(started).rejects.toThrow('member "member-1" cannot start: unknown log format: xml');
    expect(readdirSync(temporary)).toEqual([]);
    await expect(startCluster({ size: 0 })).rejects.toThrow("size must be a positive integer");
  });
});
