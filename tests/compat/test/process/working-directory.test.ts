import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { MemberProcess, memberBinary } from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";

const embedding = fileURLToPath(new URL("../../../../apps/server/dist/bundle/embed.cjs", import.meta.url));
const command = (name: string): string => join(dirname(memberBinary()), name);

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-cwd-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** A script that runs the program in a new working directory, which it deletes first if asked to. */
function launcher(program: string, { deletes }: { deletes: boolean }): { path: string; cwd: string } {
  const directory = scratch();
  const [path, cwd] = [join(directory, "launch"), join(directory, "cwd")];
  mkdirSync(cwd);
  const script = `#!/bin/sh\ncd '${cwd}'\n${deletes ? `rmdir '${cwd}'` : ""}\nexec '${program}' "$@"\n`;
  writeFileSync(path, script, { mode: 0o755 });
  return { path, cwd };
}

async function runWithoutDirectory(program: string, ...words: readonly string[]): Promise<string> {
  return (await promisify(execFile)(launcher(program, { deletes: true }).path, words)).stdout;
}

const ctl = (member: MemberProcess, ...words: readonly string[]): Promise<string> =>
  runWithoutDirectory(
    command("quoratectl"),
    ...[`--endpoints=${member.clientUrl}`, "--dial-timeout=60s", "--command-timeout=60s", ...words],
  );

/** Uses every kind of thread that a member starts on demand. @returns the path of a snapshot. */
async function exercise(member: MemberProcess): Promise<string> {
  const snapshot = join(member.directory, "snapshot");
  await ctl(member, "put", "colour", "red");
  await ctl(member, "defrag");
  await ctl(member, "snapshot", "save", snapshot);
  expect(await ctl(member, "get", "colour", "--print-value-only")).toBe("red\n");
  return snapshot;
}

describe("a deleted working directory", { timeout: 180_000 }, () => {
  it.each([0, 1])("does not stop a member with %i front threads, or the tools", async (threads) => {
    const binary = launcher(command("quorate"), { deletes: true }).path;
    await using member = await MemberProcess.launch({ binary, flags: [`--front-threads=${threads}`] });
    const restore = [command("quorateutl"), "snapshot", "restore", await exercise(member)] as const;
    await runWithoutDirectory(...restore, `--data-dir=${join(member.directory, "restored")}`);
    await expect(runWithoutDirectory(...restore)).rejects.toThrow("the working directory has been deleted");
  });

  it("does not stop a member that was started in it", async () => {
    const { path, cwd } = launcher(command("quorate"), { deletes: false });
    await using member = await MemberProcess.launch({ binary: path });
    rmdirSync(cwd);
    await exercise(member);
  });

  it("does not move a relative data directory elsewhere", async () => {
    const binary = launcher(command("quorate"), { deletes: true }).path;
    await using member = await MemberProcess.prepare({ binary, flags: ["--data-dir=relative", "--front-threads=1"] });
    member.start();
    expect(await member.exit).toMatchObject({ code: 1 });
    expect(member.log).toContain("cannot access data directory");
  });

  it("does not stop an embedded member", async () => {
    const application = join(scratch(), "application.cjs");
    const code = `require(${JSON.stringify(embedding)}).startMember().then((member) => member.stop()).then(() => console.log("ran"));`;
    writeFileSync(application, code);
    expect(await runWithoutDirectory(process.execPath, application)).toBe("ran\n");
  });
});
