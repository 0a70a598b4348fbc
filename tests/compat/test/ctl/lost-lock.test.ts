import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { join } from "node:path";
import { MemberProcess } from "@quorate/tests-harness";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { commandDirectory } from "../../src/index.js";

const program = join(commandDirectory(), "quoratectl");
const running = new Set<ChildProcess>();
let member: MemberProcess;
beforeAll(async () => {
  member = await MemberProcess.launch();
});
afterAll(() => {
  for (const child of running) child.kill("SIGKILL");
  return member.dispose();
});

const run = (...words: string[]) =>
  execFileSync(program, [`--endpoints=${member.clientUrl}`, ...words], { encoding: "utf8" });

/** Starts a command that prints the key that it holds. */
async function hold(...words: string[]) {
  const child = spawn(program, [`--endpoints=${member.clientUrl}`, ...words], { stdio: ["ignore", "pipe", "pipe"] });
  running.add(child);
  const output = { stdout: "", stderr: "" };
  child.stdout.on("data", (chunk) => (output.stdout += chunk));
  child.stderr.on("data", (chunk) => (output.stderr += chunk));
  const ended = new Promise((resolve) => child.on("close", (code) => resolve({ code, ...output })));
  const printed = (text: string) => expect.poll(() => output.stdout, { timeout: 60_000 }).toContain(text);
  await printed("\n");
  return { child, key: output.stdout.split("\n")[0] ?? "", printed, ended };
}

/** A command that ends well at the given SIGTERM, and by itself after two minutes. */
const command = (signals: number) => [
  "--",
  "sh",
  "-c",
  `n=0; trap 'n=$((n+1)); echo "signal $n"' TERM; echo "$ETCD_LOCK_KEY"; i=0
  while [ $n -lt ${signals} ] && [ $i -lt 1200 ]; do i=$((i+1)); sleep 0.1; done`,
];

describe("a lock with a command", () => {
  it("stops the command and fails when its lease is revoked", async () => {
    const { key, ended } = await hold("lock", "--ttl=600", "revoked", ...command(1));
    run("lease", "revoke", key.slice("revoked/".length));
    expect(await ended).toEqual({
      code: 1,
      stdout: `${key}\nsignal 1\n`,
      stderr: expect.stringMatching(/^The lock is lost, .*\nError: session expired: the lock was lost/),
    });
  });

  it("passes signals on, and is held until the command ends", async () => {
    const { child, key, printed, ended } = await hold("lock", "signalled", ...command(3));
    for (const count of [1, 2]) {
      child.kill("SIGTERM");
      await printed(`signal ${count}`);
    }
    expect(run("get", "--keys-only", key)).toContain(key);
    child.kill("SIGTERM");
    expect(await ended).toMatchObject({ code: 0, stderr: "" });
    expect(run("get", "--keys-only", key)).toBe("");
  });
});

describe("a deleted key", () => {
  const cases = [
    [["lock", "deleted"], "Error: session expired\n"],
    [["elect", "deleted", "me"], "Error: elect: session expired\n"],
  ] as const;
  for (const [words, stderr] of cases) {
    it(`ends ${words[0]}`, async () => {
      const { key, ended } = await hold(...words);
      run("del", key);
      expect(await ended).toMatchObject({ code: 1, stderr });
    });
  }
});
