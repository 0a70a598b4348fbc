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

export function cliSections(): Sections {
  return {
    quoratectl: program(rootCommand("quoratectl")),
    quorateutl: program(offlineProgram("quorateutl")),
    "exit-codes": table(
      ["Code", "Meaning"],
      Object.entries(ExitCode).map(([name, value]) => [String(value), exitMeanings[name as keyof typeof ExitCode]]),
    ),
  };
}

function program(root: Command): string {
  const commands = runnableBelow(root, root.name);
  const index = commands.map(([name, { short }]) => [
    `[${code(name.slice(root.name.length + 1))}](#${name.replaceAll(" ", "-")})`,
    plain(short),
  ]);
  return paragraphs([
    table(["Command", "Description"], index),
    `### Global flags of ${root.name}`,
    flagTable(globalsOf(root)),
    ...commands.map(([name, command]) => commandSection(name, command)),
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

function commandSection(name: string, { usage, short, long, flags = {}, environmentVariables = [] }: Command): string {
  const synopsis = [name, usage].filter(Boolean).join(" ");
  return paragraphs([
    `### ${name}`,
    `\`\`\`text\n${synopsis}\n\n${(long ?? short).trim()}\n\`\`\``,
    Object.keys(flags).length === 0 ? "" : flagTable(flags),
    environmentVariables.length === 0 ? "" : `Environment: ${codeList(environmentVariables)}.`,
  ]);
}

function flagTable(flags: FlagTable): string {
  return table(
    ["Flag", "Type", "Default", "Description"],
    sortedEntries(flags).map(([name, spec]) => [
      codeList(spec.short === undefined ? [`--${name}`] : [`--${name}`, `-${spec.short}`]),
      spec.kind,
      code(spec.kind === "duration" ? formatGoDuration(spec.default ?? 0) : String(defaultOf(spec))),
      plain(spec.help),
    ]),
  );
}
