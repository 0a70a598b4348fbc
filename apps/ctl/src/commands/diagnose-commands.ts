import type { CommandContext } from "../cli/command.js";
import type { FlagTable } from "../cli/flag-table.js";

/** The flags that say which cluster a command reaches, and as whom. Passwords and tokens are never printed. */
const connectionFlags = [
  "endpoints",
  "discovery-srv",
  "discovery-srv-name",
  "insecure-discovery",
  "insecure-transport",
  "insecure-skip-tls-verify",
  "cacert",
  "cert",
  "key",
  "user",
] as const;

/** Turns the arguments of a command in a finding's advice into a command line. */
export type CommandFormat = (words: string) => string;

/**
 * Repeats the connection flags of this invocation, so that an advised command reaches the same cluster. Call it before
 * `connect`, which adds the environment's values: the advised command inherits those, and would refuse them as flags.
 */
export function commandFormatOf(context: Pick<CommandContext<FlagTable>, "globals" | "isGiven" | "io">): CommandFormat {
  const flags = connectionFlags
    .filter((name) => context.isGiven(name))
    .map((name) => {
      const value = String(context.globals[name]);
      return `--${name}=${quoteForShell(name === "user" ? value.replace(/:.*/s, "") : value)}`;
    });
  const hasTimeout = Boolean(context.io.env.ETCDCTL_COMMAND_TIMEOUT);
  return (words) =>
    ["quoratectl", ...flags, hasTimeout ? words.replace(/ --command-timeout=\w+/, "") : words].join(" ");
}

function quoteForShell(text: string): string {
  return /^[\w@%+:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
