import { CommandFailure } from "../../command-failure.js";
import type { Session } from "../../connection/session.js";
import { ExitCode } from "../../exit-codes.js";
import { type CommandContext, defineCommand } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { badArguments } from "../message-forms.js";
import { ClusterHistory } from "./cluster-history.js";
import { type HistoryPoint, parseHistoryPoint } from "./history-point.js";
import { type KeySelection, parseKeySelection } from "./key-selection.js";
import { LiveLeases } from "./live-leases.js";
import { rememberKeys } from "./remembered-keys.js";
import { Interrupts, skippedFailure, type States, stoppedFailure } from "./restore-ending.js";
import { reportLaterChanges, type Start, writeDifferences } from "./restore-keys.js";
import { RestoreReport } from "./restore-report.js";
import { RestoreWriter } from "./restore-writer.js";
import { type BackupReader, findBackupReader, requireOutputFormat, sourceFlags } from "./source.js";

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

With exit code 0, every key has the requested state or is listed as "left": because of --missing-only, or because it was modified after the restore had
passed it. Any other end says on standard error how to continue. It is an error if no key matches, neither at the revision nor now.

Each Kubernetes object gets its own transaction, because Kubernetes' watches rely on one revision for each change. Controllers act on each object as it
appears: stop them before you restore objects that depend on each other. Objects are recognized by the prefix /registry/ or by their encoding.`,
  group: "Key-value commands",
  flags,
  async run(context) {
    const { io } = context;
    const selection = parseKeySelection("restore", context.args, context.flags);
    const takesWholeSnapshot = context.isGiven("snapshot") && !context.isGiven("rev");
    if (context.flags.rev === "" && !takesWholeSnapshot) {
      throw badArguments("restore command needs --rev, the revision to go back to");
    }
    const point = takesWholeSnapshot ? undefined : parseHistoryPoint("rev", context.flags.rev, io);
    if (point?.kind === "time" && point.atMs > io.now().getTime()) {
      throw badArguments(`bad --rev ${point.text}: it is in the future (without a zone, a time is local time)`);
    }
    const operationsMax = Number(context.flags["max-txn-ops"]);
    if (operationsMax < 2) throw badArguments(`bad --max-txn-ops ${operationsMax}, expecting 2 or more`);
    const readBackup = await findBackupReader(context);
    const interrupts = new Interrupts(io);
    await new Restore(context, { selection, point, readBackup }, interrupts).run().finally(interrupts.stop);
  },
});

type Request = {
  readonly selection: KeySelection;
  /** Undefined for the last revision of a snapshot. */
  readonly point: HistoryPoint | undefined;
  readonly readBackup: BackupReader | undefined;
};

/** One run of the command, from its connection to its last words. */
class Restore {
  readonly #context: CommandContext<typeof flags>;
  readonly #request: Request;
  readonly #interrupts: Interrupts;
  readonly #report: RestoreReport;
  /** Set when the comparison begins. */
  #states: States | undefined;

  constructor(context: CommandContext<typeof flags>, request: Request, interrupts: Interrupts) {
    this.#context = context;
    this.#request = request;
    this.#interrupts = interrupts;
    this.#report = new RestoreReport((forms) => context.print(forms), { isDryRun: context.flags["dry-run"] });
  }

  /** @throws unless every key has the requested state, or is left for a reason that is no failure. */
  async run(): Promise<void> {
    const [context, report] = [this.#context, this.#report];
    try {
      await this.#readAndWrite();
      report.printTotals({ isComplete: true });
    } catch (error) {
      try {
        if (this.#states !== undefined) report.printTotals({ isComplete: false });
      } catch {
        // Standard output cannot be written, which must not keep the error from standard error.
      }
      throw stoppedFailure(error, { states: this.#states, report }, (line) => context.warn(line));
    }
    if (report.skippedKeys === 0) return;
    throw skippedFailure(this.#states as States, report.skippedKeys, { isDryRun: context.flags["dry-run"] });
  }

  async #readAndWrite(): Promise<void> {
    const context = this.#context;
    const { selection, point, readBackup } = this.#request;
    const read = <T>(work: Promise<T>) => this.#interrupts.until("first", work);
    const session = await read(context.connect());
    requireOutputFormat(context, ["simple", "json"]);
    const cluster = new ClusterHistory(session, selection, { timeoutMs: context.timeoutMs, io: context.io });
    // The first signal lets a transaction end, so that its outcome is known.
    const write = (states: States, start: Start) =>
      this.#interrupts.until("second", this.#write({ session, cluster }, states, start));
    const first = await read(cluster.stateAt(undefined));
    if (readBackup === undefined) {
      const to = await read(cluster.stateAt(point));
      return write({ from: first, to }, { revision: first.revision, hadKey: () => false });
    }
    const start = { revision: first.revision, hadKey: await read(rememberKeys(first)) };
    return readBackup(context, selection, async (backup) => {
      // The cluster is read again, because it may compact while the backup is read.
      const [to, from] = [await backup.stateAt(point), await read(cluster.stateAt(undefined))];
      return write({ from, to }, start);
    });
  }

  async #write(
    { session, cluster }: { readonly session: Session; readonly cluster: ClusterHistory },
    states: States,
    start: Start,
  ): Promise<void> {
    this.#states = states;
    const { flags, timeoutMs, args } = this.#context;
    const { "dry-run": isDryRun, "include-leased": includesLeased } = flags;
    const [report, interrupted] = [this.#report, this.#interrupts.first];
    const writer = new RestoreWriter(
      { operationsMax: Number(flags["max-txn-ops"]), isDryRun, includesLeased, timeoutMs },
      { session, leases: new LiveLeases(session, timeoutMs), report, interrupted },
    );
    const options = { isMissingOnly: flags["missing-only"], ignoresKubernetes: flags["ignore-kubernetes"] };
    const dependencies = { cluster, writer, report, interrupted };
    if (!(await writeDifferences({ ...states, start }, options, dependencies))) {
      const missing = `no key ${flags.prefix ? "begins with" : "is named"} ${JSON.stringify(args[0])}`;
      throw new CommandFailure(ExitCode.Error, `${missing}, neither at revision ${states.to.revision} nor now`);
    }
    if (!isDryRun) await reportLaterChanges(states, options, dependencies);
  }
}
