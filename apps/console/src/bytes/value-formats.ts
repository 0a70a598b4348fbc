import { isCollection, isScalar, parseDocument, visit } from "yaml";
import { type ByteString, fromText, toHex, toText } from "./byte-string.js";
import { readKubernetes } from "./kubernetes.js";

/** The formats in which a value can be displayed. */
export type ValueFormat = "text" | "json" | "yaml" | "kubernetes" | "hex";

/** Longer values are not parsed as JSON, because formatting them would block the page. */
const formattedLengthMax = 300_000;

/** The display formats that suit a value, the most informative first. */
export function formatsOf(value: ByteString): readonly ValueFormat[] {
  if (readKubernetes(value) !== undefined) return ["kubernetes", "hex", "text"];
  const text = toText(value);
  if (text === undefined) return ["hex", "text"];
  if (/^\s*[[{]/.test(text) && isJson(text)) return ["json", "yaml", "text", "hex"];
  return ["text", "hex"];
}

export function isJson(text: string): boolean {
  if (text.length > formattedLengthMax) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Matches one JSON token: a string, a punctuation character, or any other literal. */
const tokens = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g;

/**
 * Pretty-prints JSON by changing only white space. Unlike parsing it, this keeps all digits of numbers and duplicate
 * names.
 */
export function prettyPrintJson(text: string): string {
  const all = text.match(tokens) ?? [];
  let depth = 0;
  let formatted = "";
  const line = (): string => `\n${"  ".repeat(depth)}`;
  for (const [at, token] of all.entries()) {
    const closes = token === "}" || token === "]";
    const wasOpened = all[at - 1] === "{" || all[at - 1] === "[";
    if (closes) depth -= 1;
    if (closes ? !wasOpened : wasOpened) formatted += line();
    formatted += token;
    if (token === "{" || token === "[") depth += 1;
    else if (token === ",") formatted += line();
    else if (token === ":") formatted += " ";
  }
  return formatted;
}

/** Converts JSON to YAML, preserving the numbers as they were written. */
export function jsonToYaml(text: string): string {
  const document = parseDocument(text, { intAsBigInt: true, uniqueKeys: false });
  visit(document, (_, node) => {
    if (isCollection(node)) node.flow = node.items.length === 0;
    else if (isScalar(node) && typeof node.value === "string") delete node.type;
  });
  return document.toString({ lineWidth: 0 });
}

const hexColumns = 16;

/** A hex dump with sixteen bytes in each row, followed by their printable characters. */
export function hexRows(bytes: ByteString): string {
  const rows: string[] = [];
  for (let at = 0; at < bytes.length; at += hexColumns) {
    const row = bytes.slice(at, at + hexColumns);
    const digits = toHex(row as ByteString);
    const readable = row.replace(/[^\x20-\x7e]/g, "·");
    rows.push(`${at.toString(16).padStart(8, "0")}  ${digits.padEnd(hexColumns * 3 - 1)}  ${readable}`);
  }
  return rows.join("\n");
}

/** A value as editable text that converts back to the same bytes. */
export type EditableValue = Readonly<
  { kind: "text"; text: string; lineEnd: "\n" | "\r\n" } | { kind: "hex"; text: string }
>;

/**
 * Browser text fields normalize line breaks. Binary values, and text with mixed line breaks, are therefore edited as
 * hex.
 */
export function toEditable(value: ByteString): EditableValue {
  const text = toText(value);
  const hex: EditableValue = { kind: "hex", text: toHex(value) };
  if (text === undefined || text.includes("\0")) return hex;
  if (!text.includes("\r")) return { kind: "text", text, lineEnd: "\n" };
  const unified = text.replaceAll("\r\n", "\n");
  const isUniform = !unified.includes("\r") && unified.replaceAll("\n", "\r\n") === text;
  return isUniform ? { kind: "text", text: unified, lineEnd: "\r\n" } : hex;
}

/** The bytes of an edited text. */
export function editedBytes(text: string, lineEnd: "\n" | "\r\n"): ByteString {
  return fromText(lineEnd === "\n" ? text : text.replaceAll("\n", lineEnd));
}
