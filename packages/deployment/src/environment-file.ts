import { type Findings, lineNumbers } from "./findings.js";

export type Assignment = Readonly<{ name: string; value: string; line: number }>;

/** The assignments of an environment file in their order, and the lines that do not mean what they seem to. */
export type EnvironmentFile = Findings & Readonly<{ assignments: Assignment[] }>;

/** A comment, a line without `=`, or the name in an assignment. */
const lineStart = /[ \t\r\n]*(?:(?<comment>[#;][^\r\n]*)|(?<name>[^\r\n][^=\r\n]*)(?<equals>=)?|$)/y;
/** Quotes count only at the start of a value, or directly after other quotes. */
const quoted = /[ \t]*(?:'(?<single>[^']*)(?<end>')?|"(?<double>(?:[^"\\]|\\.)*)(?<doubleEnd>")?)/sy;
const unquoted = /[ \t]*(?<text>(?:[ \t]*(?:[^ \t\r\n\\]|\\.?))*)/sy;

/** The settings that the caller reads, by their flags' names. `nearest` suggests one for a mistyped name. */
export type SettingNames = Readonly<{ names: readonly string[]; nearest?(typed: string): string | undefined }>;

/** `assignment` matches an assignment to a variable of the member or of its libraries, whatever precedes it. */
type Known = SettingNames & Readonly<{ variables: readonly string[]; assignment: RegExp }>;

/** The variable of a setting: `ETCD_DATA_DIR` for `data-dir`. */
export function variableOf(name: string): string {
  return `ETCD_${name.toUpperCase().replaceAll("-", "_")}`;
}

/** An assignment to an unknown variable. One at the start or after a comma is an item of a list, such as a member and its URL. */
const otherAssignment = /(?<=[^,\s"'\\][\s"'\\]*\s|[^,\s"'\\]["'])[A-Z][A-Z\d]*_\w+=/g;
const unreadable = "systemd cannot read it; save the file as UTF-8";

/**
 * Reads a file exactly as systemd's `EnvironmentFile=` does, which differs from a shell and from dotenv libraries. It
 * is no more lenient than systemd, because the member will get what systemd reads. Messages never quote a value.
 * @see systemd.exec(5).
 */
export function parseEnvironmentFile(bytes: Uint8Array, settings: SettingNames): EnvironmentFile {
  const variables = settings.names.map(variableOf);
  const assignment = new RegExp(`(${variables.join("|")}|(?:AWS|OTEL)_[A-Z_]+)[ \\t]*=`, "g");
  const known = { ...settings, variables, assignment };
  const file: EnvironmentFile = { assignments: [], errors: [], warnings: [] };
  if (bytes.includes(0)) return { ...file, errors: [unreadable] };
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  const lineAt = lineNumbers(text);
  let position = 0;
  const take = (pattern: RegExp): Readonly<Record<string, string | undefined>> | undefined => {
    pattern.lastIndex = position;
    const match = pattern.exec(text);
    position += match?.[0].length ?? 0;
    return match?.groups;
  };
  while (position < text.length) {
    const { comment, name: written = "", equals } = take(lineStart) ?? {};
    const start = position;
    const report: Report = (kind, problem, offset = 0) =>
      void file[kind].push(`line ${lineAt(start + offset)}: ${problem}`);
    if (comment !== undefined) checkComment(comment, text.slice(position), known, report);
    const name = written.replace(/[ \t]+$/, "");
    if (equals === undefined) {
      if (/^[\s\p{C}]*[^\s#;\p{C}]/u.test(name))
        report(namesSetting(name, known) ? "errors" : "warnings", 'systemd ignores this line, because it has no "="');
      continue;
    }
    let value = "";
    for (let part = take(quoted); part !== undefined; part = take(quoted)) {
      value += part.single ?? part.double?.replaceAll(/\\(?:\n|(["\\`$]))/g, "$1");
      if ((part.end ?? part.doubleEnd) === undefined) report("errors", "a quote is not closed");
    }
    const rest = take(unquoted)?.text ?? "";
    value += rest.replaceAll(/\\(?:[\r\n]|(.?))/gs, "$1");
    const source = text.slice(start, position);
    if (/[\ufffd\p{Noncharacter_Code_Point}]/u.test(name + value)) report("errors", unreadable);
    else if (/^[A-Za-z_]\w*$/.test(name)) {
      file.assignments.push({ name, value, line: lineAt(start) });
      checkName(name, known, report);
      checkValue(name, source, known, report);
      if (/(^|\s)#/.test(rest)) report("warnings", `systemd takes the comment as a part of the value of ${name}`);
    } else reportIgnored(name, source, known, report);
  }
  return file;
}

/** `offset` counts from the "=" of the assignment, or from the end of a line without one. */
type Report = (kind: keyof Findings, problem: string, offset?: number) => void;

function checkComment(comment: string, following: string, known: Known, report: Report): void {
  // With CR LF, the backslash escapes only the CR.
  if (/(?<!\\)(\\\\)*\\$/.test(comment) && /^[\r\n][ \t]*[^\s#;]/.test(following)) {
    const problem = "systemd before version 254 takes this line as a part of the comment before it";
    report("errors", `${problem}; remove the backslash there`, 1);
  }
  // A line was appended to a file that ended in a comment without a line feed.
  for (const { 1: name, index } of comment.matchAll(known.assignment)) {
    if (!/[#;\s]["'`(]?$/.test(comment.slice(0, index))) report("warnings", `${name} is a part of a comment`);
  }
}

/** The member warns of the unknown variables that begin with ETCD_, and cannot know that others were meant for it. */
function checkName(name: string, known: Known, report: Report): void {
  if (/^Environment(File)?$/.test(name)) {
    report("errors", `${name}= belongs in a unit file; here each line is NAME=VALUE`);
    return;
  }
  if (name.startsWith("ETCD_")) return;
  const upper = name.toUpperCase();
  const unprefixed = known.nearest?.(upper.replace(/^(ETCD|QUORATE|ETDC|ECTD|ETC)?_*/, ""));
  const meant = known.variables.find((one) => upper.endsWith(one)) ?? (unprefixed && variableOf(unprefixed));
  if (meant !== undefined) report("warnings", `the member does not read ${name}; did you mean ${meant}?`);
}

/** @param source the value as it is written, with its quotes and line ends. */
function checkValue(name: string, source: string, known: Known, report: Report): void {
  if (name === "Environment") return;
  const advice = "check the quotes, the backslashes and the line ends before it";
  const swallowed = [...source.matchAll(known.assignment)];
  for (const { 1: lost, index } of swallowed)
    report("errors", `systemd takes ${lost} as a part of the value of ${name}; ${advice}`, index);
  for (const { index, 0: match } of source.matchAll(otherAssignment)) {
    if (swallowed.some((one) => one.index + one[0].length === index + match.length)) continue;
    const kind = name.startsWith("ETCD_") ? "errors" : "warnings";
    report(kind, `systemd takes an assignment as a part of the value of ${name}; ${advice}`, index);
  }
  if (name.startsWith("ETCD_") && /\$[{(]|(?<![\w$])\$[A-Z]/.test(source))
    report("warnings", `systemd does not expand the "$" in the value of ${name}`);
}

/** An assignment whose name systemd does not accept. */
function reportIgnored(name: string, source: string, known: Known, report: Report): void {
  const isComment = /^\ufeff[ \t]*[#;]/.test(name);
  const setting = known.variables.findLast((one) => name.includes(one));
  if (setting !== undefined && !isComment) report("errors", `systemd ignores ${setting}; remove ${obstacleIn(name)}`);
  else if (!isComment)
    report(namesSetting(name, known) ? "errors" : "warnings", `systemd ignores this line; remove ${obstacleIn(name)}`);
  for (const { 1: lost, index } of source.matchAll(known.assignment)) {
    if (!isComment || /[\r\n]/.test(source.slice(0, index)))
      report("errors", `systemd takes ${lost} as a part of a line that it ignores`, index);
  }
}

/** Whether a line begins as a flag or a key of a configuration file does, or has a variable of the member. */
function namesSetting(text: string, known: Known): boolean {
  const word = /[a-z][a-z\d-]*/.exec(text)?.[0];
  return /ETCD_\w/.test(text) || known.names.some((name) => name === word);
}

function obstacleIn(name: string): string {
  if (name.startsWith("\ufeff")) return "the byte-order mark before it";
  if (/^export\s/.test(name)) return 'the word "export"';
  return 'everything but the name of a variable before the "="';
}
