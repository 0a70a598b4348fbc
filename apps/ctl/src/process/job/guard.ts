// The guard is a second process of this program, between `lock` and its command. If `lock` is killed, nothing renews
// the lock any more, so the guard kills the job. Only an ancestor that is a subreaper can find all of its processes.
import { constants } from "node:os";
import type { ChildEnd } from "../../process-io.js";
import { failureToStart } from "../child.js";
import { type CLibrary, loadCLibrary } from "./c-library.js";
import type { Inheritance } from "./inheritance.js";
import { descendants, groupOf, sendSignal } from "./job-processes.js";
import { relayedSignals } from "./signal-relay.js";
import { spawnExactly } from "./spawn-exactly.js";
import { becomeSubreaper, WNOHANG } from "./subreaper.js";

/** What `lock` asks of its guard. With `hasReachedGroup`, the sender has signalled the whole process group of `lock`. */
export type GuardRequest = Readonly<
  | { kind: "start"; argv: readonly string[]; inheritance: Inheritance }
  | { kind: "signal"; signal: NodeJS.Signals; hasReachedGroup: boolean }
>;

/** The guard sends these in this order. It exits with 0 when the job has ended. */
export type GuardReport = Readonly<{ kind: "ready" | "started" } | { kind: "command-ended"; end: ChildEnd }>;

/** The variable that makes this program run as a guard. */
export const guardVariable = "QUORATE_JOB_GUARD";
/** The interval for killing again, because a process of another user cannot be stopped and may keep forking. */
const killAgainMs = 1000;

export function isGuard(): boolean {
  return process.env[guardVariable] === "true" && process.send !== undefined;
}

export function runGuard(): void {
  const c = loadCLibrary();
  const subreaper = c && becomeSubreaper(c);
  if (c === undefined || subreaper === undefined) process.exit(1);
  const job = descendants(subreaper);
  const lockGroup = groupOf(process.pid);
  let command: number | undefined;
  let lastReport = Promise.resolve();
  const report = (message: GuardReport): void => {
    // The callback also gets the error if `lock` has gone.
    lastReport = new Promise((resolve) => process.send?.(message, () => resolve()));
  };
  const reap = (): void => {
    const status = Buffer.alloc(4);
    for (let pid = c.waitpid(-1, status, WNOHANG); pid !== 0; pid = c.waitpid(-1, status, WNOHANG)) {
      if (pid < 0) return void lastReport.then(() => process.exit(0)); // No child is left.
      if (pid !== command) continue;
      command = undefined;
      report({ kind: "command-ended", end: endOfStatus(status.readInt32LE()) });
    }
  };
  const kill = (): void => job.signalAll({ pid: process.pid, hasEnded: false }, "SIGKILL");
  // The group's signals from before the start have missed the command. Later ones, from a supervisor that signals
  // every process of a service, are ignored.
  const earlySignals = new Set<NodeJS.Signals>();
  for (const signal of relayedSignals) process.on(signal, () => earlySignals.add(signal));
  process.on("SIGCHLD", reap).on("disconnect", () => {
    kill();
    setInterval(kill, killAgainMs);
    reap();
  });
  process.on("message", (request: GuardRequest) => {
    if (request.kind === "start") {
      const started = start(request, c);
      command = typeof started === "number" ? started : undefined;
      if (command !== undefined) for (const signal of earlySignals) sendSignal(command, signal);
      report(typeof started === "number" ? { kind: "started" } : { kind: "command-ended", end: started });
      reap();
    } else if (command !== undefined && !(request.hasReachedGroup && groupOf(command) === lockGroup)) {
      sendSignal(command, request.signal);
    }
  });
  // `pkill -KILL quoratectl` must not match this process.
  process.title = "job-guard";
  report({ kind: "ready" });
}

function start({ argv, inheritance }: GuardRequest & { kind: "start" }, c: CLibrary): number | ChildEnd {
  // With SIGCHLD ignored, the kernel would discard the command's exit status.
  const ignoredSignals = inheritance.ignoredSignals.filter((signal) => signal !== constants.signals.SIGCHLD);
  try {
    const pid = spawnExactly(argv, { ...inheritance, ignoredSignals }, c);
    // The command keeps the terminal and the process group. The guard leaves, to outlive a SIGKILL to that group.
    c.setsid();
    return pid;
  } catch (error) {
    return failureToStart(argv[0] ?? "", error as Error);
  }
}

function endOfStatus(status: number): ChildEnd {
  const number = status & 0x7f;
  if (number === 0) return { kind: "exited", code: (status >> 8) & 0xff };
  const name = Object.entries(constants.signals).find(([, known]) => known === number)?.[0];
  return { kind: "signalled", signal: name ?? `${number}` };
}
