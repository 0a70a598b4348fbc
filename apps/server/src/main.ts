// The server's entry point. It runs either a member or one of the other programs, such as a proxy. Both are imported
// lazily, so that printing the version or rejecting a setting does not load them.
import "./lifecycle/process/ignored-signals.js";
import { hostname } from "node:os";
import { RealClock, RealRandom } from "@quorate/common";
import { proxySubcommands } from "./config/usage.js";
import { realTurn } from "./ports/turn.js";
import { runDaemon } from "./lifecycle/process/daemon.js";
import { exitImmediately } from "./lifecycle/process/exit-immediately.js";
import { endWithParent } from "./lifecycle/process/end-with-parent.js";
import { preventLostSignalsAsPid1 } from "./lifecycle/process/pid1-signals.js";
import { disableTransparentHugePages } from "./lifecycle/process/huge-pages.js";
import { startMemberThreads } from "./lifecycle/process/member-threads.js";
import { setProcessTitle } from "./lifecycle/process/process-name.js";
import { realProcessContext, realProcessInfo, realWait } from "./lifecycle/process/real-process.js";
import type { Loader } from "./lifecycle/process/run-bundled.js";
import { exitOnSignalsAsPid1 } from "./lifecycle/process/signals.js";

const ports = {
  clock: new RealClock(),
  random: new RealRandom(),
  turn: realTurn,
  wait: realWait,
  process: realProcessInfo,
};

preventLostSignalsAsPid1();
setProcessTitle();
// Exit with code 2, as etcd does. The default action would write the keys into a core dump, and does not apply to PID
// 1.
process.on("SIGQUIT", () => exitImmediately(2));
if (process.env.QUORATE_ENDS_WITH_PARENT === "true") endWithParent();

/** V8's code cache is saved this long after the member is ready, when the code that serves requests is compiled too. */
const saveCodeCacheAfterMs = 250;

export async function run(loader: Loader): Promise<void> {
  const processContext = { ...realProcessContext(), writesLogAsync: true };
  const program = proxySubcommands.find((name) => name === processContext.argv[0]);
  if (program !== undefined) {
    const restoreSignals = exitOnSignalsAsPid1(processContext.signals);
    const { runProgram } = await import("./proxy/run-program.js");
    // `world` is the program's access to its process: arguments, environment, output and signals.
    await runProgram(program, { ...ports, world: processContext, hostname: hostname() });
    restoreSignals();
    return;
  }
  if (processContext.argv[0] === "validate") {
    const { runValidate } = await import("./lifecycle/validate/run-validate.js");
    return processContext.exit(await runValidate({ ...processContext, environment: process.env }));
  }
  await runDaemon(processContext, async (context) => {
    disableTransparentHugePages();
    const threads = startMemberThreads(context.config, loader.prestarted);
    // Imported late: a run that only prints the version or rejects its settings need not load the database code.
    const { memberStarter } = await import("./lifecycle/compose.js");
    // Starting the member sets V8's flags, which is safe only once the worker threads have finished starting.
    await threads;
    const member = await memberStarter(ports)(context);
    // A result with a `kind` is a failure to start.
    if (!("kind" in member))
      void member.ready.then(() => ports.clock.after(saveCodeCacheAfterMs, () => void loader.saveCodeCache()));
    return member;
  });
}
