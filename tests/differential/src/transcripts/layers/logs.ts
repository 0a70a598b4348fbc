import type { Side } from "../side.js";
import {
  clusterLines,
  internalLines,
  ownLines,
  raftLines,
  sharedLines,
  uncomparedCallers,
  uncomparedLines,
} from "./log-lines.js";

const withFields = new Set([...sharedLines, ...clusterLines]);
const compared = new Set([...withFields, ...internalLines, ...raftLines, ...ownLines]);

/** The values of these fields are the same in every run. Of other fields only the type is compared. */
const constantFields =
  /^(cluster-version|target-version|status|service|traffic|signal|dir-type|logger|local-member-attributes)$/;

/** A message without the names and numbers that depend on who has won an election. */
function templateOf(message: string): string {
  return message
    .replace(/\b(m\d|[0-9a-f]{12,16})\b/g, "ID")
    .replace(/voters=\([^)]*\)/g, "voters=(IDS)")
    .replace(/\b\d+\b/g, "N");
}

function describe(field: string, value: unknown): string {
  // A cluster begins with version 3.0 if its first leader cannot ask all members yet.
  if (constantFields.test(field))
    return String(value)
      .replace(/\bm\d\b/g, "NAME")
      .replace(/^3\.\d+/, "3.N");
  return Array.isArray(value) ? "list" : typeof value;
}

/** The complete JSON lines of a log. */
function linesOf(log: string) {
  const complete = log.split("\n").slice(0, -1);
  return complete.filter((line) => line.startsWith('{"level"')).map((line) => JSON.parse(line));
}

/** The kinds of lines in the log of a start of etcd that no list names. */
export function undecidedLines(startLog: string): string[] {
  return linesOf(startLog)
    .filter(({ caller }) => !uncomparedCallers.test(caller))
    .map(({ msg }) => templateOf(msg))
    .filter((template) => !compared.has(template) && !uncomparedLines.some((pattern) => pattern.test(template)));
}

/** Records the level and the fields of each kind of line that any member has logged. */
export function noteLogs(side: Side): void {
  const found = new Map<string, Set<string>>();
  const add = (name: string, value: string) => found.set(name, (found.get(name) ?? new Set()).add(value));
  for (const template of side.isEtcd ? side.startLogs.flatMap((log) => undecidedLines(side.anonymize(log))) : [])
    add(`log "${template}": decision`, "none; add this line of the start to a list in log-lines.ts");
  for (const line of side.cluster.members.flatMap(({ log }) => linesOf(side.anonymize(log)))) {
    const { level, msg, ts: _, caller: __, stacktrace: ___, ...fields } = line;
    const template = templateOf(msg);
    const isAlone = side.setup.size === 1 && clusterLines.includes(template);
    if (compared.has(template)) add(`log "${template}": level${isAlone ? " at a single member" : ""}`, level);
    if (!withFields.has(template) || isAlone) continue;
    for (const [field, value] of Object.entries(fields))
      add(`log "${template}": field ${field}`, describe(field, value));
  }
  for (const [name, values] of found) side.note(name, [...values].sort().join(" or "));
}
