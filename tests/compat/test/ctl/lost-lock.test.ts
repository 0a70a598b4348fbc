import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MemberProcess } from "@quorate/tests-harness";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { commandDirectory } from "../../src/index.js";
import { hasTerminals, Terminal } from "./terminal.js";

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
  return { child, key: output.stdout.split("\n")[0] ?? "", output, printed, ended };
}

/** A command that ends well at the given SIGTERM, and by itself after two minutes. Its shell would report a killed `sleep`. */
const command = (signals: number) => [
  "--",
  "sh",
  "-c",
  `exec 2>/dev/null; n=0; trap 'n=$((n+1)); echo "signal $n"' TERM; echo "$ETCD_LOCK_KEY"; i=0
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

describe("the processes that a command starts", () => {
  const file = (name: string): string => join(member.directory, name);
  const isHeld = (key: string): boolean => run("get", "--keys-only", key) !== "";
  const exists = (pid: string): boolean => existsSync(`/proc/${pid}`);
  const outlived = "The command has ended. The lock is held until";
  const patiently = { timeout: 60_000 };
  /** Prints the lock key and its own ID, and works until its file is removed. */
  const step = (name: string): string => {
    writeFileSync(file(name), `echo "$1"; echo "step $$"; while [ -e "$0" ]; do sleep 0.1; done`);
    return `/bin/sh ${file(name)} "$ETCD_LOCK_KEY"`;
  };
  async function holdJob(name: string, script: string) {
    const held = await hold(
      "lock",
      "--ttl=600",
      name,
      "--",
      "sh",
      "-c",
      script.replace("STEP", () => step(name)),
    );
    await held.printed("step ");
    return { ...held, pid: /step (\d+)/.exec(held.output.stdout)?.[1] ?? "" };
  }
  const jobs = [
    ["step", "STEP; echo next step"],
    ["background", "STEP & exit 3"],
    ["daemon", "(env -i setsid STEP &); exit 3"],
  ] as const;

  it.each(jobs.slice(1))("keep the lock after the command has ended: %s", async (name, script) => {
    const { key, output, ended } = await holdJob(`kept-${name}`, script);
    await expect.poll(() => output.stderr, patiently).toContain(outlived);
    expect(isHeld(key)).toBe(true);
    rmSync(file(`kept-${name}`));
    expect(await ended).toMatchObject({ code: 3 });
    expect(isHeld(key)).toBe(false);
  });

  it.each(jobs)("are stopped when the lock is lost: %s", async (name, script) => {
    const { key, pid, ended } = await holdJob(`lost-${name}`, script);
    run("del", key);
    expect(await ended).toMatchObject({ code: 1, stdout: expect.not.stringContaining("next step") });
    expect(exists(pid)).toBe(false);
  });

  it.each(["SIGTERM", "SIGHUP"] as const)("end before the lock is released after %s", async (signal) => {
    const { child, key, pid, ended } = await holdJob(signal, "STEP; echo next step");
    child.kill(signal);
    expect(await ended).toMatchObject({ code: 255, stderr: `Error: signal: ${signal}\n` });
    expect([exists(pid), isHeld(key)]).toEqual([false, false]);
  });

  it("are reaped while the command runs", async () => {
    const { child, pid, ended } = await holdJob("reaped", "(STEP &); exec sleep 120");
    const parentOf = (id = "") => readFileSync(`/proc/${id}/stat`, "utf8").split(" ")[3];
    // The guard, which is the child of `lock`, adopts it.
    await expect.poll(() => parentOf(parentOf(pid)), patiently).toBe(`${child.pid}`);
    rmSync(file("reaped"));
    await expect.poll(() => exists(pid), patiently).toBe(false);
    child.kill("SIGTERM");
    await ended;
  });

  it("do not include a reader of the output that the shell has started", () => {
    const script = `exec "$0" --endpoints=${member.clientUrl} lock piped echo locked > >(cat)`;
    expect(execFileSync("bash", ["-c", script, program], { encoding: "utf8", ...patiently })).toBe("locked\n");
  });

  // The full check installs Python, which makes the terminal.
  it.skipIf(!hasTerminals)("can read the terminal, get Ctrl-C once, and end after it", async () => {
    const script = `trap 'echo interrupted' INT; printf 'name? '; read name </dev/tty; echo "hello $name"
      (trap '' INT; exec ${step("terminal")}) & wait; sleep 0.5; echo finished`;
    using terminal = new Terminal([
      program,
      `--endpoints=${member.clientUrl}`,
      "lock",
      "tty",
      "--",
      "sh",
      "-c",
      script,
    ]);
    await terminal.until("name? ");
    terminal.type("ann\n");
    await terminal.until("hello ann");
    await terminal.until("step ");
    terminal.type("\u0003");
    expect(await terminal.ended()).toBe(0);
    expect(terminal.screen.match(/interrupted|finished/g)).toEqual(["interrupted", "finished"]);
    expect(exists(/step (\d+)/.exec(terminal.screen)?.[1] ?? "")).toBe(false);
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
