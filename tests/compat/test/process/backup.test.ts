import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { isModelWrite, MemberProcess, ModelStore, serveModelStore, until } from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";

const ctlPath = fileURLToPath(new URL("../../../../bin/quoratectl", import.meta.url));

const environment = {
  AWS_ACCESS_KEY_ID: "KEY",
  AWS_SECRET_ACCESS_KEY: "secret",
  AWS_PROFILE: "",
  AWS_CONFIG_FILE: "/dev/null",
  AWS_SHARED_CREDENTIALS_FILE: "/dev/null",
  AWS_EC2_METADATA_DISABLED: "true",
};

async function modelBucket(fault: ModelStore["fault"] = () => undefined) {
  const server = await serveModelStore(Object.assign(new ModelStore(), { fault }));
  onTestFinished(server.close);
  return { ...server, flags: [`--backup-url=${server.url}`, `--backup-s3-endpoint=${server.endpoint}`] };
}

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

/** Repeats the command until the member leads and has started its uploader. Before that, it has no effect. */
function backup(member: MemberProcess, command: string): ReturnType<typeof ctl> {
  return until("an uploader", async () => {
    const result = await ctl(member, "backup", command);
    return result.text.includes("no member uploads") ? undefined : result;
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
    expect(await backup(member, "now")).toEqual({
      isOk: true,
      text: expect.stringMatching(/^Base: +revision 2 at/m),
    });
    expect(await backup(member, "status")).toEqual({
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
      expect(await backup(member, command)).toEqual({
        isOk: false,
        text: expect.stringContaining("not a directory"),
      });
    }
    expect((await backup(member, "status")).text).toMatch(/^Error: the backup fails at member \S+$/m);
    expect((await ctl(member, "diagnose")).text).toContain("not a directory");
  });

  it("reports an endpoint that is a web server in its status, its metrics and the diagnosis", async () => {
    const { flags, uploads } = await modelBucket(() => "web-page");
    await using member = await MemberProcess.launch({ flags, environment });
    for (const command of ["now", "status"]) {
      expect(await backup(member, command)).toEqual({
        isOk: false,
        text: expect.stringContaining("cannot list"),
      });
    }
    expect((await ctl(member, "diagnose")).text).toContain("cannot list");
    expect(await (await fetch(`${member.clientUrl}/metrics?quorate`)).text()).toContain("quorate_backup_failing 1\n");
    expect(uploads).toEqual([]);
  });

  it("has no good status before its first base snapshot", async () => {
    const { flags } = await modelBucket((request) =>
      isModelWrite(request) && request.name.includes("/base/") ? "hangs" : undefined,
    );
    await using member = await MemberProcess.launch({ flags: [...flags, "--backup-max-lag=1h"], environment });
    expect(await backup(member, "status")).toEqual({
      isOk: false,
      text: expect.stringContaining("no base snapshot"),
    });
  });

  it("asks for server-side encryption with every upload, and so does backup delete", async () => {
    const { flags, uploads, url, endpoint } = await modelBucket();
    const encryption = (prefix: string) => [`--${prefix}-sse=aws:kms`, `--${prefix}-sse-kms-key-id=alias/k`];
    await using member = await MemberProcess.launch({ flags: [...flags, ...encryption("backup-s3")], environment });
    const timeline = /^Timeline: +(\w+)/m.exec((await backup(member, "now")).text)?.[1];
    await member.stop();
    const uploaded = uploads.length;
    const words = ["backup", "delete", url, `--s3-endpoint=${endpoint}`, `--timeline=${timeline}`, "--force"];
    const env = { ...process.env, ...environment };
    await promisify(execFile)(ctlPath.replace(/ctl$/, "utl"), [...words, ...encryption("s3")], { env });
    expect(uploads.length).toBeGreaterThan(uploaded);
    const prefix = "x-amz-server-side-encryption";
    const asked = uploads.map((headers) => `${headers[prefix]} ${headers[`${prefix}-aws-kms-key-id`]}`);
    expect(new Set(asked)).toEqual(new Set(["aws:kms alias/k"]));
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
