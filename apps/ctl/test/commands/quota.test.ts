import { QuotaResponse, QuotaSetRequest } from "@quorate/proto";
import { PrefixQuota } from "@quorate/proto/internal";
import { describe, expect, it } from "vitest";
import { runFake } from "../fake-process-io.js";

describe("quota", () => {
  it.each([
    [["--bytes", "200MiB", "--keys", "100000"], 209_715_200n, 100_000n],
    [["--keys", "0"], 0n, -1n],
    [["--bytes", "0"], -1n, 0n],
  ])("set %j sends its limits, and prints the warnings", async (flags, bytesLimit, keysLimit) => {
    const requests: QuotaSetRequest[] = [];
    const answer = (request: Uint8Array): Uint8Array => {
      requests.push(QuotaSetRequest.decode(request));
      return QuotaResponse.encode({ warnings: ["Nothing compacts."] });
    };
    const result = await runFake(["quota", "set", "/app/", ...flags], { answers: { "/quoratepb.Quota/Set": answer } });
    expect(result).toMatchObject({
      exitCode: 0,
      stdout: "Quota of /app/ set.\n",
      stderr: "Warning: Nothing compacts.\n",
    });
    expect(requests).toMatchObject([{ bytesLimit, keysLimit }]);
  });

  it.each([
    [["/app/"], "expected --bytes, --keys or both"],
    [["--keys", "1"], "expected one prefix"],
    [["/app/", "--bytes", "lots"], "--bytes: expected a size"],
    [["/app/", "--keys=-1"], "--keys must not be negative"],
  ])("set %j is rejected", async (words, message) => {
    const { exitCode, stderr } = await runFake(["quota", "set", ...words], { answers: {} });
    expect(stderr).toContain(message);
    expect(exitCode).not.toBe(0);
  });

  it("lists the use, and marks estimates", async () => {
    const quotas = [
      PrefixQuota.create({ keysLimit: 10n, keys: 9n, measuring: true }),
      PrefixQuota.create({ prefix: Buffer.from("/app/"), bytesLimit: 4000n, usedBytes: 1000n, dataBytes: 800n }),
    ];
    const answers = { "/quoratepb.Quota/List": () => QuotaResponse.encode({ quotas }) };
    expect((await runFake(["quota", "list"], { answers })).stdout.split("\n")).toEqual([
      "  USED   LIMIT   DATA  KEYS  KEY LIMIT  FULL  PREFIX",
      "  ~0 B       -   ~0 B     9         10   90%  (all keys)",
      "1.0 kB  4.0 kB  800 B     0          -   25%  /app/",
      "~ marks an estimate, while the member reads its database.",
      "",
    ]);
  });
});
