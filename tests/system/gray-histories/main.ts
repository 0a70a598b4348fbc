// Checks the history of unique writes while links fail, on real processes and the network of `bench gray-failures`.
// SEED selects the faults; RELEASED_BINARY and PEER_ETCD select the other members of the mixed clusters.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type TestContext, test } from "node:test";
import { oldestPeerCommit, releasedBinary } from "@quorate/tests-chaos";
import { buildGoProgram, isolated, memberBinary } from "@quorate/tests-harness";
import { temporaryDirectory } from "../binary/processes.ts";
import { checkRecording, type Recording } from "./check-recording.ts";

const { SEED: seed = "1", RELEASED_BINARY: givenRelease, PEER_ETCD: etcd = "etcd" } = process.env;
const current = memberBinary();
const works = (program: string, ...words: string[]): boolean => spawnSync(program, words).status === 0;
const canRun = works("go", "version") && works("unshare", ...isolated, "ip", "tuntap", "add", "mode", "tun");
const skip = !canRun && "it needs Go, iproute2, /dev/net/tun and root";

function check(t: TestContext, third: string, ...flags: string[]): Recording {
  using work = temporaryDirectory();
  const program = buildGoProgram(work.path, "tests/system/gray-histories/*.go", "bench/gray-failures/go/network.go");
  const words = [program, `-seed=${seed}`, ...flags, work.path, current, current, third];
  try {
    const output = execFileSync("unshare", [...isolated, "timeout", "600", ...words], { maxBuffer: 2 ** 28 });
    const recording: Recording = JSON.parse(output.toString());
    const writes = Map.groupBy(
      recording.requests.filter(({ value }) => value !== undefined),
      ({ outcome }) => outcome,
    );
    const counts = Array.from(writes, ([outcome, { length }]) => `${length} ${outcome}`).join(", ");
    t.diagnostic(`writes: ${counts}; ${recording.redirects} attempts sent elsewhere`);
    checkRecording(recording);
    assert.ok(writes.has("done"), "no write succeeded");
    return recording;
  } catch (error) {
    for (const log of globSync(join(work.path, "*.log")))
      console.error(`SEED=${seed} ${basename(log)}:\n${readFileSync(log, "utf8").slice(-4000)}`);
    throw error;
  }
}

test("three members of this version", { skip }, (t) => {
  assert.ok(check(t, current).redirects > 0, "no member sent a client elsewhere");
});

test("beside a member of 0.7.0", { skip }, (t) => {
  const released = givenRelease ?? releasedBinary(oldestPeerCommit);
  if (released === undefined) t.skip("this clone does not have that release");
  else check(t, released);
});

test("beside a member of etcd", { skip }, (t) => {
  if (works(etcd, "--version")) check(t, etcd, `-etcd=${etcd}`);
  else t.skip("etcd is not installed");
});
