// Maintains members that have 128 MiB, the smallest supported limit. Needs root and the memory controller.
// With --huge-pages, the members run as on a host that enables transparent huge pages for all memory.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { createClient } from "@quorate/client";
import { memberBinary, report } from "@quorate/tests-harness";
import { emulateHugePages, hugeBytesOf, launcherThatShowsAlways } from "./huge-pages.ts";
import { LimitedCluster } from "./limited-cluster.ts";

const cluster = await LimitedCluster.prepare({ limits: { memoryBytes: 128 * 2 ** 20 } });
const [{ clientUrl, directory }] = cluster.members;
const save = (name: string): string[] => ["snapshot", "save", join(directory, name)];
/** The commands of one step run at the same time. */
const steps = [[save("a")], [["endpoint", "hashkv"]], [["defrag"]], [save("b"), save("c"), ["scrub"]]];
const quoratectl = join(dirname(memberBinary()), "quoratectl");
const run = (command: readonly string[], program = quoratectl) =>
  promisify(execFile)(program, [`--endpoints=${clientUrl}`, "--command-timeout=60s", ...command]);
try {
  const hasHugePages = process.argv.includes("--huge-pages");
  using _emulation = hasHugePages ? emulateHugePages(() => cluster.members.map(({ pid }) => pid)) : undefined;
  if (hasHugePages) cluster.install(launcherThatShowsAlways(memberBinary(), join(directory, "always")));
  const hugeBytes = (): number => Math.max(...cluster.members.map(({ pid }) => hugeBytesOf(pid)));
  report(`start (${await cluster.measure(() => cluster.start())})`);
  const hugeBytesAtStart = hugeBytes();
  await using client = createClient({ endpoints: clientUrl, timeoutMs: 60_000 });
  for (let i = 0; i < 1500; i++) {
    const value = createHash("shake128", { outputLength: 14_000 }).update(String(i)).digest();
    await client.bytes.put(Buffer.from(`key-${i}`), value);
  }
  for (const commands of steps) {
    const measured = await cluster.measure(() => Promise.all(commands.map((command) => run(command))));
    assert.equal(cluster.kills, 0);
    report(`${commands.map((command) => command.slice(0, 2).join(" ")).join(", ")} (${measured})`);
  }
  if (hasHugePages) {
    // A member keeps those that it got while Node started, 6 to 12 MiB. One that does not opt out has about 30.
    assert.ok(hugeBytes() <= Math.min(hugeBytesAtStart, 16 * 2 ** 20), `${hugeBytes()} bytes are in huge pages`);
    report(`the members have opted out of huge pages, and keep ${hugeBytes() / 2 ** 20} MiB in them`);
  }
  // As with `kubectl exec`. Whether a snapshot fits depends on what the member uses at that moment.
  const inside = cluster.groupOf(cluster.members[0]).launcher(quoratectl, join(directory, "exec"));
  const rejection = /could get the member in its container killed|does not fit beside the member/;
  await assert.rejects(run(["get", "key-", "--prefix"], inside), rejection);
  await run(save("d"), inside).catch((error: Error) => assert.match(error.message, rejection));
  cluster.groupOf(cluster.members[0]).resize({ memoryBytes: 256 * 2 ** 20 });
  await run(save("d"), inside);
  assert.equal(cluster.kills, 0);
  report("commands in a member's container are refused unless they fit");
} finally {
  await cluster.destroy();
}
