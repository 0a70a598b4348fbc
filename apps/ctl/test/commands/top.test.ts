import { TopRequest, TopResponse } from "@quorate/proto";
import { Load, MemberLoad } from "@quorate/proto/internal";
import { describe, expect, it } from "vitest";
import { topLines } from "../../src/commands/top-forms.js";
import { type FakeResponse, type FakeSettings, runFake } from "../fake-process-io.js";

const prefix = Buffer.from("/a\x1b[2J\xff/", "latin1");
const load = Load.create({ requests: 1200n, sentBytes: 180_000n, watchers: 3n, memberName: "a", sharePpm: 425_000 });
const client = { name: "eve\n", address: "10.0.0.7", userAgent: "app\x9b2J\u202e", load, prefix };
const report = TopResponse.create({
  windowUs: 60_000_000n,
  members: [
    MemberLoad.create({ memberName: "a", load, timelinePpm: [0, 0, 0, 0, 1_000_000, 0] }),
    MemberLoad.create({ memberName: "b", notReporting: "etcd or a member under repair" }),
  ],
  clients: [client],
  prefixes: [{ prefix, load }],
});
const encoded = TopResponse.encode(report);
const rejection = (status: number, message: string): FakeResponse => ({ status, message, wasSent: true });
const responding = (respond: () => FakeResponse): FakeSettings => ({ answers: { "/quoratepb.Insight/Top": respond } });
const member = responding(() => encoded);
const terminal = { isShown: true, env: { TERM: "xterm" } };

describe("top", () => {
  it("prints one report in a pipe, with control characters escaped", async () => {
    expect((await runFake(["top"], member)).stdout).toBe(`The 60 s until 1970-01-01T00:00:00Z

 TIME  REQ/S  IN/S   OUT/S  WATCHERS  MEMBER  LAST 15 MINUTES
42.5%     20   0 B  3.0 kB         3  a       ▁█
    -      -     -       -         -  b
    not reporting: etcd or a member under repair

 TIME  REQ/S  IN/S   OUT/S  WATCHERS  MEMBER  CLIENT
42.5%     20   0 B  3.0 kB         3  a
    eve\\n@10.0.0.7 (app\\u009b2J\\u202e) on /a\\x1b[2J\\xff/

 TIME  REQ/S  IN/S   OUT/S  WATCHERS  MEMBER  PREFIX
42.5%     20   0 B  3.0 kB         3  a       /a\\x1b[2J\\xff/
`);
  });

  it.each([
    ["--write-out=json", 0],
    ["--write-out=table", 0],
    ["--once", 0],
    ["--ago=5m", 300],
  ])("prints one report of a minute on a terminal with %s", async (flag, agoSeconds) => {
    const { requests, stdout } = await runFake(["top", flag], { ...member, ...terminal });
    const sent = requests.map(({ message }) => TopRequest.decode(message));
    expect(sent).toEqual([{ windowSeconds: 60, agoSeconds, limit: 10 }]);
    expect(stdout).toContain("10.0.0.7");
    expect(stdout).not.toContain("\x1b");
  });

  it("redraws on a terminal, also through an outage, until it is refused", async () => {
    const responses = [encoded, rejection(4, "context deadline exceeded"), encoded];
    let at = 0;
    const after = (delayMs: number, run: () => void) => {
      const isRefresh = delayMs === 2000;
      if (isRefresh) at++;
      const timer = setTimeout(run, isRefresh ? 0 : delayMs);
      return { cancel: () => clearTimeout(timer) };
    };
    const { stdout, stderr } = await runFake(["top", "--dial-timeout=9s"], {
      ...responding(() => responses[at] ?? rejection(7, "etcdserver: permission denied")),
      ...terminal,
      clock: { nowMs: () => performance.now(), after },
    });
    const frames = stdout.split("\x1b[H").slice(1);
    expect(frames.map((frame) => frame.includes("Not up to date"))).toEqual([false, true, false]);
    expect(frames[1]).toContain("10.0.0.7");
    expect(stderr).toContain("permission denied");
  });

  it("fits the height of the terminal", () => {
    const lines = topLines({ ...report, clients: Array(50).fill(client) }, 22, 120);
    expect([lines.length, lines.at(-2)]).toEqual([22, expect.stringContaining("PREFIX")]);
  });

  it.each([40, 80, 132])("fits %i columns and the height, and cuts nothing off", (columns) => {
    const memberName = "ip-10-0-113-27.eu-central-1.compute.internal";
    const long = { ...client, load: { ...load, memberName }, prefix: Buffer.from("/registry/pods".repeat(9)) };
    const lines = topLines({ ...report, clients: Array(50).fill(long) }, 40, columns);
    expect(lines.filter((line) => line.length > columns)).toEqual([]);
    expect(lines.length).toBeLessThanOrEqual(40);
    for (const text of [memberName, String(long.prefix)])
      expect(lines.map((line) => line.trim()).join("")).toContain(text);
  });

  it("counts two columns for a Chinese character", () => {
    const name = "配置服务注册中心".repeat(6);
    const lines = topLines({ ...report, prefixes: [{ prefix: Buffer.from(name), load }] }, 40, 80);
    expect(lines.filter((line) => /\p{Script=Han}/u.test(line)).map((line) => line.trim())).toEqual([
      name.slice(0, 38),
      name.slice(38),
    ]);
  });

  it("says what to do about etcd or an older member", async () => {
    const etcd = responding(() => rejection(12, "unknown service"));
    expect(await runFake(["top"], etcd)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("another endpoint"),
    });
  });

  it.each(["--window=0", "--window=16m", "--ago=15m", "--ago=-1s", "--limit=101"])("refuses %s", async (flag) => {
    expect((await runFake(["top", flag], member)).stderr).toMatch(new RegExp(`${flag.split("=")[0]}.* must`));
  });
});
