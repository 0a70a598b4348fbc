import { ClientError } from "@quorate/client";
import { CommandFailure } from "../../command-failure.js";
import { errorText } from "../../connection/go-error.js";
import { ExitCode } from "../../exit-codes.js";
import { defineCommand } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { untilInterrupted } from "../concurrency/interrupts.js";
import { badArguments } from "../message-forms.js";
import { readDifferences } from "./changes.js";
import { LiveLeases } from "./live-leases.js";
import { parseHistoryPoint, revisionOf } from "./history-point.js";
import { writeFor } from "./restore-plan.js";
import { RestoreReport } from "./restore-report.js";
import { RestoreWriter } from "./restore-writer.js";
import { newestRevision } from "./revisions.js";
import { parseKeySelection } from "./key-selection.js";

const flags = {
  "dry-run": { kind: "bool", help: "show the changes without applying them" },
  "ignore-kubernetes": { kind: "bool", help: "let keys that only look like Kubernetes objects share a transaction" },
  "include-leased": { kind: "bool", help: "also delete, create, attach and detach keys of live leases" },
  "max-txn-ops": {
    kind: "int",
    default: 128n,
    help: "maximum operations per transaction, as configured on the members",
  },
  prefix: { kind: "bool", help: "all keys that begin with <key>" },
  rev: { kind: "string", help: 'the revision to go back to, or a time: "2h ago", 2026-12-18T10:00' },
} as const satisfies FlagTable;

export const restore = defineCommand({
  name: "restore",
  usage: "[options] --rev=<revision> <key>",
  short: "Restores a key or a prefix to its state at a revision",
  long: `Writes the values that keys had at a revision, and deletes the keys that did not exist then. Unchanged keys are not written.

The restore is one transaction, or several if there are more keys than --max-txn-ops allows. A key that is modified concurrently is skipped and
reported, and so is one whose lease has expired. Keys of live leases represent locks, leaders and running services: without --include-leased they are not
deleted, created, attached or detached. If a key is skipped, the exit code is 1.

Each Kubernetes object gets its own transaction, because Kubernetes' watches rely on one revision for each change. Controllers act on each object as it
appears: stop them before you restore objects that depend on each other.`,
  group: "Key-value commands",
  flags,
  async run(context) {
    // `world` is the process's I/O interface, which provides the time and delivers signals.
    const { world, timeoutMs } = context;
    const selection = parseKeySelection("restore", context.args, context.flags);
    if (context.flags.rev === "") throw badArguments("restore command needs --rev, the revision to go back to");
    const point = parseHistoryPoint("rev", context.flags.rev, world);
    if (point.kind === "time" && point.atMs > world.now().getTime()) {
      throw badArguments(`bad --rev ${point.text}: it is in the future (without a zone, a time is local time)`);
    }
    const operationsMax = Number(context.flags["max-txn-ops"]);
    if (operationsMax < 2) throw badArguments(`bad --max-txn-ops ${operationsMax}, expecting 2 or more`);
    const session = await context.connect();
    const form = context.globals["write-out"];
    if (form !== "simple" && form !== "json") {
      throw new CommandFailure(ExitCode.BadFeature, `${form} not supported as output format`);
    }
    const to = await revisionOf(session, point, context);
    const now = await newestRevision(session, selection, { revision: to, timeoutMs });
    const { "dry-run": isDryRun, "include-leased": includesLeased } = context.flags;
    const report = new RestoreReport((forms) => context.print(forms), { isDryRun });
    const writer = new RestoreWriter(
      { operationsMax, isDryRun, includesLeased, timeoutMs },
      { session, leases: new LiveLeases(session, timeoutMs), report },
    );
    try {
      await untilInterrupted(world, async (interrupted) => {
        for await (const difference of readDifferences(session, selection, { from: now, to }, timeoutMs)) {
          if (interrupted.aborted) throw new CommandFailure(ExitCode.Error, "interrupted");
          const write = writeFor(difference, { ignoresKubernetes: context.flags["ignore-kubernetes"] });
          if (write !== undefined) await writer.add(write);
        }
        if (interrupted.aborted) throw new CommandFailure(ExitCode.Error, "interrupted");
        await writer.finish();
      });
    } catch (error) {
      if (!(error instanceof ClientError || error instanceof CommandFailure)) throw error;
      report.printTotals({ isComplete: false });
      throw stoppedFailure(error, { to, now, mayHaveWritten: report.mayHaveWritten });
    }
    report.printTotals({ isComplete: true });
    return report.hasSkippedKeys ? ExitCode.Error : ExitCode.Success;
  },
});

/**
 * Builds the error for a restore that stopped early: its cause, whether keys were changed, and how to continue or undo
 * it. `to` is the revision to restore, and `now` is the revision at which the restore began.
 */
function stoppedFailure(
  cause: ClientError | CommandFailure,
  { to, now, mayHaveWritten }: { readonly to: bigint; readonly now: bigint; readonly mayHaveWritten: boolean },
): CommandFailure {
  const isCompacted = cause instanceof ClientError && cause.code === "etcd/compacted";
  const text = cause instanceof ClientError ? errorText(cause) : cause.message;
  const why = isCompacted ? `revision ${to} was compacted during the restore` : text;
  const next = isCompacted ? "" : `: continue with --rev=${to}, or undo it with --rev=${now}`;
  const state = mayHaveWritten ? `the restore is incomplete${next}` : "nothing was changed";
  return new CommandFailure(ExitCode.Error, `${why}; ${state}`, { cause });
}
