import { type Item, listLevel, type KeyRange, type ReadRanges, rangeOfPrefix } from "@quorate/proto/internal/keys";
import type { ByteString } from "@quorate/proto/internal/values";
import { argumentBytes } from "../../cli/argument-bytes.js";
import { defineCommand } from "../../cli/command.js";
import type { Forms } from "../../output/forms.js";
import { printBytes } from "../../output/key-values.js";
import { printableText } from "../../output/printable-text.js";
import { ClosedPipe } from "../../process-io.js";
import type { WireRange } from "../key-range.js";
import { badArguments } from "../message-forms.js";
import { stoppedFailure } from "./ending.js";
import { checkRevision, RevisionReader, revisionFlag } from "./revision-reader.js";

/** Most levels are complete after one read of this many keys. */
const firstLimit = 256;
const countWidth = 9;

export const ls = defineCommand({
  name: "ls",
  usage: "[options] [prefix]",
  short: "Lists one level of keys, with the number of keys in each folder",
  long: `Lists the keys and folders directly under a prefix, in key order and at one revision. A folder is a prefix that ends with the separator, and is
shown after the number of keys below it. With -w json, each entry is one line.

The keys in a folder are counted, not fetched. etcd counts by scanning its index, so large folders take longer there.`,
  group: "Key-value commands",
  flags: {
    rev: revisionFlag,
    separator: { kind: "string", default: "/", help: "the text that ends a folder's name" },
  },
  async run(context) {
    const { args, flags } = context;
    if (args.length > 1) throw badArguments("ls command accepts at most one prefix");
    checkRevision(flags.rev);
    const prefix = byteString(argumentBytes(args[0] ?? ""));
    const level = { prefix, separator: byteString(argumentBytes(flags.separator)), range: rangeOfPrefix(prefix) };
    const reader = new RevisionReader(await context.connect(), flags.rev);
    const read: ReadRanges = (reads) => {
      const requests = reads.map(({ range, limit }) => ({ ...wireRange(range), limit: BigInt(limit), keysOnly: true }));
      return Array.fromAsync(reader.read(requests), ({ kvs, count }) => ({
        keys: kvs.map(({ key }) => byteString(key)),
        count: Number(count),
      }));
    };
    let shown = 0;
    try {
      for await (const { items } of listLevel(read, level, firstLimit)) {
        const entries = await withCounts(items, reader);
        for (const forms of entryForms(entries, reader.revision, context.globals["write-out"])) context.print(forms);
        shown += entries.length;
      }
    } catch (error) {
      if (shown === 0 || error instanceof ClosedPipe) throw error;
      throw stoppedFailure(error, `the listing of revision ${reader.revision} is incomplete`);
    }
  },
});

/** `keys` is the number of keys in a folder, and undefined for a key. */
type Entry = Readonly<{ name: Uint8Array; keys: number | undefined }>;

/** Counts the folders whose keys the listing has not seen. */
async function withCounts(items: readonly Item[], reader: RevisionReader): Promise<Entry[]> {
  const uncounted = items.filter((item) => item.kind === "folder" && item.keys === undefined);
  const requests = uncounted.map(({ key }) => ({ ...wireRange(rangeOfPrefix(key)), countOnly: true }));
  const counts = await Array.fromAsync(reader.read(requests), ({ count }) => Number(count));
  return items.map((item) => ({
    name: Buffer.from(item.key, "latin1"),
    keys: item.kind === "folder" ? (item.keys ?? counts.shift()) : undefined,
  }));
}

/** Text is printed for all entries at once, and JSON with a line for each. */
function entryForms(entries: readonly Entry[], revision: bigint, format: string): Forms[] {
  const simple: Forms["simple"] = (page, options) => {
    for (const { name, keys } of entries) {
      page.text(`${String(keys ?? "").padStart(countWidth)}  `);
      if (options.isHex) printBytes(page, name, options);
      else page.line(printableText(name));
    }
  };
  if (format !== "json") return [{ simple }];
  return entries.map(({ name, keys }) => ({
    simple,
    json: () => (keys === undefined ? { key: name, revision } : { folder: name, keys, revision }),
  }));
}

function byteString(bytes: Uint8Array): ByteString {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1") as ByteString;
}

function wireRange({ from, to }: KeyRange): WireRange {
  return { key: Buffer.from(from, "latin1"), rangeEnd: Buffer.from(to, "latin1") };
}
