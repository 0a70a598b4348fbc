import { ClientError } from "@quorate/client";
import { CommandFailure } from "../../command-failure.js";
import { errorText } from "../../connection/go-error.js";
import type { Session } from "../../connection/session.js";
import { ExitCode } from "../../exit-codes.js";
import { type CommandContext, defineCommand } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { untilInterrupted } from "../concurrency/interrupts.js";
import { badArguments } from "../message-forms.js";
import { ClusterHistory } from "./cluster-history.js";
import { readDifferences } from "./differences.js";
import { parseHistoryPoint } from "./history-point.js";
import type { KeyState } from "./key-history.js";
import { parseKeySelection } from "./key-selection.js";
import { LiveLeases } from "./live-leases.js";
import { modifiedConcurrently, writeFor } from "./restore-plan.js";
import { RestoreReport } from "./restore-report.js";
import { RestoreWriter } from "./restore-writer.js";
import { findBackupReader, requireOutputFormat, sourceFlags } from "./source.js";

const flags = {
  "dry-run": { kind: "bool", help: "show the changes without applying them" },
  "ignore-kubernetes": { kind: "bool", help: "let keys that only look like Kubernetes objects share a transaction" },
  "include-leased": { kind: "bool", help: "also delete, create, attach and detach keys of live leases" },
  "max-txn-ops": {
    kind: "int",
    default: 128n,
    help: "maximum operations per transaction, as configured on the members",
  },
  "missing-only": { kind: "bool", help: "only recreate keys that do not exist now; overwrite and delete nothing" },
  prefix: { kind: "bool", help: "all keys that begin with <key>" },
  rev: { kind: "string", help: 'the revision to go back to, or a time: "2h ago", 2026-12-18T10:00' },
  ...sourceFlags,
} as const satisfies FlagTable;

export const restore = defineCommand({
  name: "restore",
  usage: "[options] --rev=<revision> <key>",
  short: "Restores a key or a prefix to its state at a revision",
  long: `Writes the values that keys had at a revision, and deletes the keys that did not exist then. Unchanged keys are not written.

With --archive or --snapshot, the values are read from that backup and written into the running cluster. For a snapshot, --rev defaults to its last
revision.

The restore is one transaction, or several if there are more keys than --max-txn-ops allows. A key that is modified concurrently is skipped and
reported, and so is one whose lease has expired or that is too large for a transaction. Keys of live leases represent locks, leaders and running
services: without --include-leased they are not deleted, created, attached or detached. If a key is skipped, the exit code is 1.

Each Kubernetes object gets its own transaction, because Kubernetes' watches rely on one revision for each change. Controllers act on each object as it
appears: stop them before you restore objects that depend on each other. Objects are recognized by the prefix /registry/ or by their encoding.`,
  group: "Key-value commands",
  flags,
  async run(context) {
    // `world` is the process's I/O interface, which provides the time and delivers signals.
    const { world, timeoutMs } = context;
    const selection = parseKeySelection("restore", context.args, context.flags);
    const takesWholeSnapshot = context.isGiven("snapshot") && !context.isGiven("rev");
    if (context.flags.rev === "" && !takesWholeSnapshot) {
      throw badArguments("restore command needs --rev, the revision to go back to");
    }
    const point = takesWholeSnapshot ? undefined : parseHistoryPoint("rev", context.flags.rev, world);
    if (point?.kind === "time" && point.atMs > world.now().getTime()) {
      throw badArguments(`bad --rev ${point.text}: it is in the future (without a zone, a time is local time)`);
    }
    const operationsMax = Number(context.flags["max-txn-ops"]);
    if (operationsMax < 2) throw badArguments(`bad --max-txn-ops ${operationsMax}, expecting 2 or more`);
    const readBackup = await findBackupReader(context);
    const session = await context.connect();
    requireOutputFormat(context, ["simple", "json"]);
    const cluster = new ClusterHistory(session, selection, { timeoutMs, world });
    if (readBackup === undefined) {
      const [to, from] = [await cluster.stateAt(point), await cluster.stateAt(undefined)];
      return writeState(context, session, { from, to, startRevision: from.revision });
    }
    const { revision: startRevision } = await cluster.stateAt(undefined);
    return readBackup(context, selection, async (backup) => {
      // The cluster is read second, because it may compact while the backup is read.
      const [to, from] = [await backup.stateAt(point), await cluster.stateAt(undefined)];
      return writeState(context, session, { from, to, startRevision });
    });
  },
});

type States = {
  /** The state of the cluster before the first write. */
  readonly from: KeyState;
  /** The state to restore. */
  readonly to: KeyState;
  /** The cluster's revision when the command began. Reading a backup can take minutes, so `from` may be much later. */
  readonly startRevision: bigint;
};

/** Writes the differences into the cluster, and reports each key. @returns the exit code. */
async function writeState(context: CommandContext<typeof flags>, session: Session, states: States): Promise<number> {
  const { flags, timeoutMs } = context;
  const { "dry-run": isDryRun, "include-leased": includesLeased } = flags;
  const report = new RestoreReport((forms) => context.print(forms), { isDryRun });
  const writer = new RestoreWriter(
    { operationsMax: Number(flags["max-txn-ops"]), isDryRun, includesLeased, timeoutMs },
    { session, leases: new LiveLeases(session, timeoutMs), report },
  );
  try {
    await untilInterrupted(context.world, async (interrupted) => {
      for await (const difference of readDifferences(states, { isMissingOnly: flags["missing-only"] })) {
        if (interrupted.aborted) throw new CommandFailure(ExitCode.Error, "interrupted");
        const write = writeFor(difference, { ignoresKubernetes: flags["ignore-kubernetes"] });
        if (write === undefined) continue;
        if (write.modRevision > states.startRevision) report.left(write.key, modifiedConcurrently);
        else await writer.add(write);
      }
      if (interrupted.aborted) throw new CommandFailure(ExitCode.Error, "interrupted");
      await writer.finish();
    });
  } catch (error) {
    if (!(error instanceof ClientError || error instanceof CommandFailure)) throw error;
    report.printTotals({ isComplete: false });
    throw stoppedFailure(error, states, report);
  }
  report.printTotals({ isComplete: true });
  return report.hasSkippedKeys ? ExitCode.Error : ExitCode.Success;
}

/** Builds the error for a restore that stopped early: its cause, whether keys were changed, and how to continue or undo it. */
function stoppedFailure(
  cause: ClientError | CommandFailure,
  { from, to }: States,
  { mayHaveWritten }: RestoreReport,
): CommandFailure {
  const isCompacted = cause instanceof ClientError && cause.code === "etcd/compacted";
  const text = cause instanceof ClientError ? errorText(cause) : cause.message;
  const why = isCompacted ? `revision ${(to.isLive ? to : from).revision} was compacted during the restore` : text;
  const undoFlags = to.isLive ? "" : " from the cluster's own history";
  const undo = isCompacted ? "" : `, or undo it with --rev=${from.revision}${undoFlags}`;
  const next = isCompacted && to.isLive ? "" : `: continue with --rev=${to.revision}${undo}`;
  const state = mayHaveWritten ? `the restore is incomplete${next}` : "nothing was changed";
  return new CommandFailure(ExitCode.Error, `${why}; ${state}`, { cause });
}
