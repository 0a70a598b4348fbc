import { ClientError, rpcs } from "@quorate/client";
import { StatusCode } from "@quorate/client/internal";
import { type SettingsChangeRequest, SettingsResponse } from "@quorate/proto";
import type { ClusterSetting } from "@quorate/proto/internal";
import { type CommandContext, defineCommand } from "../cli/command.js";
import type { FlagTable } from "../cli/flag-table.js";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { Forms } from "../output/forms.js";
import { messageJson } from "../output/json.js";
import { sanitizeForTerminal } from "../output/terminal-text.js";

const flags = {
  force: { kind: "bool", help: "make the change even if it stops writes or deletes history at once" },
} as const;

const badArguments = (message: string): CommandFailure => new CommandFailure(ExitCode.BadArguments, message);

const set = defineCommand({
  name: "set",
  usage: "<name> <value> [<name> <value>...]",
  short: "Sets cluster settings, which win over the members' flags",
  long: `The names and values are those of the server's flags, and "config list" shows them. NAME=VALUE works too, and is
the way to give a negative number. The quota can have a unit, as in 8GiB. Raising it above the size of the
database also disarms the NOSPACE alarm.`,
  flags,
  run: (context) => change(context, { set: pairsOf(context.args), force: context.flags.force }),
});

const unset = defineCommand({
  name: "unset",
  usage: "<name> [<name>...]",
  short: "Removes cluster settings, so that each member follows its flags again",
  flags,
  run(context) {
    if (context.args.length === 0) throw badArguments("expected the name of a setting");
    return change(context, { unset: [...context.args], force: context.flags.force });
  },
});

const get = defineCommand({
  name: "get",
  usage: "<name>",
  short: "Prints the value of a setting that is in effect",
  async run(context) {
    if (context.args.length !== 1) throw badArguments("expected the name of one setting");
    const response = await readSettings(context);
    const found = response.settings.find(({ name }) => name === context.args[0]);
    if (found === undefined) {
      const names = response.settings.map(({ name }) => name).join(", ");
      throw badArguments(
        sanitizeForTerminal(`${JSON.stringify(context.args[0])} is not a cluster setting; these are ${names}`),
      );
    }
    return {
      ...formsOf({ ...response, settings: [found] }),
      simple: (page) => page.line(sanitizeForTerminal(found.value)),
    };
  },
});

const list = defineCommand({
  name: "list",
  short: "Lists the settings that are in effect, and where each comes from",
  long: 'Flags and defaults are those of the member that responds. "diagnose" reports members that disagree.',
  async run(context) {
    if (context.args.length > 0) throw badArguments("the command takes no arguments");
    return formsOf(await readSettings(context));
  },
});

export const config = defineCommand({
  name: "config",
  short: "Changes settings of the whole cluster without a restart",
  group: "Cluster maintenance commands",
  commands: [set, get, unset, list],
});

function pairsOf(args: readonly string[]): { name: string; value: string }[] {
  const pairs = [];
  const words = [...args];
  do {
    const word = words.shift() ?? "";
    const at = word.indexOf("=");
    const [name, value] = at < 0 ? [word, words.shift()] : [word.slice(0, at), word.slice(at + 1)];
    if (value === undefined) throw badArguments("expected the name of a setting and its value");
    pairs.push({ name, value });
  } while (words.length > 0);
  return pairs;
}

async function readSettings(context: CommandContext<FlagTable>): Promise<SettingsResponse> {
  const session = await context.connect();
  return session.call(rpcs.settingsList, {}, { timeoutMs: context.timeoutMs, isQuiet: true }).catch(explainFailure);
}

async function change(context: CommandContext<FlagTable>, request: Partial<SettingsChangeRequest>): Promise<Forms> {
  const session = await context.connect();
  const options = { timeoutMs: context.timeoutMs, isQuiet: true };
  return formsOf(await session.call(rpcs.settingsChange, request, options).catch(explainFailure));
}

function explainFailure(error: unknown): never {
  if (!(error instanceof ClientError) || error.status !== StatusCode.Unimplemented) throw error;
  const message = "this endpoint has no cluster settings: it is etcd, a proxy, or Quorate 0.7.0 or earlier";
  throw new CommandFailure(ExitCode.Error, message, { cause: error });
}

function sourceOf({ source, author, changedTimeUs, localSource, localValue, missingFlag }: ClusterSetting): string {
  const time = `${new Date(Number(changedTimeUs / 1000n)).toISOString().slice(0, 19)}Z`;
  const parts = [source === "cluster" ? `cluster, set ${author === "" ? "" : `by ${author} `}at ${time}` : source];
  if (source === "cluster" && localSource === "flag") parts.push(`overrides the flag's ${localValue}`);
  if (source !== "default" && missingFlag !== "") parts.push(`no effect without --${missingFlag}`);
  return parts.join("; ");
}

function formsOf(response: SettingsResponse): Forms {
  const rows = response.settings.map((one) => [one.name, one.value, sourceOf(one)].map(sanitizeForTerminal));
  return {
    simple: (page) => {
      for (const [name, value, source] of rows) page.line(`${name}=${value} (${source})`);
      for (const note of response.notes) page.line(sanitizeForTerminal(note));
    },
    json: () => messageJson(SettingsResponse.name, response),
    protobuf: () => SettingsResponse.encode(response),
    table: () => ({ header: ["setting", "value", "source"], rows }),
  };
}
