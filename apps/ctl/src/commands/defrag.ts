import { ClientError, rpcs } from "@quorate/client";
import { formatGoDuration } from "@quorate/common/internal";
import { errorText, isLoginFailure } from "../connection/go-error.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import { Progress } from "../output/progress.js";
import { clusterFlags, connectToSelectedEndpoints } from "./endpoint/chosen-endpoints.js";
import { runOffline } from "./offline-commands.js";

export const defrag = defineCommand({
  name: "defrag",
  short: "Defragments the storage of the etcd members with given endpoints",
  group: "Cluster maintenance commands",
  flags: {
    ...clusterFlags,
    "data-dir": { kind: "string", help: "defragment the data directory of a stopped member instead" },
  },
  async run(context) {
    if (context.flags["data-dir"] !== "") return runOffline(context, { commandPath: ["defrag"], flags: ["data-dir"] });
    const session = await connectToSelectedEndpoints(context);
    const { clock } = context.io;
    let failures = 0;
    for (const endpoint of session.endpoints) {
      const startMs = clock.nowMs();
      const progress = new Progress(context.io);
      const took = () => formatGoDuration(clock.nowMs() - startMs);
      try {
        progress.showPeriodically(
          () => `defragmenting ${endpoint}, ${Math.floor((clock.nowMs() - startMs) / 1_000)} s`,
        );
        await session
          .call(rpcs.defragment, {}, { endpoint, timeoutMs: context.timeoutMs })
          .finally(() => progress.end());
        const line = `Finished defragmenting etcd member[${endpoint}]. took ${took()}`;
        context.printText((page) => page.line(line));
      } catch (error) {
        if (!(error instanceof ClientError) || isLoginFailure(error)) throw error;
        context.warn(`Failed to defragment etcd member[${endpoint}]. took ${took()}. (${errorText(error)})`);
        failures += 1;
      }
    }
    return failures === 0 ? ExitCode.Success : ExitCode.Error;
  },
});
