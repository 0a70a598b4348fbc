import { del } from "./commands/del.js";
import { get } from "./commands/get.js";
import { put } from "./commands/put.js";
import type { Command } from "./frame/command.js";
import { firstWord } from "./frame/find-command.js";
import { globalFlags } from "./frame/global-flags.js";
import { helpFlag } from "./frame/help.js";

const frequent: readonly Command[] = [get, put, del];

/** Their names. */
const frequentNames: readonly string[] = frequent.map(({ name }) => name);

/**
 * The program with the commands that scripts call all the time, if the arguments name one of them in full. The others, and what only they need, would take
 * longer to load than these take to run (scripts/bundle.mjs).
 */
export function frequentCommands(programName: string, argv: readonly string[]): Command | undefined {
  const at = firstWord(argv, { ...globalFlags, help: helpFlag });
  const isFrequent = at !== undefined && frequentNames.includes(argv[at] ?? "");
  return isFrequent ? { name: programName, short: "", commands: frequent } : undefined;
}
