/** The variables of an environment file, and the lines that do not mean what they seem to. */
export type EnvironmentFile = Readonly<{
  variables: ReadonlyMap<string, string>;
  errors: readonly string[];
  warnings: readonly string[];
}>;

/** A comment, a line without `=`, or the name in an assignment. */
const lineStart = /[ \t\r\n]*(?:(?<comment>[#;][^\r\n]*)|(?<name>[^\r\n][^=\r\n]*)(?<equals>=)?|$)/y;
/** Quotes count only at the start of a value, or directly after other quotes. */
const quoted = /[ \t]*(?:'(?<single>[^']*)(?<end>')?|"(?<double>(?:[^"\\]|\\.)*)(?<doubleEnd>")?)/sy;
const unquoted = /[ \t]*(?<text>(?:[ \t]*(?:[^ \t\r\n\\]|\\.?))*)/sy;

/**
 * Reads a file exactly as systemd's `EnvironmentFile=` does, which differs from a shell and from dotenv libraries. It
 * is no more lenient than systemd, because the member will get what systemd reads. Messages never quote a value.
 * @see systemd.exec(5).
 */
export function parseEnvironmentFile(bytes: Uint8Array): EnvironmentFile {
  const variables = new Map<string, string>();
  const [errors, warnings]: [string[], string[]] = [[], []];
  if (bytes.includes(0)) return { variables, warnings, errors: ["systemd cannot read it; save the file as UTF-8"] };
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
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
    const report = (list: string[], problem: string): void =>
      void list.push(`line ${text.slice(0, start).split(/\r\n?|\n/).length}: ${problem}`);
    if (comment?.endsWith("\\"))
      report(warnings, "systemd before version 254 continues this comment in the next line; remove the backslash");
    const name = written.replace(/[ \t]+$/, "");
    const setting = /^\ufeff?[#;]/.test(name) ? undefined : /ETCD_\w+/.exec(name)?.[0];
    if (equals === undefined) {
      if (/^\s*[^\s#;\p{C}]/u.test(name))
        report(setting === undefined ? warnings : errors, 'systemd ignores this line, because it has no "="');
      continue;
    }
    let value = "";
    for (let part = take(quoted); part !== undefined; part = take(quoted)) {
      value += part.single ?? part.double?.replaceAll(/\\(?:\n|(["\\`$]))/g, "$1");
      if ((part.end ?? part.doubleEnd) === undefined) report(errors, "a quote is not closed");
    }
    const rest = take(unquoted)?.text ?? "";
    value += rest.replaceAll(/\\(?:[\r\n]|(.?))/gs, "$1");
    if ((name + value).includes("\ufffd")) report(errors, "systemd cannot read it; save the file as UTF-8");
    else if (/^[A-Za-z_]\w*$/.test(name)) {
      variables.set(name, value);
      if (/(^|\s)#/.test(rest)) report(warnings, `systemd takes the comment as a part of the value of ${name}`);
    } else if (setting !== undefined) report(errors, `systemd ignores ${setting}; remove ${obstacleIn(name)}`);
  }
  return { variables, errors, warnings };
}

function obstacleIn(name: string): string {
  if (name.startsWith("\ufeff")) return "the byte-order mark before it";
  return /^export\s/.test(name) ? 'the word "export"' : 'everything but its name before the "="';
}
