import { DiskUsageResponse } from "@quorate/proto";
import { DiskUsageReport } from "@quorate/proto/internal";
import { describe, expect, it } from "vitest";
import { type FakeSettings, runFake } from "../fake-process-io.js";

const key = Buffer.from("/a\x1b[2J\n\xff/", "latin1");
const total = { prefix: key, keys: 12n, liveBytes: 3000n, historyBytes: 40_000n, storedBytes: 25_000n };
const report = DiskUsageReport.create({
  revision: 7n,
  total,
  prefixes: [total],
  largestKeys: [{ key, truncated: false, liveBytes: 900n }],
  databaseBytes: 50_000n,
  quotaBytes: 100_000n,
});
const member: FakeSettings = {
  onStream(stream, message) {
    if (message === undefined) return;
    stream.respond(DiskUsageResponse.encode({ percent: 40 }));
    stream.respond(DiskUsageResponse.encode({ percent: 100, report }));
    stream.end();
  },
};

describe("du", () => {
  it("prints keys as text", async () => {
    const stdout = String.raw`KEYS    LIVE  HISTORY  STORED  QUOTA  PREFIX
  12  3.0 kB    40 kB   25 kB  25.0%  /a\x1b[2J\n\xff/
  12  3.0 kB    40 kB   25 kB  25.0%  (total)

 LIVE  LARGEST KEYS
900 B  /a\x1b[2J\n\xff/

Revision 7. The whole database, with its free space, takes 50 kB, 50.0% of the 100 kB quota.
`;
    expect(await runFake(["du"], member)).toMatchObject({ exitCode: 0, stdout, stderr: "" });
  });

  it("shows progress on a terminal, apart from the JSON", async () => {
    const run = await runFake(["du", "-w", "json"], { ...member, isShown: true, env: { TERM: "xterm" } });
    expect(run.stderr).toContain("scanning, 40%");
    expect(JSON.parse(run.stdout).prefixes).toMatchObject([{ prefix: key.toString("base64"), live_bytes: 3000 }]);
  });

  it("says what to do about etcd or an older member", async () => {
    const run = await runFake(["du"], {
      onStream: (stream) => stream.end({ status: 12, message: "unknown service", wasSent: true }),
    });
    expect(run).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("quorateutl du FILE") });
  });

  it.each(["--depth=0", "--limit=1001", "--largest-keys=-1"])("refuses %s", async (flag) => {
    expect((await runFake(["du", flag], member)).stderr).toContain(`${flag.split("=")[0]} must be from`);
  });
});
