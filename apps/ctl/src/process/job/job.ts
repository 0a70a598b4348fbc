import { constants } from "node:os";
import type { Job, ProgramOptions } from "../../process-io.js";
import { loadCLibrary } from "./c-library.js";
import type { Inheritance } from "./inheritance.js";
import { canListProcesses, descendants, type JobProcesses, processGroup } from "./job-processes.js";
import { endingSignals, observeGroup, onRelayedSignals } from "./signal-relay.js";
import { type StartedCommand, startDetached, startGuarded } from "./start-command.js";
import { becomeSubreaper } from "./subreaper.js";

/**
 * The interval for polling processes that outlive the command. Members of a process group end without a SIGCHLD to this
 * process.
 */
const pollMs = 1000;

/**
 * Starts a command as a job, which includes every process that it starts. This process may run only one job at a time,
 * and no other child.
 * @param canGuard false tracks the job as a process group, as on systems that cannot adopt and list orphans.
 */
export async function startJob(
  argv: readonly string[],
  { env, stdin }: ProgramOptions,
  caller: Inheritance,
  canGuard = canListProcesses(),
): Promise<Job> {
  const c = loadCLibrary();
  const subreaper = c && becomeSubreaper(c);
  // Signals that arrive during the start are relayed after it.
  const relay = Promise.withResolvers<(signal: NodeJS.Signals, count: number) => void>();
  const removeHandlers = onRelayedSignals((signal, count) => void relay.promise.then((run) => run(signal, count)), c);
  const isGuarded = canGuard && subreaper !== undefined;
  const observer = isGuarded ? await observeGroup() : undefined;
  const processes = isGuarded ? descendants(subreaper) : processGroup(subreaper);
  const inheritance = { ...caller, environment: withVariables(caller.environment, env) };
  const command = await (isGuarded ? startGuarded : startDetached)({ argv, stdin, inheritance });
  const { ended, signalAll } = follow(command, processes);
  if (isGuarded) void command.childEnded.then(() => signalAll("SIGKILL")); // Any rest has lost its guard.

  const interruptHandler = Promise.withResolvers<Parameters<Job["onInterrupt"]>[0]>();
  relay.resolve(async (signal, count) => {
    const hasReachedGroup = (await observer?.take(signal, count)) === true;
    command.signal(signal, hasReachedGroup);
    if (!endingSignals.includes(signal) || caller.ignoredSignals.includes(constants.signals[signal])) return;
    const onInterrupt = await interruptHandler.promise;
    onInterrupt(() => signalAll("SIGTERM", hasReachedGroup && signal === "SIGTERM"));
  });
  return {
    commandEnded: command.commandEnded,
    ended: ended.then(() => {
      removeHandlers();
      observer?.close();
      command.close?.();
      return command.commandEnded;
    }),
    onInterrupt: interruptHandler.resolve,
    signalAll,
  };
}

function withVariables(environment: readonly string[], added: ProgramOptions["env"]): string[] {
  const kept = environment.filter((entry) => !Object.hasOwn(added, entry.split("=", 1)[0] ?? ""));
  return [...kept, ...Object.entries(added).map(([name, value]) => `${name}=${value}`)];
}

/** Follows the processes of a job until all have ended. */
function follow({ pid, childEnded }: StartedCommand, processes: JobProcesses) {
  const root = pid === undefined ? undefined : { pid, hasEnded: false };
  let isOver = false;
  const signalAll = (signal: NodeJS.Signals, sparesOwnGroup = false): void => {
    if (root !== undefined && !isOver) processes.signalAll(root, signal, sparesOwnGroup);
  };
  if (root === undefined) return { ended: childEnded, signalAll };
  const allEnded = Promise.withResolvers<void>();
  const check = (): void => {
    isOver ||= !processes.anyRemain(root) && root.hasEnded;
    if (isOver) allEnded.resolve();
  };
  // Kill the job if this process exits first, because nothing would renew the lock or stop the job afterwards.
  const kill = (): void => signalAll("SIGKILL");
  process.on("SIGCHLD", check).on("exit", kill);
  const ended = childEnded.then(async () => {
    root.hasEnded = true;
    const timer = setInterval(check, pollMs);
    check();
    await allEnded.promise;
    clearInterval(timer);
    process.off("SIGCHLD", check).off("exit", kill);
  });
  return { ended, signalAll };
}
