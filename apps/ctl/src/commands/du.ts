import { ClientError, streamRpcs } from "@quorate/client";
import { StatusCode } from "@quorate/client/internal";
import type { DiskUsageReport } from "@quorate/proto/internal";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import { Progress } from "../output/progress.js";
import { duFlags, duForms, duRequest } from "./du-forms.js";
import { badArguments } from "./message-forms.js";

const unsupported =
  'this member runs etcd or an older Quorate, which does not report disk usage: use another endpoint, or run "snapshot save FILE" and then "quorateutl du FILE"';

export const du = defineCommand({
  name: "du",
  usage: "[options] [prefix]",
  short: "Shows which prefixes and keys take the most space",
  long: `Scans one member's database and lists the next level of prefixes, largest first. A level ends with a slash.

LIVE and HISTORY are the uncompressed sizes of keys and values. STORED estimates what both count against the quota.
Unless --command-timeout is given, only the start of the scan has a timeout.`,
  group: "Cluster maintenance commands",
  flags: duFlags,
  async run(context) {
    if (context.args.length > 1) throw badArguments("du command accepts at most one prefix");
    const request = duRequest(context.args[0] ?? "", context.flags);
    const session = await context.connect();
    // Whether the user has set a timeout, which then covers the whole scan.
    const isBounded = context.isGiven("command-timeout") || (context.io.env.ETCDCTL_COMMAND_TIMEOUT ?? "") !== "";
    const responses = session.stream((options) => session.client.stream(streamRpcs.diskUsage, request, options), {
      timeoutMs: isBounded ? context.timeoutMs : undefined,
    });
    const progress = new Progress(context.io);
    let report: DiskUsageReport | undefined;
    try {
      for await (const response of responses) {
        report = response.report;
        progress.show(() => `scanning, ${response.percent}%`);
      }
    } catch (error) {
      if (!(error instanceof ClientError) || error.status !== StatusCode.Unimplemented) throw error;
      throw new CommandFailure(ExitCode.Error, unsupported, { cause: error });
    } finally {
      progress.end();
    }
    if (report === undefined) throw new CommandFailure(ExitCode.Error, "the member ended the scan without a report");
    return duForms(report);
  },
});
