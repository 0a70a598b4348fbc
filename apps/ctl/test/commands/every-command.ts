import { rootCommand } from "../../src/commands.js";
import type { Command } from "../../src/cli/command.js";

/** A command that can be run, by its words. */
export type Runnable = { readonly name: string; readonly words: readonly string[]; readonly command: Command };

/** Arguments with which a command gets as far as asking a member. */
const fitting: Readonly<Record<string, readonly string[]>> = {
  get: ["a"],
  put: ["a", "b"],
  del: ["a"],
  compaction: ["1"],
  "move-leader": ["1"],
  watch: ["a"],
  log: ["a"],
  diff: ["--from=1", "a"],
  restore: ["--rev=1", "a"],
  "lease grant": ["10"],
  "lease revoke": ["1"],
  "lease timetolive": ["1"],
  "lease keep-alive": ["1"],
  "member add": ["m", "--peer-urls=http://127.0.0.1:1"],
  "member remove": ["1"],
  "member update": ["1", "--peer-urls=http://127.0.0.1:1"],
  "member promote": ["1"],
  "member repair": ["1"],
  "member can-stop": ["1"],
  "snapshot save": ["file"],
  "make-mirror": ["127.0.0.1:2"],
  lock: ["name"],
  elect: ["name", "proposal"],
  "user add": ["ann:pw"],
  "user delete": ["ann"],
  "user get": ["ann"],
  "user passwd": ["ann"],
  "user grant-role": ["ann", "r"],
  "user revoke-role": ["ann", "r"],
  "role add": ["r"],
  "role delete": ["r"],
  "role get": ["r"],
  "role grant-permission": ["r", "read", "a"],
  "role revoke-permission": ["r", "a"],
  "downgrade validate": ["3.6"],
  "downgrade enable": ["3.6"],
  "config set": ["log-level", "debug"],
  "config get": ["log-level"],
  "config unset": ["log-level"],
  "quota set": ["a", "--keys=1"],
  "quota get": ["a"],
  "quota remove": ["a"],
  dump: ["a"],
  load: ["-"],
  "witness add": ["file:///witness"],
  completion: ["bash"],
};

/** All commands below the program, with arguments that fit. */
export function everyCommand(): Runnable[] {
  return below(rootCommand("etcdctl"), []);
}

function below(command: Command, path: readonly string[]): Runnable[] {
  const name = path.join(" ");
  const own = command.run === undefined ? [] : [{ name, words: [...path, ...(fitting[name] ?? [])], command }];
  return [...own, ...(command.commands ?? []).flatMap((one) => below(one, [...path, one.name]))];
}
