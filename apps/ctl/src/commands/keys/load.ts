import { argumentBytes } from "../../cli/argument-bytes.js";
import { type CommandContext, defineCommand } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import type { Session } from "../../connection/session.js";
import { requestBytesMax } from "../../connection/transport-options.js";
import { printableText } from "../../output/printable-text.js";
import { Progress } from "../../output/progress.js";
import { untilInterrupted } from "../concurrency/interrupts.js";
import { badArguments } from "../message-forms.js";
import { DumpFile, type NumberedPair, unreadable } from "./dump-file.js";
import { keysText, stoppedFailure } from "./ending.js";
import { LoadWriter } from "./load-writer.js";
import { RevisionReader } from "./revision-reader.js";

/** A dry run compares this many keys at once, or fewer if their new values have this size. */
const [comparedKeysMax, comparedBytesMax] = [128, 1024 * 1024];

const flags = {
  "dest-prefix": { kind: "string", help: "prefix that replaces --prefix" },
  "dry-run": { kind: "bool", help: "list the keys that would be created or changed, and write nothing" },
  "ignore-kubernetes": { kind: "bool", help: "let keys that only look like Kubernetes objects share a transaction" },
  prefix: { kind: "string", help: "prefix that every key in the file must have" },
} as const satisfies FlagTable;

type Context = CommandContext<typeof flags>;

export const load = defineCommand({
  name: "load",
  usage: "<filename> [options]",
  short: "Writes the keys of a file that dump has written",
  long: `Checks the whole file, and then puts each of its keys, without a lease. Other keys are not deleted. With - as the filename, it reads standard
input. That, like any pipe, is first copied to a file in $TMPDIR.

A malformed line, or a key that occurs twice, is reported with its line number and exit code 3, and nothing is written. The keys are written in many
transactions, so clients can see a part of them. If one fails, the command says which lines were written, and can be run again.
Each Kubernetes object gets its own revision, as with restore.`,
  group: "Key-value commands",
  flags,
  async run(context) {
    const { args, flags, io } = context;
    if (args.length !== 1) throw badArguments("load command needs one argument: a file, or - for standard input");
    const path = args[0] === "-" ? undefined : args[0];
    const name = path ?? "standard input";
    const prefix = argumentBytes(flags.prefix);
    const newPrefix = context.isGiven("dest-prefix") ? argumentBytes(flags["dest-prefix"]) : prefix;
    io.tuneForStreaming?.();
    const session = await context.connect();
    const input = await io.openInput(path).catch((error: unknown) => Promise.reject(unreadable(name, error)));
    try {
      const file = new DumpFile(input, { name, prefix, newPrefix, requestBytesMax: requestBytesMax(context.globals) });
      await (flags["dry-run"] ? compare(context, session, file) : write(context, session, file));
    } finally {
      input.close();
    }
  },
});

async function write(context: Context, session: Session, file: DumpFile): Promise<void> {
  const writer = new LoadWriter(session, { separatesKubernetes: !context.flags["ignore-kubernetes"] });
  const progress = new Progress(context.io);
  let total = 0;
  try {
    progress.show(() => "checking the file");
    total = file.check();
    progress.showPeriodically(() => `${writer.written} of ${keysText(total)}`);
    await untilInterrupted(context.io, (interrupted) => writer.writeAll(file.pairs(), interrupted));
  } catch (error) {
    throw stoppedFailure(error, writer.outcome(total));
  } finally {
    progress.end();
  }
  context.printText((page) => page.line(`Loaded ${keysText(total)}.`));
}

/** Lists what a load would change. */
async function compare(context: Context, session: Session, file: DumpFile): Promise<void> {
  const total = file.check();
  const reader = new RevisionReader(session, 0n);
  const counts = { create: 0, change: 0 };
  for (const pairs of batchesOf(file.pairs())) {
    const responses = await Array.fromAsync(reader.read(pairs.map(({ key }) => ({ key }))));
    context.printText((page) => {
      for (const [at, { key, value }] of pairs.entries()) {
        const current = responses[at]?.kvs[0];
        if (current?.lease === 0n && Buffer.compare(current.value, value) === 0) continue;
        const action = current === undefined ? "create" : "change";
        counts[action] += 1;
        page.line(`${action}  ${printableText(key)}`);
      }
    });
  }
  const effects = `${counts.create} new, ${counts.change} changed, ${total - counts.create - counts.change} the same`;
  context.printText((page) => page.line(`Would load ${keysText(total)}: ${effects}.`));
}

function* batchesOf(pairs: Iterable<NumberedPair>): Generator<NumberedPair[], void> {
  let batch: NumberedPair[] = [];
  let bytes = 0;
  for (const pair of pairs) {
    batch.push(pair);
    bytes += pair.key.length + pair.value.length;
    if (batch.length < comparedKeysMax && bytes < comparedBytesMax) continue;
    yield batch;
    [batch, bytes] = [[], 0];
  }
  yield batch;
}
