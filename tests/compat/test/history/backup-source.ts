// Runs `quoratectl` on backups, with a temporary directory that shows what a command leaves behind.
import { type ChildProcess, execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { eventually, type MemberProcess } from "@quorate/tests-harness";
import { expect } from "vitest";
import { commandDirectory } from "../../src/index.js";

export type Result = { readonly code: number | string; readonly stdout: string; readonly stderr: string };

export class BackupWorkspace implements Disposable {
  readonly directory = mkdtempSync(join(tmpdir(), "quorate-undo-"));
  readonly archiveUrl = `file://${this.directory}/archive`;
  readonly archive = `--archive=${this.archiveUrl}`;
  readonly memberFlags = [`--backup-url=${this.archiveUrl}`, "--backup-max-lag=1s"];

  constructor() {
    mkdirSync(join(this.directory, "tmp"));
  }

  get temporaryFiles(): string[] {
    return readdirSync(join(this.directory, "tmp"), { recursive: true, encoding: "utf8" });
  }

  start(program: string, words: readonly string[]): { child: ChildProcess; result: Promise<Result> } {
    const { promise: result, resolve } = Promise.withResolvers<Result>();
    const options = { env: { ...process.env, TMPDIR: join(this.directory, "tmp") }, maxBuffer: 1 << 28 };
    const child = execFile(join(commandDirectory(), program), words, options, (error, stdout, stderr) =>
      resolve({ code: error?.signal ?? error?.code ?? 0, stdout, stderr }),
    );
    return { child, result };
  }

  /** Runs `quoratectl`, and requires that it leaves no temporary file. */
  async ctl(member: MemberProcess, ...words: readonly string[]): Promise<Result> {
    const result = await this.start("quoratectl", [...connectionFlags(member), ...words]).result;
    expect(this.temporaryFiles).toEqual([]);
    return result;
  }

  /** The output of a command that must succeed. */
  async output(member: MemberProcess, ...words: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.ctl(member, ...words);
    expect(code, stderr).toBe(0);
    return stdout;
  }

  /** Uploads a base. A member that has just started refuses that until it has a leader and an uploader. */
  async firstBase(member: MemberProcess): Promise<void> {
    await eventually(() => this.output(member, "backup", "now"), { withinMs: 120_000, everyMs: 1_000 });
  }

  /** Waits until the archive has the revision. */
  async archived(member: MemberProcess, revision: bigint): Promise<void> {
    const check = async () =>
      expect((await this.ctl(member, "backup", "status")).stdout).toMatch(
        new RegExp(`Archived: +revision ${revision} `),
      );
    await eventually(check, { withinMs: 120_000, everyMs: 1_000 });
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}

export const connectionFlags = ({ clientUrl }: MemberProcess): string[] => [
  `--endpoints=${clientUrl}`,
  "--dial-timeout=60s",
  "--command-timeout=600s",
];
