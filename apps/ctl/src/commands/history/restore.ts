import { CommandFailure } from "../../command-failure.js";
import type { Session } from "../../connection/session.js";
import { ExitCode } from "../../exit-codes.js";
import { argumentBytes } from "../../cli/argument-bytes.js";
import { type CommandContext, defineCommand } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { pause } from "../pause.js";
import { badArguments } from "../message-forms.js";
import { ClusterHistory } from "./cluster-history.js";
import { type HistoryPoint, parseHistoryPoint } from "./history-point.js";
import { type KeySelection, parseKeySelection, selectionFlags, selectPrefixes } from "./key-selection.js";
import { LiveLeases } from "./live-leases.js";
import { latin1, rememberKeys } from "./remembered-keys.js";
import { Interrupts, skippedFailure, type States, stoppedFailure } from "./restore-ending.js";
import { reportLaterChanges, type Start, writeDifferences } from "./restore-keys.js";
import { RestoreReport } from "./restore-report.js";
import { RestoreWriter, type Writer } from "./restore-writer.js";
import { openSource, requireOutputFormat, type Source, sourceFlags } from "./source.js";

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
  rev: { kind: "string", help: 'the revision to go back to, or a time: "2h ago", 2026-12-18T10:00' },
  ...selectionFlags,
  ...sourceFlags,
} as const satisfies FlagTable;

export const restore = defineCommand({
  name: "restore",
  usage: "[options] --rev=<revision> <key>...",
  short: "Restores a key, prefixes or a Kubernetes namespace to the state at a revision",
  long: `Writes the values that keys had at a revision, and deletes the keys that did not exist then. Unchanged keys are not written.

With --archive or --snapshot, the values are read from that backup and written into the running cluster. For a snapshot, --rev defaults to its last
revision.

The restore is one transaction, or several if there are more keys than --max-txn-ops allows. A key that is modified concurrently is skipped and
reported, and so is one whose lease has expired or that is too large for a transaction. Keys of live leases represent locks, leaders and running
services: without --include-leased they are not deleted, created, attached or detached. If a key is skipped, the exit code is 1.

With exit code 0, every key has the requested state or is listed as "left": because of --missing-only, or because it was modified after the restore had
passed it. Any other end says on standard error how to continue. It is an error if no key matches one of the arguments, neither at the revision nor now.

Each Kubernetes object gets its own transaction, because Kubernetes' watches rely on one revision for each change. Objects are recognized by the
prefix /registry/ or by their encoding. With --namespace, owners are written before their dependents and the Namespace last, so controllers can keep
running if the namespace is gone. Otherwise stop them before you restore objects that depend on each other.`,
  group: "Key-value commands",
  flags,
  async run(context) {
    const { io } = context;
    const selection = parseKeySelection("restore", context);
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
    const source = await openSource(context, selection);
    const interrupts = new Interrupts(io);
    await new Restore(context, { selection, point, source }, interrupts).run().finally(interrupts.stop);
  },
});

type Request = {
  readonly selection: KeySelection;
  /** Undefined for the last revision of a snapshot. */
  readonly point: HistoryPoint | undefined;
  readonly source: Source;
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
    const { selection, point, source } = this.#request;
    const { connect, readBackup } = source;
    const read = <T>(work: Promise<T>) => this.#interrupts.until("first", work);
    const session = await read(connect());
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
    return readBackup(async (backup) => {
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
    const { flags, timeoutMs } = this.#context;
    const { "dry-run": isDryRun, "include-leased": includesLeased } = flags;
    const [report, interrupted] = [this.#report, this.#interrupts.first];
    let writer: Writer = new RestoreWriter(
      { operationsMax: Number(flags["max-txn-ops"]), isDryRun, includesLeased, timeoutMs },
      { session, leases: new LiveLeases(session, timeoutMs), report, interrupted },
    );
    const { namespace } = this.#request.selection;
    if (namespace === undefined) await this.#requireKeys(states);
    else {
      // Imported lazily, because it loads the decoders of Kubernetes' objects.
      const { NamespaceWriter } = await import("./namespace/namespace-writer.js");
      writer = await NamespaceWriter.open(namespace, states, {
        writer,
        report,
        pause: async (ms) => (isDryRun ? undefined : pause(this.#context, ms)),
        warn: (line) => this.#context.warn(line),
      });
    }
    const options = { isMissingOnly: flags["missing-only"], ignoresKubernetes: flags["ignore-kubernetes"] };
    const dependencies = { cluster, writer, report, interrupted };
    await writeDifferences({ ...states, start }, options, dependencies);
    if (!isDryRun) await reportLaterChanges(states, options, dependencies);
  }

  /** Fails before any write if a key or a prefix matches nothing, as it is then probably mistyped. */
  async #requireKeys({ from, to }: States): Promise<void> {
    const { args, flags } = this.#context;
    for (const text of args) {
      const selection = flags.prefix ? selectPrefixes([latin1(argumentBytes(text))]) : this.#request.selection;
      if ((await hasAny(to.keys(selection))) || (await hasAny(from.keys(selection)))) continue;
      const missing = `no key ${flags.prefix ? "begins with" : "is named"} ${JSON.stringify(text)}`;
      throw new CommandFailure(ExitCode.Error, `${missing}, neither at revision ${to.revision} nor now`);
    }
  }
}

async function hasAny(items: AsyncIterable<unknown>): Promise<boolean> {
  for await (const _item of items) return true;
  return false;
}
