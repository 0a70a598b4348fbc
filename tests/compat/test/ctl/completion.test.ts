import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { isInstalled } from "@quorate/tests-harness";
import { afterAll, describe, expect, it } from "vitest";
import { commandDirectory } from "../../src/index.js";
import { hasTerminals, Terminal } from "./terminal.js";

const home = mkdtempSync(join(tmpdir(), "quorate-completion-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));

const env = { PATH: `${commandDirectory()}${delimiter}${process.env.PATH}`, HOME: home };

/** How each shell is started without anybody's settings, and told of the commands. */
const shells = {
  bash: [["bash", "--norc", "--noprofile"], "PS1='$ '; source <(quoratectl completion bash)"],
  zsh: [["zsh", "-f"], "PS1='$ '; autoload -U compinit; compinit -D -u; source <(quoratectl completion zsh)"],
} as const;

/** What is typed before the key, and how the line reads afterwards. */
const completed = [
  ["quoratectl wat", "quoratectl watch "],
  ["quoratectl --hex lease ti", "quoratectl --hex lease timetolive "],
  ["quoratectl put --ignore-l", "quoratectl put --ignore-lease "],
] as const;

describe("completion", () => {
  for (const [shell, [command, load]] of Object.entries(shells)) {
    // The full check installs the shells, and Python for the terminal.
    it.skipIf(!isInstalled(shell) || !hasTerminals)(`by the tabulator key in ${shell}`, async () => {
      using terminal = new Terminal(command, { env, cwd: home });
      terminal.type(`${load}; echo load''ed\n`);
      await terminal.until("loaded");
      await terminal.until("$ ");
      for (const [typed, line] of completed) {
        terminal.type(`${typed}\t`);
        await terminal.until(line);
        terminal.type("\u0015");
      }
      terminal.type("exit\n");
      expect(await terminal.ended()).toBe(0);
    });
  }

  // The full check installs it.
  it.skipIf(!isInstalled("fish"))("by fish itself", () => {
    const ask = (line: string): readonly string[] => {
      const script = `source (quoratectl completion fish | psub); complete -C '${line}'`;
      return execFileSync("fish", ["-N", "-c", script], { env, cwd: home, encoding: "utf8" }).trim().split("\n");
    };
    expect(ask("quoratectl wat")).toEqual(["watch\tWatches events stream on keys or prefixes"]);
    expect(ask("quoratectl --hex lease ti")).toEqual(["timetolive\tGet lease information"]);
    expect(ask("quoratectl put --ignore-l")).toEqual(["--ignore-lease\tkeep the key's lease"]);
    // A key may be called like a command.
    expect(ask("quoratectl get put --ignore-l")).toEqual([""]);
  });
});
