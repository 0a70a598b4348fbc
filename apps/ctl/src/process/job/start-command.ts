import type { ChildProcess, StdioOptions } from "node:child_process";
import { constants } from "node:os";
import type { ChildEnd, ProgramOptions } from "../../process-io.js";
import { endOf } from "../child.js";
import { type GuardReport, type GuardRequest, guardVariable } from "./guard.js";
import type { Inheritance } from "./inheritance.js";

/** A command, and all that it is to inherit. */
export type Launch = Readonly<{ argv: readonly string[]; stdin: ProgramOptions["stdin"]; inheritance: Inheritance }>;

export type StartedCommand = Readonly<{
  /** The child of this process: the command or its guard. It is undefined if none could be started. */
  pid: number | undefined;
  childEnded: Promise<unknown>;
  commandEnded: Promise<ChildEnd>;
  /** Sends the command a signal, unless it has got that as a member of the process group of this process. */
  signal(signal: NodeJS.Signals, hasReachedGroup: boolean): void;
  /** Call it when all processes of the job have ended. */
  close?(): void;
}>;

/** Starts a command below a guard, in the process group of this process. */
export async function startGuarded(launch: Launch): Promise<StartedCommand> {
  const { spawn } = await import("node:child_process");
  const isSingleFile = process.versions.bun !== undefined || process.getBuiltinModule("node:sea").isSea();
  // A single file may have been replaced during the wait for the lock. Its name selects the program in it.
  const guard = spawn(
    isSingleFile ? "/proc/self/exe" : process.execPath,
    isSingleFile ? [] : ["--disable-sigusr1", process.argv[1] ?? ""],
    {
      argv0: "quoratectl",
      env: { ...process.env, NODE_OPTIONS: "", [guardVariable]: "true" },
      stdio: stdioOf(launch, "ipc"),
    },
  );
  const send = (request: GuardRequest): void => void guard.send(request, () => {}); // Its end is reported by itself.
  const childEnded = endOf(guard);
  const [started, commandEnded] = [Promise.withResolvers<undefined>(), Promise.withResolvers<ChildEnd>()];
  let wasReady = false;
  guard.on("message", (report: GuardReport) => {
    wasReady = true;
    if (report.kind === "ready") send({ kind: "start", argv: launch.argv, inheritance: launch.inheritance });
    else started.resolve(undefined);
    if (report.kind === "command-ended") commandEnded.resolve(report.end);
  });
  const earlyEnd = await Promise.race([started.promise, childEnded]);
  // A guard that is not ready yet has no signal handlers, but the command would not have died of an ignored signal.
  const signal = earlyEnd?.kind === "signalled" ? constants.signals[earlyEnd.signal as NodeJS.Signals] : 0;
  if (!wasReady && launch.inheritance.ignoredSignals.includes(signal)) return startGuarded(launch);
  void childEnded.then((end) => {
    const message = "the process that guards the command has failed";
    commandEnded.resolve(end.kind === "exited" ? { kind: "failed", message } : end);
  });
  return {
    pid: guard.pid,
    childEnded,
    commandEnded: commandEnded.promise,
    signal: (signal, hasReachedGroup) => send({ kind: "signal", signal, hasReachedGroup }),
  };
}

/** Starts a command in a new session, for systems on which a guard could not follow its processes. */
export async function startDetached(launch: Launch): Promise<StartedCommand> {
  const { spawn } = await import("node:child_process");
  const [program = "", ...rest] = launch.argv;
  const env = Object.fromEntries(launch.inheritance.environment.map((entry) => entry.split(/=(.*)/s, 2)));
  const child = spawn(program, rest, { env, stdio: stdioOf(launch, "ignore"), detached: true });
  const ended = endOf(child);
  let killer: ChildProcess | undefined;
  if (child.pid !== undefined) {
    // The input of this shell ends when this process does.
    const script = `read -r line; kill -s KILL -- -${child.pid}`;
    killer = spawn("/bin/sh", ["-c", script], { stdio: ["pipe", "ignore", "ignore"], detached: true });
    killer.on("error", () => {}); // There is no shell.
  }
  return {
    pid: child.pid,
    childEnded: ended,
    commandEnded: ended,
    signal: (signal) => void child.kill(signal),
    close: () => void killer?.kill("SIGKILL"),
  };
}

/** Passes each inherited descriptor on under its own number. The first free number is used as `firstFree` says. */
function stdioOf({ stdin, inheritance: { descriptors } }: Launch, firstFree: "ipc" | "ignore"): StdioOptions {
  const stdio = new Array<number | "ipc" | "ignore">(Math.max(2, ...descriptors) + 2).fill("ignore");
  for (const descriptor of [1, 2, ...descriptors]) stdio[descriptor] = descriptor;
  stdio[stdio.indexOf("ignore", 3)] = firstFree;
  if (stdin === "inherit") stdio[0] = 0;
  return stdio;
}
