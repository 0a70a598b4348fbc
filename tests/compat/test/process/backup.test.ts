import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import { MemberProcess } from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";

const ctlPath = fileURLToPath(new URL("../../../../bin/quoratectl", import.meta.url));

function ctl(member: MemberProcess, ...args: string[]): Promise<{ isOk: boolean; text: string }> {
  return new Promise((resolve) => {
    execFile(
      ctlPath,
      [`--endpoints=${member.clientUrl}`, "--command-timeout=60s", ...args],
      (error, stdout, stderr) => {
        resolve({ isOk: error === null, text: stdout + stderr });
      },
    );
  });
}

function temporary(): string {
  const directory = mkdtempSync(`${tmpdir()}/quorate-backup-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

describe("a member with --backup-url", () => {
  it("uploads a base on request, and shows it in its status and metrics", async () => {
    await using member = await MemberProcess.launch({ flags: [`--backup-url=file://${temporary()}`] });
    await ctl(member, "put", "a", "1");
    expect(await ctl(member, "backup", "now")).toEqual({
      isOk: true,
      text: expect.stringMatching(/^Base: +revision 2 at/m),
    });
    expect(await ctl(member, "backup", "status")).toEqual({
      isOk: true,
      text: expect.stringMatching(/^Archived: +revision 2 at/m),
    });
    const metrics = await (await fetch(`${member.clientUrl}/metrics?quorate`)).text();
    expect(metrics).toContain("quorate_backup_archived_revision 2\n");
  });

  it("serves when the target cannot be written, and names the cause", async () => {
    const file = `${temporary()}/file`;
    writeFileSync(file, "");
    await using member = await MemberProcess.launch({ flags: [`--backup-url=file://${file}`] });
    expect((await ctl(member, "put", "a", "1")).isOk).toBe(true);
    for (const command of ["now", "status"]) {
      expect(await ctl(member, "backup", command)).toEqual({
        isOk: false,
        text: expect.stringContaining("not a directory"),
      });
    }
    expect((await ctl(member, "backup", "status")).text).toMatch(/^Error: the backup fails at member \S+$/m);
    expect((await ctl(member, "diagnose")).text).toContain("not a directory");
  });

  it.each([
    [["--backup-url=s3://visible:visible/x@bucket/a"], "must not contain credentials"],
    [
      ["--backup-url=file:///nonexistent", "--backup-s3-endpoint", "http://visible@127.0.0.1:1"],
      "must not contain credentials",
    ],
    [
      ["--backup-url=file:///nonexistent", "--backup-key-file=/nonexistent/key"],
      "--backup-key-file /nonexistent/key: no such file",
    ],
    [["--backup-url=file:///nonexistent", "--backup-max-lag=0s"], "--backup-max-lag must be at least 100ms"],
  ])("does not start with %j, and logs no credentials", async (flags, error) => {
    await using member = await MemberProcess.prepare({ flags });
    member.start();
    await member.exit;
    expect(member.log).toContain(error);
    expect(member.log).not.toContain("visible");
  });
});
