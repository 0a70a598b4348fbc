// Finds the lines of a configuration file that do not reach the member. The start itself warns only of unknown keys.
import { isDeepStrictEqual } from "node:util";
import { readSavedText } from "@quorate/common";
import { knownKeys } from "../../config/config-file.js";
import { firstDocument, readYaml } from "../../config/read-yaml.js";
import { type Findings, lineNumbers } from "@quorate/deployment";

/** A node of the document, in the order of the text. The parser may wrap a node in another with the same value. */
type Node = { start: number; end: number; value: unknown; children: Node[] };
/** `key` is the path of a value in lower case, with dots. `isRead` is false if a key on that path occurs again. */
type Entry = Readonly<{ key: string; line: number; node: Node; isRead: boolean }>;

const lastWords = [...new Set(knownKeys.map((key) => key.split(".").at(-1)))];
/** A key that begins a further line of a value. */
const keyInValue = new RegExp(`(?<=[\\r\\n][ \\t]*["']?)(${lastWords.join("|")})(?=["']?[ \\t]*[:=])`, "gi");
/** A key that was appended to a comment without a line feed. */
const keyInComment = new RegExp(`(?<=(?:^|\\s)#.*)(?<![\\w-]?[\\s#"'\`(-])(${lastWords.join("|")}): `, "gm");

/** Messages never quote a value. A file that is not YAML has no findings, because the start reports it. */
export function findLostKeys(bytes: Uint8Array): Findings {
  const findings: Findings = { errors: [], warnings: [] };
  const saved = readSavedText(bytes);
  if (saved.kind === "unreadable") return findings;
  const all = saved.text.replaceAll(/\r\n?/g, "\n");
  const text = firstDocument(all);
  const root = parseNodes(text);
  if (root === undefined) return findings;
  const lineAt = lineNumbers(all);
  const entries = entriesOf(root, { text, lineAt }, { key: "", isRead: true });
  for (const { key, line, node, isRead } of entries.filter(({ key }) => knownKeys.includes(key))) {
    const source = text.slice(node.start, node.end);
    const read = entries.find((other) => other.key === key && other.isRead);
    if (typeof node.value === "string") {
      for (const { 1: lost, index } of source.matchAll(keyInValue)) {
        const advice = "check the quotes and the indentation, and that a space follows the colon";
        findings.errors.push(`line ${lineAt(node.start + index)}: ${lost} is a part of the value of ${key}; ${advice}`);
      }
    }
    if (!node.value && /^\s*[!&]\S+\s*(#|$)/.test(source))
      findings.errors.push(`line ${line}: YAML reads the value of ${key} as a tag or an anchor; put it in quotes`);
    else if (isRead && (node.value ?? "") === "") findings.warnings.push(`line ${line}: ${key} is empty`);
    if (isRead || node.value === null || isDeepStrictEqual(read?.node.value, node.value)) continue;
    if (read !== undefined) findings.warnings.push(`line ${line}: ${key} is overridden by line ${read.line}`);
    else findings.errors.push(`line ${line}: ${key} is lost, because its section occurs again; merge the sections`);
  }
  for (const { 1: lost, index } of text.matchAll(keyInComment)) {
    // A short name, such as "name", is also the end of many words.
    if (lost?.includes("-")) findings.warnings.push(`line ${lineAt(index)}: ${lost} is a part of a comment`);
  }
  for (const { index } of all.slice(text.length).matchAll(/^(?!\s*(#|$)|(---|\.\.\.)\s*(#|$))./gm))
    findings.errors.push(`line ${lineAt(text.length + index)}: only the first YAML document is read`);
  return findings;
}

function parseNodes(text: string): Node | undefined {
  const root: Node = { start: 0, end: text.length, value: undefined, children: [] };
  const open = [root];
  const document = readYaml(text, (event, { position, result }) => {
    if (event === "open") return void open.push({ start: position, end: position, value: undefined, children: [] });
    const node = { ...(open.pop() as Node), end: position, value: result };
    open.at(-1)?.children.push(node);
  });
  return typeof document === "string" ? undefined : root;
}

type Source = Readonly<{ text: string; lineAt(position: number): number }>;

function entriesOf({ children }: Node, source: Source, parent: Pick<Entry, "key" | "isRead">): Entry[] {
  const isKey = ({ end }: Node): boolean => /^[ \t]*:/.test(source.text.slice(end));
  const keys = children.filter(isKey);
  if (keys.length === 0) return children.flatMap((child) => entriesOf(child, source, parent));
  const names = keys.map(({ value }) => String(value));
  return keys.flatMap((keyNode, at) => {
    const node = children[children.indexOf(keyNode) + 1];
    const name = String(keyNode.value).toLowerCase();
    // Of several spellings the last in sort order counts, and of equal keys the last in the text.
    const spellings = names.filter((one) => one.toLowerCase() === name);
    const isRead = parent.isRead && names.lastIndexOf(spellings.toSorted().at(-1) as string) === at;
    const key = parent.key === "" ? name : `${parent.key}.${name}`;
    if (node === undefined) return [];
    return [{ key, line: source.lineAt(keyNode.end), node, isRead }, ...entriesOf(node, source, { key, isRead })];
  });
}
