// Checks the history of unique writes while two members and their witness fail. rounds.go has the faults.
// SEED selects their order, WITNESS_ROUNDS is a pattern for their names, and WITNESS_PASSES repeats them. WITNESS_LOGS keeps the logs.
import assert from "node:assert/strict";
import { execFile, spawnSync } from "node:child_process";
import { cpSync, globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type TestContext, test } from "node:test";
import { promisify } from "node:util";
import {
  buildGoProgram,
  Incidents,
  isInstalled,
  isolated,
  memberBinary,
  prepareS3Target,
} from "@quorate/tests-harness";
import { temporaryDirectory } from "../binary/processes.ts";
import { checkRecording, type Recording } from "../gray-histories/check-recording.ts";

/** `claims` counts the times that a member was seen to serve alone, and `records` is the number of the last record. */
type WitnessRecording = Recording & Readonly<{ rounds: string[]; claims: number; records: number }>;

const {
  SEED: seed = "1",
  WITNESS_ROUNDS: rounds = "",
  WITNESS_PASSES: passes = "1",
  WITNESS_LOGS: keptLogs,
} = process.env;
const sources = [
  "tests/system/witness/*.go",
  "tests/system/gray-histories/{cluster,recorder}.go",
  "bench/gray-failures/go/{network,witness}.go",
];
const works = (...words: string[]): boolean => spawnSync("unshare", [...isolated, ...words]).status === 0;
const canRun =
  ["go", "mkfs.ext4"].every(isInstalled) && works("ip", "tuntap", "add", "mode", "tun") && works("losetup", "-f");
const skip = !canRun && "it needs Go, iproute2, /dev/net/tun, loop devices and root";

async function check(t: TestContext, flags: readonly string[], environment: object = {}): Promise<void> {
  using work = temporaryDirectory();
  const program = buildGoProgram(work.path, ...sources);
  const words = [
    program,
    `-seed=${seed}`,
    `-rounds=${rounds}`,
    `-passes=${passes}`,
    ...flags,
    work.path,
    memberBinary(),
  ];
  const logs = (): string[] => globSync(join(work.path, "*.log"));
  try {
    const options = { env: { ...process.env, ...environment }, maxBuffer: 2 ** 30 };
    const running = promisify(execFile)(
      "unshare",
      [...isolated, "timeout", `${900 * Number(passes)}`, ...words],
      options,
    );
    running.child.stderr?.pipe(process.stderr);
    const { stdout } = await running.catch(({ stderr }) => assert.fail(String(stderr).trim().split("\n").at(-1)));
    const recording: WitnessRecording = JSON.parse(stdout);
    const done = recording.requests.filter(({ outcome }) => outcome === "done");
    const writes = done.filter(({ value }) => value !== undefined).length;
    const { claims, records } = recording;
    t.diagnostic(
      `${recording.rounds.length} rounds, ${claims} claims, ${records} records, ${writes} writes, ${done.length - writes} reads`,
    );
    checkRecording(recording);
    assert.ok(writes > 0, "no write succeeded");
    assert.ok(records >= 2 * claims, "a claim has no release");
    assert.deepEqual(logs().flatMap(incidentsIn), []);
  } catch (error) {
    for (const log of logs())
      console.error(`SEED=${seed} ${basename(log)}:\n${readFileSync(log, "utf8").slice(-4000)}`);
    throw error;
  } finally {
    if (keptLogs !== undefined) for (const log of logs()) cpSync(log, join(keptLogs, t.name, basename(log)));
  }
}

function incidentsIn(log: string): string[] {
  const incidents = new Incidents();
  incidents.explain(["restart"]);
  incidents.reader()(readFileSync(log, "utf8"));
  return incidents.take();
}

test("a witness in a directory", { skip }, (t) => check(t, []));

test("a witness in a bucket", { skip: skip || (!isInstalled("weed") && "SeaweedFS is not installed") }, async (t) => {
  await using s3 = await prepareS3Target();
  await s3.start();
  await check(t, [`-s3-socket=${s3.socket}`, `-witness=${s3.url}`], s3.environment);
});
