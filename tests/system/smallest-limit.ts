// Maintains members that have 128 MiB, the smallest supported limit. Needs root and the memory controller.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { createClient } from "@quorate/client";
import { memberBinary, report } from "@quorate/tests-harness";
import { LimitedCluster } from "./limited-cluster.ts";

const cluster = await LimitedCluster.prepare({ limits: { memoryBytes: 128 * 2 ** 20 } });
const [{ clientUrl, directory }] = cluster.members;
const save = (name: string): string[] => ["snapshot", "save", join(directory, name)];
/** The commands of one step run at the same time. */
const steps = [[save("a")], [["endpoint", "hashkv"]], [["defrag"]], [save("b"), save("c"), ["scrub"]]];
const run = (command: readonly string[]) =>
  promisify(execFile)(join(dirname(memberBinary()), "quoratectl"), [
    `--endpoints=${clientUrl}`,
    "--command-timeout=60s",
    ...command,
  ]);
try {
  await cluster.start();
  await using client = createClient({ endpoints: clientUrl, timeoutMs: 60_000 });
  for (let i = 0; i < 1500; i++) {
    const value = createHash("shake128", { outputLength: 14_000 }).update(String(i)).digest();
    await client.bytes.put(Buffer.from(`key-${i}`), value);
  }
  for (const commands of steps) {
    const measured = await cluster.measure(() => Promise.all(commands.map(run)));
    assert.equal(cluster.kills, 0);
    report(`${commands.map((command) => command.slice(0, 2).join(" ")).join(", ")} (${measured})`);
  }
} finally {
  await cluster.destroy();
}
