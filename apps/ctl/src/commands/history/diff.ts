import { KeyValue } from "@quorate/proto";
import { defineCommand } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { type JsonValue, messageJson } from "../../output/json.js";
import { hexId } from "../../output/key-values.js";
import { printableText } from "../../output/printable-text.js";
import { badArguments } from "../message-forms.js";
import { readDifferences } from "./changes.js";
import { parseHistoryPoint, revisionOf } from "./history-point.js";
import { newestRevision } from "./revisions.js";
import { parseKeySelection } from "./key-selection.js";
import { diffValues } from "./text-diff.js";

const flags = {
  from: { kind: "string", help: 'base revision, or a time: "2h ago", 2026-12-18T10:00' },
  prefix: { kind: "bool", help: "all keys that begin with <key>" },
  to: { kind: "string", help: "the revision or time to compare it with (default: now)" },
} as const satisfies FlagTable;

export const diff = defineCommand({
  name: "diff",
  usage: "[options] --from=<revision> <key>",
  short: "Shows the differences between two revisions",
  long: `Shows how a key, or all keys with a prefix, differ between two revisions: text line by line, other values by size and hash, and the keys that
were created or deleted. With -w json there is one object for each key, with both values.`,
  group: "Key-value commands",
  flags,
  async run(context) {
    const selection = parseKeySelection("diff", context.args, context.flags);
    if (context.flags.from === "") throw badArguments("diff command needs --from, the revision to begin with");
    // `world`, the process's I/O interface, provides the current time for a point such as "2h ago".
    const start = parseHistoryPoint("from", context.flags.from, context.world);
    const end = context.flags.to === "" ? undefined : parseHistoryPoint("to", context.flags.to, context.world);
    const { timeoutMs } = context;
    const session = await context.connect();
    const from = await revisionOf(session, start, context);
    const wanted = end && (await revisionOf(session, end, context));
    // These reads also fail early if a revision has been compacted or does not exist yet.
    const newest = await newestRevision(session, selection, { revision: from, timeoutMs });
    if (wanted !== undefined) await newestRevision(session, selection, { revision: wanted, timeoutMs });
    const to = wanted ?? newest;
    for await (const { key, from: left, to: right } of readDifferences(session, selection, { from, to }, timeoutMs)) {
      context.print({
        simple(page) {
          page.line(`--- ${left ? printableText(key) : "(no key)"}  revision ${from}`);
          page.line(`+++ ${right ? printableText(key) : "(no key)"}  revision ${to}`);
          const lines = diffValues(left?.value, right?.value);
          for (const line of lines) page.line(line);
          if (!left || !right) return;
          if (left.lease !== right.lease) page.line(`(lease ${leaseText(left)} became ${leaseText(right)})`);
          else if (lines.length === 0) page.line("(written again with the same value)");
        },
        json: () => ({ key: Buffer.from(key).toString("base64"), from: pairJson(left), to: pairJson(right) }),
      });
    }
    return undefined;
  },
});

function leaseText({ lease }: KeyValue): string {
  return lease === 0n ? "none" : hexId(lease);
}

function pairJson(pair: KeyValue | undefined): JsonValue {
  return pair === undefined ? null : messageJson(KeyValue.name, pair);
}
