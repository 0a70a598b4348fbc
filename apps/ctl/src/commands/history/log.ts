import { defineCommand } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import type { Forms } from "../../output/forms.js";
import type { JsonValue } from "../../output/json.js";
import { printableText } from "../../output/printable-text.js";
import type { ProcessIo } from "../../process-io.js";
import { badArguments } from "../message-forms.js";
import { authorText, timeText } from "./authors.js";
import { ClusterHistory } from "./cluster-history.js";
import { type HistoryPoint, parseHistoryPoint } from "./history-point.js";
import type { KeyHistory, Log } from "./key-history.js";
import { parseKeySelection, selectionFlags } from "./key-selection.js";
import { type Row, valuePreview } from "./log-rows.js";
import { openSource, requireOutputFormat, sourceFlags } from "./source.js";

const limitMax = 100_000n;

const flags = {
  limit: { kind: "int", default: 100n, help: "maximum number of changes to show, newest first" },
  rev: { kind: "string", help: 'only these revisions: 5, 5..9, 5.. or ..9; times as well: "2h ago.."' },
  ...selectionFlags,
  ...sourceFlags,
} as const satisfies FlagTable;

export const log = defineCommand({
  name: "log",
  usage: "[options] <key>...",
  short: "Shows the change history of a key or a prefix, newest first",
  long: `Shows the latest changes, newest first and up to --limit: revision, time, author, event type, key, value size and the start of the value.
If that is not the whole value, it follows a short hash such as #1a2b3c4d.
From before the last compaction, only the last change of each key that existed then remains.

With --archive or --snapshot, the changes are read from that backup, and no cluster is needed unless --archive has no URL. An archive also has the changes that the cluster has
compacted, with their time and user. It is replayed from the newest base backwards until the limit is reached, so --rev can save much time.

The whole value at a revision: get <key> --rev=<revision>`,
  group: "Key-value commands",
  flags,
  async run(context) {
    const selection = parseKeySelection("log", context);
    const points = parseHistoryRange(context.flags.rev, context.io);
    const { limit } = context.flags;
    if (limit < 1n || limit > limitMax)
      throw badArguments(`bad --limit ${limit}, expecting a number from 1 to ${limitMax}`);
    const { timeoutMs, io } = context;
    const show = async (history: KeyHistory): Promise<undefined> => {
      const wanted = await resolve(history, points);
      if (isReversed(points, wanted)) throw badArguments(`bad --rev ${context.flags.rev}: it ends before it begins`);
      // One more change than the limit shows whether any is left out.
      const query = { ...wanted, isFirstFromTime: points.first?.kind === "time", limit: Number(limit) + 1 };
      const { rows, compacted, advice } = await history.readLog(query);
      const hasMore = rows.length > limit;
      context.print(formsOf({ rows: rows.slice(0, Number(limit)), compacted }, { hasMore }));
      if (hasMore) context.warn(`Older changes are left out, because --limit is ${limit}. Raise it, or pass --rev.`);
      else if (advice !== undefined) context.warn(advice);
    };
    const { connect, readBackup } = await openSource(context, selection);
    if (readBackup === undefined) return show(new ClusterHistory(await connect(), selection, { timeoutMs, io }));
    requireOutputFormat(context, ["simple", "json", "table"]);
    return readBackup(show);
  },
});

type HistoryRange = { readonly first: HistoryPoint | undefined; readonly last: HistoryPoint | undefined };

function parseHistoryRange(text: string, io: ProcessIo): HistoryRange {
  if (text === "") return { first: undefined, last: undefined };
  const [from = "", to = from, ...more] = text.split("..");
  if (more.length > 0 || (from === "" && to === "")) {
    throw badArguments(`bad --rev ${JSON.stringify(text)}, expecting 5, 5..9, 5.. or ..9`);
  }
  const first = from === "" ? undefined : parseHistoryPoint("rev", from, io);
  const last = to === "" ? undefined : parseHistoryPoint("rev", to, io);
  return { first, last };
}

/**
 * Converts the bounds to revisions. The revision that was current at a start time was written before it, so it is
 * excluded.
 */
async function resolve(history: KeyHistory, { first, last }: HistoryRange) {
  const from = first && (await history.revisionOf(first, "first"));
  const to = last && (await history.revisionOf(last, "last"));
  // A single time, as opposed to a period, selects the revision that was current then.
  const isPeriod = first?.kind === "time" && (last?.kind !== "time" || last.text !== first.text);
  return { first: from !== undefined && isPeriod ? from + 1n : from, last: to };
}

/** Whether the range ends before it begins. A period without any revision is empty, but valid. */
function isReversed(
  points: HistoryRange,
  { first, last }: { first: bigint | undefined; last: bigint | undefined },
): boolean {
  if (points.first?.kind === "time" && points.last?.kind === "time") return points.first.atMs > points.last.atMs;
  if (first === undefined || last === undefined) return false;
  return first > (points.first?.kind === "time" ? last + 1n : last);
}

/** Returns a printer of the changes for each --write-out format. With `hasMore`, the limit has cut them short. */
function formsOf({ rows, compacted }: Log, { hasMore }: { readonly hasMore: boolean }): Forms {
  const cells = rows.map((row) => {
    const { revision, what, key, size, author } = row;
    const value = valuePreview(row);
    const by = author === undefined ? ["", ""] : [timeText(author), authorText(author)];
    return [`${revision}`, ...by, what, printableText(key), what === "deleted" ? "" : `${size} B`, value];
  });
  const header = ["revision", "time", "by", "what", "key", "size", "value"];
  // Omit the time and author columns if no revision has that metadata.
  const hasAuthors = rows.some(({ author }) => author !== undefined);
  const columns = header
    .map((_name, column) => column)
    .filter((column) => hasAuthors || (column !== 1 && column !== 2));
  const widths = header.map((_name, column) =>
    Math.min(column === 4 ? 40 : 60, Math.max(0, ...cells.map((row) => row[column]?.length ?? 0))),
  );
  return {
    simple(page) {
      for (const row of cells) {
        const parts = columns.map((column) => {
          const [cell = "", width = 0] = [row[column], widths[column]];
          return column === 0 || column === 5 ? cell.padStart(width) : cell.padEnd(width);
        });
        page.line(parts.join("  ").trimEnd());
      }
      if (compacted === 0n || hasMore) return;
      page.line(
        `Compacted at revision ${compacted}: before it, only the last change of each key that existed then remains.`,
      );
    },
    json: () => ({ compact_revision: compacted, changes: rows.map(jsonOf), ...(hasMore ? { more: true } : {}) }),
    table: () => ({
      header: columns.map((column) => header[column] ?? ""),
      rows: cells.map((row) => columns.map((column) => row[column] ?? "")),
    }),
  };
}

function jsonOf({ revision, what, key, size, start, sha256 = "", author }: Row): JsonValue {
  const base64 = (bytes: Uint8Array) => Buffer.from(bytes).toString("base64");
  const by =
    author === undefined
      ? {}
      : { time: timeText(author), user: author.user, address: author.address, program: author.program };
  if (what === "deleted") return { revision, what, key: base64(key), ...by };
  const value = size > start.length ? { value_start: base64(start), sha256 } : { value: base64(start) };
  return { revision, what, key: base64(key), size, ...value, ...by };
}
