import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import { KeyValue } from "@quorate/proto";
import { describe, expect, it, onTestFinished } from "vitest";
import { runOffline } from "./run-offline.js";

/** A snapshot of etcd 3.7.1, and what its tools have read from it. */
const golden = fileURLToPath(new URL("../../../../packages/bbolt/test/testdata/golden-1", import.meta.url));
const { buckets, status } = JSON.parse(readFileSync(`${golden}.json`, "utf8"));

describe("du", () => {
  it("has etcd's figures for its snapshot, and for a data directory that is restored from it", async () => {
    const live = new Map<string, number>();
    let allBytes = 0;
    for (const [id, record] of buckets.key as [string, string][]) {
      const { key, value } = KeyValue.decode(Buffer.from(record, "hex"));
      allBytes += key.length + value.length;
      live.set(key.join(), id.length === 36 ? 0 : key.length + value.length); // A deletion has a longer ID.
    }
    const sizes = [...live.values()].sort((a, b) => b - a);
    const liveBytes = sizes.reduce((sum, size) => sum + size);
    const directory = mkdtempSync(`${tmpdir()}/quorate-du-`);
    onTestFinished(() => rmSync(directory, { recursive: true }));
    await runOffline("snapshot", "restore", `${golden}.snapshot`, "--data-dir", `${directory}/data`);
    for (const path of [`${golden}.snapshot`, `${directory}/data`]) {
      expect(JSON.parse((await runOffline("du", path, "-w", "json")).stdout)).toMatchObject({
        revision: status.revision,
        total: { keys: status.totalKey, live_bytes: liveBytes, history_bytes: allBytes - liveBytes },
        largest_keys: sizes.slice(0, 5).map((size) => ({ live_bytes: size })),
      });
      expect((await runOffline("du", path, "/absent/")).stdout).toMatch(/\n +0 +0 B +0 B +0 B +0.0% +\(total\)/);
    }
  });

  it.each([
    ["absent", "no such file"],
    ["json", "neither a database nor a snapshot"],
  ])("names the cause for a file that is %s", async (ending, cause) => {
    const run = await runOffline("du", `${golden}.${ending}`);
    expect(run).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(cause) });
  });
});
