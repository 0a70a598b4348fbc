import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Background } from "@quorate/tests-harness";
import { onTestFinished } from "vitest";

/** The root of this checkout. */
export const checkout = join(import.meta.dirname, "../../../..");

/** The server as npm installs it without optional packages, with copies of its native addons and its Node on the `PATH`. */
export class InstalledCopy {
  /** For data and other files that outlive the installation. */
  readonly work = mkdtempSync(join(tmpdir(), "quorate-installed-"));
  readonly root = join(this.work, "installed");

  constructor() {
    onTestFinished(() => rmSync(this.work, { recursive: true, force: true, maxRetries: 5 }));
    for (const part of ["bin", "apps/server/dist/bundle", "node_modules/better-sqlite3"]) this.add(part);
    // Beside the package lies the one with its library for this machine.
    const scope = dirname(realpathSync(join(checkout, "node_modules/@node-rs/bcrypt")));
    for (const one of readdirSync(scope)) this.add(`node_modules/@node-rs/${one}`, join(scope, one));
    mkdirSync(join(this.root, "apps/console/dist/site"), { recursive: true });
    writeFileSync(join(this.root, "apps/console/dist/site/index.html"), "the console");
    mkdirSync(join(this.work, "path"));
    symlinkSync(process.execPath, join(this.work, "path/node"));
  }

  /** Copies a directory, without source maps and the sources of addons. */
  add(to: string, from = join(checkout, to)): void {
    const source = realpathSync(from);
    const filter = (path: string): boolean => !/\.map$|^\/(deps|src)$/.test(path.slice(source.length));
    cpSync(source, join(this.root, to), { recursive: true, verbatimSymlinks: true, filter });
  }

  /** Removes all its files. */
  remove(): void {
    rmSync(this.root, { recursive: true });
  }

  /** Puts other files in the place of all its files, as an upgrade does. None of them works. */
  replace(): void {
    for (const entry of readdirSync(this.root, { recursive: true, withFileTypes: true })) {
      if (!entry.isFile()) continue;
      const path = join(entry.parentPath, entry.name);
      rmSync(path);
      writeFileSync(path, 'throw new Error("another version");');
    }
  }

  /**
   * Starts the server and waits for a line of its log. It has no `HOME`, and is killed after the test.
   * @param wrapper a command that runs the words behind it.
   */
  async start(words: readonly string[], readyLine: string, wrapper: readonly string[] = []) {
    const env = {
      PATH: `${join(this.work, "path")}:${process.env.PATH}`,
      NODE_COMPILE_CACHE: join(this.work, "cache"),
    };
    const server = new Background([...wrapper, join(this.root, "bin/quorate"), ...words], { cwd: this.work, env });
    onTestFinished(() => server.signal("SIGKILL"));
    await server.printed(readyLine);
    return { pid: server.pid, lines: server.lines, stop: () => server.stop() };
  }

  /** Runs `quoratectl` or `quorateutl` of the checkout. @returns its output. @throws when it fails. */
  command(name: "quoratectl" | "quorateutl", ...words: readonly string[]): string {
    const start = join(checkout, "apps/ctl/dist/bundle", name === "quoratectl" ? "start.cjs" : "start-offline.cjs");
    const result = spawnSync(process.execPath, [start, name, ...words], { cwd: this.work, encoding: "utf8" });
    if (result.status !== 0) throw new Error(`${name} ${words.join(" ")}: ${result.stderr}`);
    return result.stdout;
  }
}
