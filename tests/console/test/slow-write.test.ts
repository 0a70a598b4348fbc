import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { checkoutLauncher, memberBinary } from "@quorate/tests-harness";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { chromiumPath, keepText, openBrowser, takePicture, visit } from "../src/chromium.js";
import { ConsoleCluster } from "../src/cluster.js";

const slowDisk = fileURLToPath(new URL("../src/slow-disk.cjs", import.meta.url));

/** The slow write of docs/troubleshooting.md. Its output is kept in dist/. */
describe("one slow write", () => {
  let cluster: ConsoleCluster;
  let browser: Browser | undefined;
  let leader: number;
  const slowDisks = mkdtempSync(join(tmpdir(), "quorate-slow-"));
  beforeAll(async () => {
    const environment = { NODE_OPTIONS: `--require=${slowDisk}`, SLOW_DISKS: slowDisks };
    cluster = await new ConsoleCluster({ size: 3, binary: checkoutLauncher, environment }).launch();
    browser = chromiumPath === undefined ? undefined : await openBrowser();
    await cluster.put("greeting", "hello");
    let metrics: readonly string[] = [""];
    while (!metrics.every((text) => text.match(/^quorate_peer_connected\{.*name="m\d"\} 1$/gm)?.length === 2)) {
      metrics = await Promise.all(cluster.members.map(({ clientUrl }) => readMetrics(clientUrl)));
    }
    leader = metrics.findIndex((text) => text.includes("\netcd_server_is_leader 1\n"));
    // With one follower away, a majority needs the disk of the other one.
    const [away, slow] = cluster.members.filter((_, at) => at !== leader);
    await away?.stop("SIGKILL");
    writeFileSync(join(slowDisks, String(slow?.pid)), "800");
    ctl("put", "greeting", "a slow hello");
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.[Symbol.asyncDispose]();
    rmSync(slowDisks, { recursive: true });
  });

  const readMetrics = async (url: string): Promise<string> => (await fetch(`${url}/metrics?quorate`)).text();
  const url = (): string => cluster.members[leader]?.clientUrl ?? "";
  const slowName = (): string => {
    const [, slow] = ["m1", "m2", "m3"].filter((_, at) => at !== leader);
    return slow ?? "";
  };
  const ctl = (...words: string[]): string => {
    const options = { encoding: "utf8", env: { ...process.env, COLUMNS: "100" } } as const;
    return execFileSync(join(dirname(memberBinary()), "quoratectl"), [`--endpoints=${url()}`, ...words], options);
  };

  it("is seen in the metrics: the follower's disk, and the link to the member that is away", async () => {
    const metrics = await Promise.all(
      cluster.members.filter(({ isRunning }) => isRunning).map(({ clientUrl }) => readMetrics(clientUrl)),
    );
    const lines = metrics.join("").split("\n");
    keepText("slow-write-metrics", lines.filter((line) => /^(quorate_peer|etcd_disk_wal_fsync)/.test(line)).join("\n"));
    const syncs = lines.filter((line) => line.startsWith("etcd_disk_wal_fsync_duration_seconds_sum"));
    expect(syncs.some((line) => Number(line.split(" ")[1]) >= 0.8)).toBe(true);
    expect(lines.filter((line) => /^quorate_peer_connected\{.*\} 0$/.test(line)).length).toBeGreaterThan(0);
  });

  it("is explained by quoratectl diagnose and quoratectl trace", () => {
    const diagnosis = ctl("diagnose");
    keepText("slow-write-diagnose", diagnosis);
    expect(diagnosis).toMatch(new RegExp(`Put took .* waiting for fdatasync on member ${slowName()}`));
    const id = /trace ([0-9a-f]{32})/.exec(diagnosis)?.[1] ?? "";
    const trace = ctl("trace", id);
    keepText("slow-write-trace", trace);
    const [, took = "0", unit] = new RegExp(`wal\\.append +${slowName()} .*█ +([\\d.]+) (ms|s)`).exec(trace) ?? [];
    expect(Number(took) * (unit === "s" ? 1000 : 1)).toBeGreaterThanOrEqual(800);
  });

  // Without a browser there is nothing to draw it in.
  it.skipIf(chromiumPath === undefined)("is drawn by the console", async () => {
    const { page, problems } = await visit(browser as Browser, url(), { viewport: { width: 1100, height: 620 } });
    await page
      .getByText(/waiting for fdatasync/)
      .first()
      .waitFor();
    await takePicture(page, "slow-write-cluster");
    await page.getByRole("link", { name: "Requests", exact: true }).click();
    await page.getByRole("link", { name: "KV/Put" }).first().click();
    await page.getByRole("cell", { name: "wal.append", exact: true }).first().waitFor();
    await takePicture(page, "slow-write-waterfall");
    expect(problems).toEqual([]);
  });
});
