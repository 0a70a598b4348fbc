import { rootCommand } from "../../../apps/ctl/dist/commands.js";
import { ExitCode } from "../../../apps/ctl/dist/exit-codes.js";
import type { Command } from "../../../apps/ctl/dist/cli/command.js";
import { defaultOf, type FlagTable } from "../../../apps/ctl/dist/cli/flag-table.js";
import { globalsOf } from "../../../apps/ctl/dist/cli/global-flags.js";
import { offlineProgram } from "../../../apps/ctl/dist/offline/program.js";
import { formatGoDuration } from "../../../packages/common/dist/internal.js";
import { code, codeList, paragraphs, plain, type Sections, sortedEntries, table } from "../markdown.ts";

const exitMeanings: Readonly<Record<keyof typeof ExitCode, string>> = {
  Success: "Success.",
  Error: "A failed request, an unknown command or flag, or an unhealthy endpoint.",
  BadConnection: "No connection could be established with these endpoints and credentials.",
  InvalidInput: "Malformed standard input.",
  BadFeature: "An unsupported value or output format.",
  Interrupted: "A watch or snapshot was interrupted.",
  BadArguments: "Wrong arguments.",
  BrokenPipe: "The reader of standard output has gone.",
};

type Entry = readonly [name: string, command: Command];
type Flag = readonly [name: string, spec: FlagTable[string]];

/** A flag that this many commands have is described once, for the commands that have this many such flags. */
const sharedMin = 3;

export function cliSections(): Sections {
  const [online, offline] = [rootCommand("quoratectl"), offlineProgram("quorateutl")];
  const offlineCommands = runnableBelow(offline, offline.name);
  const commands = [...runnableBelow(online, online.name), ...offlineCommands];
  const sharedOf = sharedFlagsAmong(commands);
  const shared = new Map(commands.flatMap(([, command]) => sharedOf(command)));
  for (const [name, command] of commands)
    for (const [flag, spec] of sharedOf(command))
      if (spec.help !== shared.get(flag)?.help) throw new Error(`${name}: two shared flags are named --${flag}`);
  return {
    quoratectl: program(online, sharedOf, offlineCommands),
    quorateutl: program(offline, sharedOf, []),
    "shared-flags": flagTable(sortedEntries(Object.fromEntries(shared))),
    "exit-codes": table(
      ["Code", "Meaning"],
      Object.entries(ExitCode).map(([name, value]) => [String(value), exitMeanings[name as keyof typeof ExitCode]]),
    ),
  };
}

/** `twins` are the commands of the other program. One that both programs have is described only there. */
function program(root: Command, sharedOf: (command: Command) => Flag[], twins: readonly Entry[]): string {
  const entries = runnableBelow(root, root.name).map(([name, command]) => {
    const { usage, short, long, flags = {} } = command;
    const words = name.slice(root.name.length + 1);
    const textOf = (one: Command): string => commandText(words, one, sharedOf(one));
    const twin = twins.find(([other, one]) => other.endsWith(` ${words}`) && textOf(one) === textOf(command));
    if (long === undefined && Object.keys(flags).length === 0)
      return { row: [code([words, usage].filter(Boolean).join(" ")), plain(short)], section: "" };
    return {
      row: [`[${code(words)}](#${(twin?.[0] ?? name).replaceAll(" ", "-")})`, plain(short)],
      section: twin ? "" : `### ${name}\n\n${commandText(name, command, sharedOf(command))}`,
    };
  });
  return paragraphs([
    table(
      ["Command", "Description"],
      entries.map(({ row }) => row),
    ),
    `### Global flags of ${root.name}`,
    flagTable(sortedEntries(globalsOf(root))),
    ...entries.map(({ section }) => section),
  ]);
}

/** Commands by their full names. A group appears only if it has flags or an action of its own. */
function runnableBelow(parent: Command, parentName: string): [string, Command][] {
  const children = Object.fromEntries((parent.commands ?? []).map((child) => [`${parentName} ${child.name}`, child]));
  return sortedEntries(children).flatMap(([name, child]) => {
    const below = runnableBelow(child, name);
    return child.run === undefined && child.flags === undefined ? below : [[name, child], ...below];
  });
}

/** Gives those flags of a command that the table of shared flags describes. */
function sharedFlagsAmong(commands: readonly Entry[]): (command: Command) => Flag[] {
  const flagsOf = ({ flags = {} }: Command): Flag[] => sortedEntries(flags);
  const textOf = (flag: Flag): string => flagRow(flag).join();
  const uses = Map.groupBy(
    commands.flatMap(([, command]) => flagsOf(command)),
    textOf,
  );
  return (command) => {
    const shared = flagsOf(command).filter((flag) => (uses.get(textOf(flag))?.length ?? 0) >= sharedMin);
    return shared.length >= sharedMin ? shared : [];
  };
}

function commandText(name: string, command: Command, shared: readonly Flag[]): string {
  const { usage, long = "", flags = {}, environmentVariables = [] } = command;
  const own = sortedEntries(flags).filter(([flag]) => !shared.some(([other]) => other === flag));
  return paragraphs([
    `\`\`\`text\n${paragraphs([[name, usage].filter(Boolean).join(" "), long.trim()])}\n\`\`\``,
    own.length === 0 ? "" : flagTable(own),
    shared.length === 0 ? "" : `[Shared flags](#shared-flags): ${codeList(shared.map(([flag]) => `--${flag}`))}.`,
    environmentVariables.length === 0 ? "" : `Environment: ${codeList(environmentVariables)}.`,
  ]);
}

function flagTable(flags: readonly Flag[]): string {
  return table(["Flag", "Type", "Default", "Description"], flags.map(flagRow));
}

function flagRow([name, spec]: Flag): string[] {
  return [
    codeList(spec.short === undefined ? [`--${name}`] : [`--${name}`, `-${spec.short}`]),
    spec.kind,
    code(spec.kind === "duration" ? formatGoDuration(spec.default ?? 0) : String(defaultOf(spec))),
    plain(spec.help),
  ];
}
