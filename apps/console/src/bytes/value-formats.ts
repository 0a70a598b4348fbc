import { type ByteString, fromText, isJson, readKubernetes, toHex, toText } from "@quorate/proto/internal/values";
import { isCollection, isScalar, parseDocument, visit } from "yaml";

/** The formats in which a value can be displayed. */
export type ValueFormat = "text" | "json" | "yaml" | "kubernetes" | "hex";

/** The display formats that suit a value, the most informative first. */
export function formatsOf(value: ByteString): readonly ValueFormat[] {
  if (readKubernetes(value) !== undefined) return ["kubernetes", "hex", "text"];
  const text = toText(value);
  if (text === undefined) return ["hex", "text"];
  if (/^\s*[[{]/.test(text) && isJson(text)) return ["json", "yaml", "text", "hex"];
  return ["text", "hex"];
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
