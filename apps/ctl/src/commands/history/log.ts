import { ClientError, rpcs } from "@quorate/client";
import { RangeRequest_SortOrder as SortOrder, RangeRequest_SortTarget as SortTarget } from "@quorate/proto";
import type { ChangeNote } from "@quorate/proto/internal";
import type { Session } from "../../connection/session.js";
import { type CommandContext, defineCommand } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import type { Forms } from "../../output/forms.js";
import type { JsonValue } from "../../output/json.js";
import { printableText, truncated } from "../../output/printable-text.js";
import type { World } from "../../world.js";
import { badArguments } from "../message-forms.js";
import { readChanges } from "./changes.js";
import { authorText, readAuthors, timeText } from "./authors.js";
import { type HistoryPoint, parseHistoryPoint, revisionOf } from "./history-point.js";
import { PairReader } from "./pair-reader.js";
import { compactedFailure, newestRevision } from "./revisions.js";
import { parseKeySelection, type KeySelection } from "./key-selection.js";

const limitMax = 100_000n;
/** The number of bytes of each value that are kept for printing. */
const keptBytes = 1_024;
const shownCharacters = 60;

const flags = {
  limit: { kind: "int", default: 100n, help: "maximum number of changes to show, newest first" },
  prefix: { kind: "bool", help: "all keys that begin with <key>" },
  rev: { kind: "string", help: 'only these revisions: 5, 5..9, 5.. or ..9; times as well: "2h ago.."' },
} as const satisfies FlagTable;

export const log = defineCommand({
  name: "log",
  usage: "[options] <key>",
  short: "Shows the change history of a key or a prefix, newest first",
  long: `Shows every change since the last compaction, newest first: revision, event type, key, value size and the start of the
value. From before the compaction, only the last change of each key remains.

The whole value at a revision: get <key> --rev=<revision>`,
  group: "Key-value commands",
  flags,
  async run(context) {
    const selection = parseKeySelection("log", context.args, context.flags);
    // `world`, the process's I/O interface, provides the current time for a bound such as "2h ago".
    const points = parseHistoryRange(context.flags.rev, context.world);
    const { limit } = context.flags;
    if (limit < 1n || limit > limitMax)
      throw badArguments(`bad --limit ${limit}, expecting a number from 1 to ${limitMax}`);
    const { timeoutMs } = context;
    const session = await context.connect();
    const wanted = await resolve(session, points, context);
    if (isReversed(points, wanted)) {
      throw badArguments(`bad --rev ${context.flags.rev}: it ends before it begins`);
    }
    // There may be no revision after a given time, but an explicit future revision is an error.
    const explicitFirst = points.first?.kind === "time" ? undefined : wanted.first;
    const newest = await newestRevision(session, selection, { revision: explicitFirst, timeoutMs });
    const last = wanted.last === undefined || wanted.last > newest ? newest : wanted.last;
    const history = new RecentChanges(Number(limit));
    const compacted = await collectChanges(history, { session, selection, first: wanted.first, last, context });
    if (compacted > last) throw compactedFailure(last, compacted);
    if (compacted > 0n && wanted.first === undefined) {
      // Fill the rest of the limit with the last changes from before the compaction.
      const rest = { revision: compacted, limit: Number(limit) - history.count, timeoutMs };
      history.addOlder(await lastChanges(session, selection, rest));
    }
    const rows = history.newestFirst();
    const revisions = rows.map(({ revision }) => revision);
    return formsOf(rows, { compacted, authors: await readAuthors(session, revisions, timeoutMs) });
  },
});

/** The part of a change that is kept for printing. `start` is the beginning of the value. */
type Row = {
  readonly revision: bigint;
  readonly what: "created" | "changed" | "deleted";
  readonly key: Uint8Array;
  readonly size: number;
  readonly start: Uint8Array;
};

/** A bounded buffer that keeps the newest `max` changes. They are added oldest first. */
class RecentChanges {
  readonly #max: number;
  #rows: Row[] = [];

  constructor(max: number) {
    this.#max = max;
  }

  get count(): number {
    return Math.min(this.#rows.length, this.#max);
  }

  add(row: Row): void {
    this.#rows.push(row);
    // Trim only at twice the limit, so that the cost of copying is amortized.
    if (this.#rows.length >= 2 * this.#max) this.#rows = this.#rows.slice(-this.#max);
  }

  /** @param rows newest first. They must not exceed the remaining capacity. */
  addOlder(rows: readonly Row[]): void {
    this.#rows = [...rows.toReversed(), ...this.#rows];
  }

  newestFirst(): Row[] {
    return this.#rows.slice(-this.#max).reverse();
  }
}

type HistoryRange = { readonly first: HistoryPoint | undefined; readonly last: HistoryPoint | undefined };

function parseHistoryRange(text: string, world: World): HistoryRange {
  if (text === "") return { first: undefined, last: undefined };
  const [from = "", to = from, ...more] = text.split("..");
  if (more.length > 0 || (from === "" && to === "")) {
    throw badArguments(`bad --rev ${JSON.stringify(text)}, expecting 5, 5..9, 5.. or ..9`);
  }
  const first = from === "" ? undefined : parseHistoryPoint("rev", from, world);
  const last = to === "" ? undefined : parseHistoryPoint("rev", to, world);
  return { first, last };
}

/**
 * Converts the bounds to revisions. The revision that was current at a start time was written before it, so it is
 * excluded.
 */
async function resolve(session: Session, { first, last }: HistoryRange, context: CommandContext<typeof flags>) {
  const from = first && (await revisionOf(session, first, context));
  const to = last && (await revisionOf(session, last, context));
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

/**
 * Reads the changes into `history`. @returns the compaction revision if a compaction cut the history short, or else 0n.
 */
async function collectChanges(
  history: RecentChanges,
  options: {
    readonly session: Session;
    readonly selection: KeySelection;
    readonly first: bigint | undefined;
    readonly last: bigint;
    readonly context: CommandContext<typeof flags>;
  },
): Promise<bigint> {
  const { session, selection, last, context } = options;
  let compacted = 0n;
  for (let first = options.first ?? 1n; first <= last; first = compacted + 1n) {
    try {
      for await (const event of readChanges(session, selection, { first, last }, context.world)) {
        const { revision } = event;
        const key = Uint8Array.from(event.key); // a view would keep the whole response in memory
        if (event.type === "delete") history.add({ revision, what: "deleted", key, size: 0, start: new Uint8Array() });
        else history.add(rowOfPut(key, event.entry));
      }
      return compacted;
    } catch (error) {
      if (!(error instanceof ClientError) || error.code !== "etcd/compacted") throw error;
      const { compactRevision } = error;
      if (options.first !== undefined || compactRevision === undefined || history.count > 0) {
        throw compactedFailure(first, compactRevision);
      }
      compacted = compactRevision;
    }
  }
  return compacted;
}

function rowOfPut(
  key: Uint8Array,
  put: { readonly value: Uint8Array; readonly version: bigint; readonly modRevision: bigint },
): Row {
  const { value, version, modRevision } = put;
  const what = version === 1n ? "created" : "changed";
  // Copy the bytes, because a view would keep the whole response in memory.
  return { revision: modRevision, what, key, size: value.length, start: Uint8Array.from(value.subarray(0, keptBytes)) };
}

/** Reads the last change of each key that existed at the compaction revision, newest first. */
async function lastChanges(
  session: Session,
  selection: KeySelection,
  { revision, limit, timeoutMs }: { readonly revision: bigint; readonly limit: number; readonly timeoutMs: number },
): Promise<Row[]> {
  if (limit === 0) return [];
  const sort = { sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.MOD };
  const request = { ...selection.range, ...sort, revision, limit: BigInt(limit), keysOnly: true };
  const { kvs } = await session.call(rpcs.range, request, { timeoutMs });
  const rows: Row[] = [];
  for await (const pair of new PairReader(session, timeoutMs).read(kvs.map(({ key }) => ({ key, revision })))) {
    rows.push(rowOfPut(Uint8Array.from(pair.key), pair));
  }
  return rows;
}

/** `compacted` is the compaction revision, or 0n. `authors` has the time and client of each known revision. */
type HistoryMetadata = { readonly compacted: bigint; readonly authors: ReadonlyMap<bigint, ChangeNote> };

/** Returns a printer of the changes for each --write-out format. */
function formsOf(rows: readonly Row[], { compacted, authors }: HistoryMetadata): Forms {
  const cells = rows.map(({ revision, what, key, size, start }) => {
    const metadata = authors.get(revision);
    const value = truncated(printableText(start.subarray(0, 4 * shownCharacters)), shownCharacters);
    const by = metadata === undefined ? ["", ""] : [timeText(metadata), authorText(metadata)];
    return [`${revision}`, ...by, what, printableText(key), what === "deleted" ? "" : `${size} B`, value];
  });
  const header = ["revision", "time", "by", "what", "key", "size", "value"];
  // Omit the time and author columns if no revision has that metadata.
  const columns = header
    .map((_name, column) => column)
    .filter((column) => authors.size > 0 || (column !== 1 && column !== 2));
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
      if (compacted > 0n)
        page.line(`Compacted at revision ${compacted}: before it, only the last change of each key remains.`);
    },
    json: () => ({ compact_revision: compacted, changes: rows.map((row) => jsonOf(row, authors.get(row.revision))) }),
    table: () => ({
      header: columns.map((column) => header[column] ?? ""),
      rows: cells.map((row) => columns.map((column) => row[column] ?? "")),
    }),
  };
}

function jsonOf({ revision, what, key, size, start }: Row, metadata: ChangeNote | undefined): JsonValue {
  const base64 = (bytes: Uint8Array) => Buffer.from(bytes).toString("base64");
  const by =
    metadata === undefined
      ? {}
      : { time: timeText(metadata), user: metadata.user, address: metadata.address, program: metadata.program };
  if (what === "deleted") return { revision, what, key: base64(key), ...by };
  const value = size > start.length ? { value_start: base64(start) } : { value: base64(start) };
  return { revision, what, key: base64(key), size, ...value, ...by };
}
