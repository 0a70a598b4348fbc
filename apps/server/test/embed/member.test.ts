import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { MemberOptions } from "../../src/embed/api.js";
import { startMember } from "../../src/embed/index.js";
import { flagsOf } from "../../src/embed/setting-options.js";
import { scratchDirectory } from "../lifecycle/process/scratch.js";
import { readCertificateFile } from "../support/certificate-files.js";
import { clientOf, dial, evaluateInThreads, nextWorker, stopped } from "./support.js";

describe("an embedded member", () => {
  it("keeps ports and data across kill and restart, and releases them at stop", async () => {
    const member = stopped(await startMember());
    const client = clientOf(member);
    expect(member.endpoints).toEqual([expect.stringMatching(/^http:\/\/127\.0\.0\.1:\d+$/)]);
    await client.text.put("a", "1");
    expect((await client.cluster.members()).members.map(({ id }) => id)).toEqual([member.id]);

    await member.kill();
    expect([member.isRunning, await member.ended, await dial(member.endpoints[0])]).toEqual([
      false,
      undefined,
      "ECONNREFUSED",
    ]);
    await member.restart();
    expect((await client.text.get("a"))?.value).toBe("1");

    await member[Symbol.asyncDispose]();
    expect([existsSync(member.dataDir), await dial(member.endpoints[0])]).toEqual([false, "ECONNREFUSED"]);
    await expect(member.restart()).rejects.toThrow("stop() is final");
  });

  it("is not started again by a restart that a stop overtakes", async () => {
    const member = stopped(await startMember());
    const restarted = expect(member.restart()).rejects.toMatchObject({ code: "member/start-failed" });
    await member.stop();
    await restarted;
    expect([member.isRunning, existsSync(member.dataDir)]).toEqual([false, false]);
  });

  it("serves TLS with authentication, logs to a file, and keeps a given data directory", async () => {
    const directory = scratchDirectory();
    const [certFile, keyFile, log] = ["cert", "key", "log"].map((name) => join(directory, name)) as [
      string,
      string,
      string,
    ];
    writeFileSync(certFile, readCertificateFile("cert"));
    writeFileSync(keyFile, readCertificateFile("key"));
    const options = { dataDir: join(directory, "data"), certFile, keyFile, logOutputs: [log], bcryptCost: 4 };
    const tls = { ca: { file: certFile } };
    const root = { tls, credentials: { user: "root", password: "first-secret" } };
    const first = stopped(await startMember({ ...options, rootPassword: "first-secret" }));
    expect(first.endpoints[0]).toMatch(/^https:/);
    await expect(clientOf(first, { tls }).text.put("a", "0")).rejects.toThrow("user name is empty");
    await clientOf(first, root).text.put("a", "1");
    await first.stop();
    expect(readFileSync(log, "utf8")).toContain("closed etcd server");
    expect(readFileSync(log, "utf8")).not.toContain("first-secret");

    const second = stopped(await startMember({ ...options, rootPassword: "ignored" }));
    expect((await clientOf(second, root).text.get("a"))?.value).toBe("1");
  });

  it("takes any other setting, with durations as milliseconds or text", async () => {
    expect(
      flagsOf({ corruptCheckTime: 1500, raftReadTimeout: "2s", cors: ["a", "b"], preVote: false, name: undefined }),
    ).toEqual(["--corrupt-check-time=1500ms", "--raft-read-timeout=2s", "--cors=a,b", "--pre-vote=false"]);
    const member = stopped(await startMember({ maxRequestBytes: 1000, frontThreads: 1 }));
    await expect(clientOf(member).text.put("a", "x".repeat(2000))).rejects.toThrow("request is too large");
  });
});

describe("a failed start", () => {
  async function expectRejection(options: MemberOptions, reason: string): Promise<void> {
    const temporary = scratchDirectory();
    vi.stubEnv("TMPDIR", temporary);
    onTestFinished(() => void vi.unstubAllEnvs());
    const worker = nextWorker();
    await expect(startMember(options)).rejects.toMatchObject({
      code: "member/start-failed",
      message: expect.stringContaining(`member "default" cannot start: ${reason}`),
    });
    expect([(await worker).threadId, readdirSync(temporary)]).toEqual([-1, []]);
  }

  it("names an unknown option", () => expectRejection({ datadir: "x" } as MemberOptions, 'unknown option "datadir"'));

  it("names an invalid setting", () => expectRejection({ electionTimeout: 10 }, "--election-timeout[10ms] should be"));

  it("names a port in use", async () => {
    const server = createServer().listen(0, "127.0.0.1");
    onTestFinished(() => void server.close());
    await once(server, "listening");
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const reason = `listen tcp ${address}: bind: address already in use. Stop the program`;
    await expectRejection({ listenClientUrls: `http://${address}` }, reason);
  });

  it("gives up on a data directory that another member uses", async () => {
    const owner = stopped(await startMember());
    await expectRejection({ dataDir: owner.dataDir, startTimeoutMs: 700 }, "not ready after 700 ms");
    await clientOf(owner).text.put("a", "1");
  });
});

describe("a fatal error", () => {
  const throwInCallback = `void process.getBuiltinModule("node:worker_threads").parentPort.once("message", () => {
    setImmediate(() => { throw new Error("broken invariant"); });
  })`;
  const failSyncs = `{
    const fs = process.getBuiltinModule("node:fs");
    fs.fdatasyncSync = fs.fsyncSync = () => { throw Object.assign(new Error("EIO: i/o error, fdatasync"), { code: "EIO" }); };
  }`;

  it("stops only its member, is reported, and allows a restart", async () => {
    const onError = vi.fn();
    const other = stopped(await startMember());
    const worker = nextWorker();
    const member = stopped(await startMember({ name: "faulty", onError }));
    const client = clientOf(member);
    await client.text.put("a", "1");
    await evaluateInThreads(/quorate faulty/, throwInCallback);
    (await worker).postMessage({ kind: "view" });
    const error = await member.ended;
    expect(error).toMatchObject({ code: "member/failed", message: expect.stringContaining("broken invariant") });
    expect(onError.mock.calls).toEqual([[error, member]]);
    expect(await dial(member.endpoints[0])).toBe("ECONNREFUSED");
    await clientOf(other).text.put("a", "2");
    await member.restart();
    expect((await client.text.get("a"))?.value).toBe("1");
  });

  it("is a failed sync, whose write is not acknowledged", async () => {
    const member = stopped(await startMember({ name: "disk", onError: () => {} }));
    await evaluateInThreads(/quorate disk|wal$/, failSyncs);
    const put = fetch(`${member.endpoints[0]}/v3/kv/put`, { method: "POST", body: '{"key":"YQ=="}' });
    await expect(put).rejects.toThrow("fetch failed");
    expect((await member.ended)?.message).toMatch(/member "disk" has stopped: .*sync/);
  });

  it("is the loss of the thread, and a process warning without onError", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const worker = nextWorker();
    const member = stopped(await startMember());
    await (await worker).terminate();
    const error = await member.ended;
    expect(error?.message).toBe('member "default" has stopped: its thread ended with code 1');
    expect(warn.mock.calls).toEqual([[error]]);
  });
});
