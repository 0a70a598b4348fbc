import { ClientError, rpcs } from "@quorate/client";
import { StatusCode } from "@quorate/client/internal";
import type { TopResponse } from "@quorate/proto";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import { sanitizeForTerminal, isAnsiTerminal } from "../output/terminal-text.js";
import type { ProcessIo } from "../process-io.js";
import { badArguments } from "./message-forms.js";
import { isOutage } from "./probe-endpoints.js";
import { topForms, topLines } from "./top-forms.js";

const historySeconds = 900;
const liveWindowSeconds = 10;
const refreshMs = 2000;
const unsupported = "this member runs etcd or an older Quorate, which does not report its load: use another endpoint";

export const top = defineCommand({
  name: "top",
  short: "Shows which clients and key prefixes load the cluster",
  long: `Lists the heaviest clients and key prefixes of all members. On a terminal it shows the last 10 seconds until it is
interrupted. In a pipe, or with --once, --ago or --write-out, it prints one report. Members keep 15 minutes.

TIME is the share of a member's time, at the MEMBER where it is largest. The other columns are sums over all members.`,
  group: "Cluster maintenance commands",
  flags: {
    window: { kind: "duration", default: 60_000, help: "length of the period" },
    ago: { kind: "duration", help: "how long ago the period ended" },
    limit: { kind: "int", default: 10n, help: "number of clients and of prefixes to list, from 1 to 100" },
    once: { kind: "bool", help: "print one report, also on a terminal" },
  },
  async run(context) {
    const { flags, io } = context;
    const request = {
      windowSeconds: Math.floor(flags.window / 1000),
      agoSeconds: Math.floor(flags.ago / 1000),
      limit: Number(flags.limit),
    };
    if (context.args.length > 0) throw badArguments("top command accepts no arguments");
    if (request.limit < 1 || request.limit > 100) throw badArguments("--limit must be from 1 to 100");
    if (request.windowSeconds < 1) throw badArguments("--window must be at least 1s");
    if (request.agoSeconds < 0 || request.agoSeconds + request.windowSeconds > historySeconds) {
      throw badArguments("--ago and --window must give a period within the last 15 minutes");
    }
    const session = await context.connect();
    const isOnce = flags.once || context.isGiven("ago") || context.globals["write-out"] !== "simple";
    const isLive = !isOnce && isAnsiTerminal(io.stdout, io);
    if (isLive && !context.isGiven("window")) request.windowSeconds = liveWindowSeconds;
    const read = (): Promise<TopResponse> =>
      session.call(rpcs.top, request, { timeoutMs: context.timeoutMs }).catch((error: unknown) => {
        if (!(error instanceof ClientError) || error.status !== StatusCode.Unimplemented) throw error;
        throw new CommandFailure(ExitCode.Error, unsupported, { cause: error });
      });
    return isLive ? showLive(io, read) : topForms(await read(), io.stdout.columns);
  },
});

/** Runs until a signal ends the program. During an outage the last report stays on the screen. */
async function showLive(io: ProcessIo, read: () => Promise<TopResponse>): Promise<never> {
  let report = await read();
  let problem = "";
  for (;;) {
    const lines = topLines(report, io.stdout.rows ? io.stdout.rows - 2 : undefined, io.stdout.columns);
    // Each frame turns line wrapping off and on again, so there is nothing to restore at the end.
    io.stdout.write(`\x1b[H\x1b[?7l${[...lines, problem].map((line) => `\x1b[K${line}\n`).join("")}\x1b[J\x1b[?7h`);
    await new Promise<void>((resolve) => io.clock.after(refreshMs, resolve));
    try {
      report = await read();
      problem = "";
    } catch (error) {
      if (!(error instanceof ClientError) || !isOutage(error)) throw error;
      problem = `Not up to date: ${sanitizeForTerminal(error.message)}`;
    }
  }
}
