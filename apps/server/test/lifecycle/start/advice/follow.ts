// An operator who reads advice and does what it says.
import { readFileSync, writeFileSync } from "node:fs";
import { splitAdvice } from "@quorate/proto/internal/advice";
import { expect } from "vitest";
import { type Host, startAll, stopAll } from "../site.js";

/** The phrases of advice, with what an operator does for each. `host` needs the help, and `other` has its data. */
function actionsOf(host: Host, other: Host, flags: readonly string[]): [RegExp, (...groups: string[]) => unknown][] {
  let printed = "";
  const flagOf = ([, name = "", value]: string[]) => `--${name.toLowerCase().replaceAll("_", "-")}=${value}`;
  const startAsPrinted = () => host.start(...flags, ...[...printed.matchAll(/^ETCD_(\w+)="(.*)"$/gm)].map(flagOf));
  return [
    [/run "quoratectl member remove" with its ID/, async () => other.ctl("member", "remove", await other.idOf(host))],
    [new RegExp(`move the contents of ${host.data} away`), () => host.remove()],
    [
      /run "quoratectl (member add [^"]+)"/,
      async (words) => {
        printed = await other.ctl(...words.split(" "));
      },
    ],
    [/start it with the settings that this prints/, startAsPrinted],
    [
      /Start the member with --join|Set --join to the client URLs of other|remove --force-new-cluster/,
      () => host.start(host.joinFlag),
    ],
    [/stop them|stop all members/, () => stopAll(host.all)],
    [/once with --force-new-cluster|force a new cluster/, () => startAll([other], "--force-new-cluster")],
    [/start the member again|Restart it|Start member m\d again|restart one member/, () => startAll([host])],
    [/Run: "quoratectl (member repair \w+)"/, (words) => other.ctl(...words.split(" "))],
  ];
}

/** The steps that the sentence with these words names, in its order. @param flags for a start with printed settings. */
export function stepsOf(advice: string, words: string, host: Host, flags: readonly string[] = []) {
  const sentence = advice.split(/(?<=\.) (?=[A-Z])/).find((one) => one.includes(words)) ?? "";
  const steps = actionsOf(host, host.all[0] as Host, flags).flatMap(([phrase, act]) => {
    const found = phrase.exec(sentence);
    return found === null ? [] : [{ at: found.index, text: found[0], run: () => act(...found.slice(1)) }];
  });
  expect(steps, `"${words}" in: ${advice}`).not.toEqual([]);
  return steps.sort((a, b) => a.at - b.at);
}

export async function follow(...given: Parameters<typeof stepsOf>): Promise<void> {
  for (const { run } of stepsOf(...given)) await run();
}

/** Runs the commands of the advice exactly as it gives them. */
export async function runCommands(advice: string, host: Host): Promise<void> {
  const commands = splitAdvice(advice).filter(({ kind }) => kind === "command");
  expect(commands, advice).not.toEqual([]);
  for (const { text } of commands) await host.ctl(...text.split(" "));
}

/** The path, number or command that the pattern's group finds in the advice. */
export function named(advice: string, pattern: RegExp): string {
  return pattern.exec(advice)?.[1] ?? expect.fail(`no ${pattern} in: ${advice}`);
}

export function corrupt(path: string, at: number): void {
  const bytes = readFileSync(path);
  writeFileSync(path, bytes.fill(bytes.readUInt8(at) ^ 0x55, at, at + 1));
}
