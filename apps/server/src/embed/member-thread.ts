// The entry point of an embedded member's worker thread. It runs the same daemon as the server binary, and emulates the
// process around it: arguments, signals, exit and restart.
import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import { RealClock, RealRandom } from "@quorate/common";
import { withCode } from "@quorate/common/internal";
import { memberStarter } from "../lifecycle/compose.js";
import type { LogLine } from "../config/log-line.js";
import { readConfig } from "../config/read-config.js";
import type { Member } from "../member/member.js";
import { realTurn } from "../ports/turn.js";
import { type ProcessContext, runConfigured, type StartMember } from "../lifecycle/process/daemon.js";
import { realHostServices, realProcessInfo, realWait } from "../lifecycle/process/real-process.js";
import { enableAuth } from "./enable-auth.js";
import type { FromThread, RaftView, ThreadData, ThreadFailure, ToThread } from "./messages.js";
import { Partition } from "./partition.js";
import { flagsOf } from "./setting-options.js";

/** The port to the application's thread, which has started this one. */
const host = parentPort as MessagePort;
const { settings, rootPassword, unreachable } = workerData as ThreadData;
/** Simulates a network partition, by keeping the member from connecting to these peers. */
const partition = new Partition(unreachable);
/** The daemon's injected dependencies. `turn` runs a callback in a later event loop iteration, and `wait` sleeps. */
const ports = { clock: new RealClock(), random: new RealRandom(), turn: realTurn, wait: realWait };
let member: Member | undefined;
let failure: ThreadFailure | undefined;
let stop = (): void => end(undefined);

function sendToHost(message: FromThread): void {
  host.postMessage(message);
}

function end(cause: ThreadFailure | undefined): never {
  halt({ kind: "ended", failure: cause });
}

/** Blocks until the application's thread terminates this one: after a failed sync nothing may be acknowledged. */
function halt(last: FromThread): never {
  sendToHost(last);
  for (;;) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
}

/** The cause and the advice in the last lines that the daemon logs. */
function failureOf(lines: readonly LogLine[], stderr = ""): ThreadFailure {
  const line = lines.findLast(({ fields }) => fields?.error !== undefined) ?? lines.at(-1);
  const cause = stderr.split("\n")[0]?.replace("panic: ", "") || String(line?.fields?.error ?? line?.message);
  const { advice, stack } = lines.at(-1)?.fields ?? {};
  return { reason: advice === undefined ? cause : `${cause}. ${advice}`, stack: stack as string | undefined };
}

function viewOf({ core, state }: Member): RaftView {
  return {
    leader: core.raftStatus().leader,
    voters: state.membership.list().filter(({ isLearner }) => !isLearner).length,
  };
}

function createThreadEnvironment(argv: readonly string[]): ProcessContext {
  const removed = { reason: "the member has been permanently removed from the cluster", isRemoved: true };
  return {
    ...realHostServices(),
    argv,
    environment: {},
    writesLogAsync: true,
    // A request to stop takes the path of SIGTERM, with its deadline.
    signals: {
      pid: 0,
      ignoresHangup: false,
      on: (signal, run) => {
        if (signal === "SIGTERM") stop = run;
      },
      off: () => {},
      raise: () => end(undefined),
      end: () => end(undefined),
    },
    // A worker has its own `process` object: these listeners see only the errors of this thread.
    onUncaught: (run) => {
      process.on("uncaughtException", run);
      process.on("unhandledRejection", (reason) =>
        run(reason instanceof Error ? reason : withCode("member/failed", new Error(String(reason)))),
      );
    },
    onFailure: (lines) => {
      failure ??= failureOf(lines);
    },
    writeOut: () => {},
    writeError: () => {},
    exit: () => end(failure),
    restart: (beforeEnd) => {
      beforeEnd();
      halt({ kind: "restart" });
    },
    // The only end without a failure or a signal is the removal from the cluster.
    end: () => end(failure ?? removed),
  };
}

function createStarter(writeCodeCache: () => Promise<void>): StartMember {
  return (context) =>
    memberStarter({
      ...ports,
      process: { ...realProcessInfo, argv: [] },
      sharesProcess: true,
      createNetwork: partition.createNetwork,
      beforeServing: async (serving) => {
        if (member !== undefined) return;
        if (rootPassword !== undefined) await enableAuth(serving, rootPassword, { ...ports, logger: context.logger });
        // The daemon writes the code cache later, but many members in tests live only for milliseconds.
        await writeCodeCache();
        member = serving;
        sendToHost({ kind: "serving", id: serving.id });
      },
    })(context);
}

/** @param writeCodeCache saves V8's compiled code for faster later starts, unless it is saved already. */
export function runMember(writeCodeCache: () => Promise<void>): void {
  host.on("message", (message: ToThread) => {
    if (message.kind === "stop") return stop();
    if (message.kind === "partition") partition.set(message.unreachable);
    sendToHost({ kind: "view", view: member && viewOf(member) });
  });
  const flags = flagsOf(settings);
  // The emulated process, through which the daemon gets its arguments and signals, and exits.
  const world = createThreadEnvironment(typeof flags === "string" ? end({ reason: flags }) : flags);
  const result = readConfig(world);
  if (result.kind === "exit") end(failureOf(result.lines, result.stderr));
  void runConfigured(world, result, createStarter(writeCodeCache));
}
