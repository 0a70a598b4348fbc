import { KeyValue } from "@quorate/proto";
import { defineCommand } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { type JsonValue, messageJson } from "../../output/json.js";
import { hexId } from "../../output/key-values.js";
import { printableText } from "../../output/printable-text.js";
import { badArguments } from "../message-forms.js";
import { ClusterHistory } from "./cluster-history.js";
import { readDifferences } from "./differences.js";
import { parseHistoryPoint } from "./history-point.js";
import type { KeyHistory, KeyState } from "./key-history.js";
import { parseKeySelection, selectionFlags } from "./key-selection.js";
import { openSource, requireOutputFormat, type SourceContext, sourceFlags } from "./source.js";
import { diffPairs } from "./text-diff.js";

const flags = {
  from: { kind: "string", help: 'base revision, or a time: "2h ago", 2026-12-18T10:00' },
  to: {
    kind: "string",
    help: 'the revision or time to compare it with, or "now" for the running cluster (default: the latest revision)',
  },
  ...selectionFlags,
  ...sourceFlags,
} as const satisfies FlagTable;

export const diff = defineCommand({
  name: "diff",
  usage: "[options] --from=<revision> <key>...",
  short: "Shows the differences between two revisions",
  long: `Shows how a key, or all keys with a prefix, differ between two revisions: text and Kubernetes objects line by line, other values by size and hash,
and the keys that were created or deleted. With -w json there is one object for each key, with both values.

With --archive or --snapshot, both revisions are read from that backup, and no cluster is needed unless --archive has no URL. --to=now compares the backup with the running
cluster instead. For a snapshot, --from then defaults to its last revision.`,
  group: "Key-value commands",
  flags,
  async run(context) {
    const selection = parseKeySelection("diff", context);
    const { flags, io, timeoutMs } = context;
    const endsNow = flags.to === "now";
    if (flags.from === "" && !(endsNow && context.isGiven("snapshot"))) {
      throw badArguments("diff command needs --from, the revision to begin with");
    }
    const start = flags.from === "" ? undefined : parseHistoryPoint("from", flags.from, io);
    const end = flags.to === "" || endsNow ? undefined : parseHistoryPoint("to", flags.to, io);
    const source = await openSource(context, selection);
    const { readBackup } = source;
    const connect = async () => new ClusterHistory(await source.connect(), selection, { timeoutMs, io });
    const compare = async (past: KeyHistory, present = past): Promise<undefined> => {
      await printDifferences(context, { from: await past.stateAt(start), to: await present.stateAt(end) });
    };
    if (readBackup === undefined) return compare(await connect());
    const cluster = endsNow ? await connect() : undefined;
    requireOutputFormat(context, ["simple", "json"]);
    await cluster?.stateAt(undefined); // An unreachable cluster is reported before the backup is read.
    return readBackup((backup) => compare(backup, cluster));
  },
});

async function printDifferences(context: SourceContext, states: { from: KeyState; to: KeyState }): Promise<void> {
  for await (const { key, from, to } of readDifferences(states)) {
    const lines = context.globals["write-out"] === "simple" ? await diffPairs(from, to) : [];
    context.print({
      simple(page) {
        page.line(`--- ${from ? printableText(key) : "(no key)"}  revision ${states.from.revision}`);
        page.line(`+++ ${to ? printableText(key) : "(no key)"}  revision ${states.to.revision}`);
        for (const line of lines) page.line(line);
        if (!from || !to) return;
        if (from.lease !== to.lease) page.line(`(lease ${leaseText(from)} became ${leaseText(to)})`);
        else if (lines.length === 0) page.line("(written again with the same value)");
      },
      json: () => ({ key: Buffer.from(key).toString("base64"), from: pairJson(from), to: pairJson(to) }),
    });
  }
}

function leaseText({ lease }: KeyValue): string {
  return lease === 0n ? "none" : hexId(lease);
}

function pairJson(pair: KeyValue | undefined): JsonValue {
  return pair === undefined ? null : messageJson(KeyValue.name, pair);
}
