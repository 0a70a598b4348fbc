import "./process/idle-signals.js";
import { hostname } from "node:os";
import { RealClock, RealRandom } from "@quorate/common";
import { otherPrograms } from "./config/usage.js";
import { realTurn } from "./ports/turn.js";
import { runDaemon } from "./process/daemon.js";
import { endAtOnce } from "./process/end-at-once.js";
import { endWithParent } from "./process/end-with-parent.js";
import { keepSignalsAsFirstProcess } from "./process/first-process.js";
import { nameProcess } from "./process/process-name.js";
import { realProcess, realProcessView, realWait } from "./process/real-process.js";
import { endOnSignalsAsFirstProcess } from "./process/signals.js";

const ports = {
  clock: new RealClock(),
  random: new RealRandom(),
  turn: realTurn,
  wait: realWait,
  process: realProcessView,
};

keepSignalsAsFirstProcess();
nameProcess();
// As etcd. The default action would write the keys into a core file, and does not apply to PID 1.
process.on("SIGQUIT", () => endAtOnce(2));
if (process.env.QUORATE_ENDS_WITH_PARENT === "true") endWithParent();

/** @param loaded is called when the member's code has been loaded, before V8's flags are set. */
export async function run(loaded: () => void): Promise<void> {
  const world = { ...realProcess(), defersLog: true };
  const program = otherPrograms.find((name) => name === world.argv[0]);
  if (program !== undefined) {
    const restoreSignals = endOnSignalsAsFirstProcess(world.signals);
    const { runProgram } = await import("./proxy/run-program.js");
    await runProgram(program, { ...ports, world, hostname: hostname() });
    restoreSignals();
    return;
  }
  await runDaemon(world, async (context) => {
    // What only says a version or refuses its settings need not load a database.
    const { memberStarter } = await import("./compose.js");
    loaded();
    return memberStarter(ports)(context);
  });
}
