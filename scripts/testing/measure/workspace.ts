import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const root = join(import.meta.dirname, "../../..");
/** A fault can cause an endless loop or a deadlock. Either counts as a failed test. */
const cpuSecondsMax = 400;
const waitMsMax = 30 * 60_000;

/** A temporary checkout of HEAD, whose sources can be changed without touching the developer's. */
export class Workspace implements Disposable {
  readonly directory = mkdtempSync(join(tmpdir(), "quorate-measure-"));
  readonly environment = {
    ...process.env,
    PATH: `${this.directory}/node_modules/.bin:${process.env.PATH}`,
    QUORATE_TESTS: "quick",
    NO_COLOR: "1",
  };

  constructor() {
    execFileSync("git", ["worktree", "add", "--quiet", "--detach", this.directory], { cwd: root });
  }

  read(patterns: string[]): Map<string, string> {
    const paths = globSync(patterns, { cwd: this.directory }).sort();
    return new Map(paths.map((path) => [path, readFileSync(join(this.directory, path), "utf8")]));
  }

  /** Changed code need not pass the type check. */
  write(path: string, source: string): void {
    writeFileSync(join(this.directory, path), `// @ts-nocheck\n${source}`);
  }

  /** Runs a shell command. @returns its output if it fails. It is stopped once the output matches `stopAt`. */
  async failureOf(command: string, stopAt?: RegExp): Promise<string | undefined> {
    const child = spawn("sh", ["-c", `ulimit -t ${cpuSecondsMax}; exec 2>&1; ${command}`], {
      cwd: this.directory,
      env: this.environment,
      stdio: ["ignore", "pipe", "inherit"],
      detached: true,
    });
    const stop = (): void => void process.kill(-(child.pid as number), "SIGTERM");
    const timer = setTimeout(stop, waitMsMax);
    process.once("SIGINT", stop);
    let output = "";
    child.stdout.on("data", (chunk) => {
      const wasStopped = stopAt?.test(output);
      output += chunk;
      if (!wasStopped && stopAt?.test(output)) stop();
    });
    const [code] = await once(child, "close");
    clearTimeout(timer);
    if (!process.listeners("SIGINT").includes(stop)) throw new Error("interrupted");
    process.off("SIGINT", stop);
    return code === 0 ? undefined : output;
  }

  async run(command: string): Promise<void> {
    const failure = await this.failureOf(command);
    if (failure !== undefined) throw new Error(`${command} failed:\n${failure}`);
  }

  [Symbol.dispose](): void {
    execFileSync("git", ["worktree", "remove", "--force", this.directory], { cwd: root });
  }
}
