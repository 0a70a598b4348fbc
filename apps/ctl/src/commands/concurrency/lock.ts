import { ClientError, type Lock, rpcs } from "@quorate/client";
import { CommandFailure } from "../../command-failure.js";
import type { Session } from "../../connection/session.js";
import { ExitCode } from "../../exit-codes.js";
import { argumentBytes, argumentText } from "../../cli/argument-bytes.js";
import { type CommandContext, defineCommand } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { logLine } from "../../output/log-line.js";
import type { ChildEnd } from "../../process-io.js";
import { getForms } from "../get.js";
import { badArguments } from "../message-forms.js";
import { asCancellation, untilInterrupted, whenAborted } from "./interrupts.js";
import { runLockedProgram } from "./locked-program.js";

const ttlDefaultSeconds = 60;
/** The exit code if a signal ended the command. etcdctl passes on Go's -1, whereas a shell would use 128 + signal. */
const signalledCode = 255;

const lockFlags = {
  ttl: { kind: "int", default: 10n, help: "session TTL in seconds: how long the lock outlives a failed holder" },
} as const satisfies FlagTable;

export const lock = defineCommand({
  name: "lock",
  usage: "<lockname> [exec-command arg1 arg2 ...]",
  short: "Acquires a named lock",
  long: `Waits for a lock, holds it until SIGINT or SIGTERM, and prints the lock key.

With a command, the lock is held until the command and every process that it has started have ended. The command inherits the caller's open files and environment, and gets ETCD_LOCK_KEY and ETCD_LOCK_REV. Under the name etcdctl, it gets no standard input. Put '--' before a command that has flags:

$ lock <lockname> -- <command> --flag

Signals are passed on to the command. After SIGINT, SIGTERM, SIGHUP or SIGQUIT, the processes that it leaves behind get SIGTERM. If the lock is lost, all of them get SIGTERM, and SIGKILL 10 seconds later; the exit code is 1. If this program is killed, they are killed too.`,
  group: "Concurrency commands",
  flags: lockFlags,
  async run(context) {
    const [name, ...program] = context.args;
    if (name === undefined) {
      throw badArguments("lock takes a lock name argument and an optional command to execute");
    }
    const ttlSeconds = readTtl(context);
    const session = await context.connect();
    return untilInterrupted(context.io, async (interrupted) => {
      const heldLock = await session.client
        .lock(argumentBytes(name), { ttlSeconds, signal: interrupted })
        .catch((error: unknown) => {
          throw asCancellation(session.explainNoResponse(error), interrupted);
        });
      const lost = heldLock.signal;
      if (program.length > 0 && interrupted.aborted) {
        await heldLock.release();
        throw new CommandFailure(ExitCode.Error, "context canceled");
      }
      if (program.length > 0) return runUnderLock(heldLock, program, { session, context });
      await printKey(heldLock, session, context);
      await whenAborted(interrupted, lost);
      if (lost.aborted) throw new CommandFailure(ExitCode.Error, "session expired");
      await heldLock.release().catch((error: unknown) => {
        throw session.explainNoResponse(error);
      });
      return undefined;
    });
  },
});

function readTtl(context: CommandContext<typeof lockFlags>): number {
  const { io, flags } = context;
  if (flags.ttl > 0n) return Number(flags.ttl);
  const fields = { "preserving-TTL": ttlDefaultSeconds };
  const message = "WithTTL(): TTL should be > 0, preserving current TTL";
  io.stderr.write(logLine(io, { level: "warn", logger: "etcd-client", message, fields }));
  return ttlDefaultSeconds;
}

async function runUnderLock(
  heldLock: Lock,
  program: readonly string[],
  { session, context }: { readonly session: Session; readonly context: CommandContext<FlagTable> },
): Promise<number> {
  const env = { ETCD_LOCK_KEY: argumentText(heldLock.key), ETCD_LOCK_REV: heldLock.revision.toString() };
  const lost = heldLock.signal;
  // etcdctl gives its command no input, and scripts such as `while read …; do etcdctl lock …` rely on that.
  const stdin = context.io.programName.startsWith("etcdctl") ? "none" : "inherit";
  const end = await runLockedProgram(program, { env, stdin, lost, warn: (text) => context.warn(text) }, context.io);
  const failure = failureOfProgram(end);
  let isLost = lost.aborted;
  try {
    // Check the key again, because the notification of a very recent loss may not have arrived yet.
    isLost ||= (await session.call(rpcs.range, { key: heldLock.key })).kvs[0]?.createRevision !== heldLock.revision;
    await heldLock.release();
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    const releaseError = session.explainNoResponse(error) as ClientError;
    if (!isLost && failure === undefined) throw releaseError;
    context.warn(`The lock was not released, and ends with its lease: ${releaseError.message}`);
  }
  if (isLost) throw new CommandFailure(ExitCode.Error, "session expired: the lock was lost while the command ran");
  if (failure !== undefined) throw failure;
  return ExitCode.Success;
}

function failureOfProgram(end: ChildEnd): CommandFailure | undefined {
  if (end.kind === "failed") return new CommandFailure(ExitCode.Error, end.message);
  if (end.kind === "signalled") return new CommandFailure(signalledCode, `signal: ${end.signal}`);
  return end.code === 0 ? undefined : new CommandFailure(end.code, `exit status ${end.code}`);
}

async function printKey(heldLock: Lock, session: Session, context: CommandContext<FlagTable>): Promise<void> {
  const response = await session.call(rpcs.range, { key: heldLock.key });
  if (response.kvs.length === 0) throw new CommandFailure(ExitCode.Error, "lock lost on init");
  context.print(getForms(response, { valuesOnly: false }));
}
