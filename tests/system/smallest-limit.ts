// Maintains members that have 128 MiB, the smallest supported limit. Needs root and the memory controller.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { createClient } from "../../packages/client/dist/index.js";
import { memberBinary } from "../harness/dist/index.js";
import { LimitedCluster } from "./limited-cluster.ts";

const cluster = await LimitedCluster.prepare({ limits: { memoryBytes: 128 * 2 ** 20 } });
const [{ clientUrl, directory }] = cluster.members;
const commands = [["snapshot", "save", join(directory, "snapshot")], ["endpoint", "hashkv"], ["defrag"]];
try {
  await cluster.start();
  await using client = createClient({ endpoints: clientUrl, timeoutMs: 60_000 });
  for (let i = 0; i < 1500; i++) {
    const value = createHash("shake128", { outputLength: 14_000 }).update(String(i)).digest();
    await client.bytes.put(Buffer.from(`key-${i}`), value);
  }
  for (const command of commands) {
    const words = [`--endpoints=${clientUrl}`, "--command-timeout=60s", ...command];
    const measured = await cluster.measure(() =>
      promisify(execFile)(join(dirname(memberBinary()), "quoratectl"), words),
    );
    assert.equal(cluster.kills, 0);
    console.log(`ok: ${command.slice(0, 2).join(" ")} (${measured})`);
  }
} finally {
  await cluster.destroy();
}
console.log(`${commands.length} passed, 0 failed`);
