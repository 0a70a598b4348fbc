// js-yaml 4 reads what Go's parser reads, such as a quoted text or a [list] that continues in a line without
// indentation. The YAML specification forbids those, and so do js-yaml 5 and the package `yaml`.
import { parseGoInteger } from "@quorate/common/internal";
import { FAILSAFE_SCHEMA, type LoadOptions, loadAll, type Schema, Type, YAMLException } from "js-yaml";

/** The first document of a file. `written` has each number and boolean as its original text. */
export type YamlDocument = Readonly<{ typed: unknown; written: unknown }>;

/**
 * The last of two equal keys wins.
 * @param listener is told of each node of `written`.
 * @returns the document, or the reason why the text is not YAML.
 */
export function readYaml(text: string, listener?: LoadOptions["listener"]): YamlDocument | string {
  const source = firstDocument(text);
  const load = (options: LoadOptions): unknown => loadAll(source, null, { ...options, json: true })[0] ?? {};
  try {
    const typed = load({ schema: schemaOf({ keepsText: false }) });
    return { typed, written: load({ schema: schemaOf({ keepsText: true }), ...(listener && { listener }) }) };
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    return reasonOf(error);
  }
}

/** Go stops after the first document, but js-yaml would also report the errors of later ones. */
export function firstDocument(text: string): string {
  const lines = text.split(/\r\n?|\n/);
  const start = lines.findIndex((line) => !/^(%|\s*(#|$))/.test(line));
  const end = lines.findIndex((line, index) => index > start && /^(---|\.\.\.)([ \t]|$)/.test(line));
  return end === -1 ? text : `${lines.slice(0, end).join("\n")}\n`;
}

/** The scalars of YAML 1.1 as Go resolves them. js-yaml's own schemas have those of 1.2, in which `yes` is a text. */
function schemaOf({ keepsText }: { keepsText: boolean }): Schema {
  const scalar = (name: string, pattern: RegExp, construct: (text: string) => unknown): Type =>
    new Type(`tag:yaml.org,2002:${name}`, {
      kind: "scalar",
      resolve: (text: string | null) => pattern.test(text ?? ""),
      construct: (text: string) => (keepsText && name !== "null" ? text : construct(text)),
    });
  return FAILSAFE_SCHEMA.extend({
    implicit: [
      scalar("null", /^(~|[Nn]ull|NULL|)$/, () => null),
      scalar("bool", /^([YyNn]|[Yy]es|YES|[Nn]o|NO|[Tt]rue|TRUE|[Ff]alse|FALSE|[Oo]n|ON|[Oo]ff|OFF)$/, (text) =>
        /^(y|t|on)/i.test(text),
      ),
      scalar("int", /^[-+]?(0b[01_]+|0o[0-7_]+|0x[\da-fA-F_]+|\d[\d_]*)$/, numberOf),
      scalar("float", /^[-+]?(\.\d+|\d[\d_]*(\.[\d_]*)?)([eE][-+]?\d+)?$/, numberOf),
      scalar("merge", /^<<$/, (text) => text),
    ],
    explicit: [
      new Type("tag:yaml.org,2002:binary", {
        kind: "scalar",
        construct: (text: string | null) => Buffer.from(text ?? "", "base64").toString(),
      }),
      // Go ignores a tag that it does not know, such as Python's `!!python/unicode`. The empty prefix matches all tags.
      ...(["scalar", "sequence", "mapping"] as const).map(
        (kind) => new Type("", { kind, multi: true, construct: (value: unknown) => value ?? "" }),
      ),
    ],
  });
}

function numberOf(text: string): number {
  const digits = text.replaceAll("_", "");
  const integer = parseGoInteger(digits, "int64");
  return Number(integer.kind === "value" ? integer.value : digits);
}

/**
 * Translates the most common errors to the messages of etcd's parser, which does not name the first line. The
 * exception's own message is not used, because it quotes lines that may hold a password.
 */
function reasonOf({ reason, mark }: YAMLException): string {
  const at = (line: number): string => (line === 0 ? "" : `line ${line}: `);
  if (reason === "unexpected end of the stream within a flow collection")
    return `${at(mark.line)}did not find expected node content`;
  const isTab = reason.startsWith("tab characters") || mark.buffer[mark.position - mark.column] === "\t";
  // Some reasons end in the name of an alias or a tag, which is a password if that begins with "*" or "!".
  const cause = /\b(alias|tag)\b/.test(reason)
    ? `${reason.replace(/( "| !<|: ).*/s, "")}; put a value that begins with "*" or "!" in quotes`
    : reason;
  return at(mark.line === 0 ? 0 : mark.line + 1) + (isTab ? "found character that cannot start any token" : cause);
}
