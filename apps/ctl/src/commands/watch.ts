import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import { followWatch, openWatch } from "./follow-watch.js";
import { watchInteractively } from "./watch-interactive.js";
import { readWatchVariables, parseWatchArguments, watchFlags, watchVariables } from "./watch-arguments.js";

export const watch = defineCommand({
  name: "watch",
  usage: "[options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]",
  short: "Watches events stream on keys or prefixes",
  long: `Prints the events of a key, a range of keys, or all keys with a prefix, until it is interrupted.

A command after '--' is run for each event, with ETCD_WATCH_REVISION, ETCD_WATCH_EVENT_TYPE, ETCD_WATCH_KEY and
ETCD_WATCH_VALUE in its environment. The key can also come from ${watchVariables.join(" and ")}.`,
  group: "Key-value commands",
  flags: watchFlags,
  environmentVariables: watchVariables,
  async run(context) {
    // The key and range end from the environment, if they are set.
    const envKeys = readWatchVariables(context.io);
    if (context.flags.interactive) return watchInteractively(context, envKeys);
    const watchArgs = parseWatchArguments(context, envKeys, context.flags.prefix);
    const session = await context.connect();
    await followWatch(
      session,
      openWatch(session, watchArgs, context.flags),
      watchArgs,
      context,
      () => context.flags["progress-notify"],
    );
    throw new CommandFailure(ExitCode.Interrupted, "watch is canceled by the server");
  },
});
