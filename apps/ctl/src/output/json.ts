import { type FieldDescriptor, messages } from "@quorate/proto";
import { OutputWriter } from "./output-writer.js";

/** A value that can be printed as JSON. A `bigint` is written as an exact number. */
export type JsonValue =
  string | number | bigint | boolean | null | Uint8Array | Iterable<JsonValue> | { readonly [name: string]: JsonValue };

/** Prints JSON as Go does: no whitespace, 64-bit integers as numbers, bytes in base64, and HTML characters escaped. */
export function printJson(page: OutputWriter, value: JsonValue): void {
  if (typeof value === "bigint") page.text(value.toString());
  else if (typeof value === "string") page.text(jsonString(value));
  else if (value === null || typeof value !== "object") page.text(JSON.stringify(value));
  else if (value instanceof Uint8Array)
    page
      .text('"')
      .encoded(value, (slice) => slice.toString("base64"))
      .text('"');
  else if (Symbol.iterator in value) {
    let separator = "";
    page.text("[");
    for (const one of value) {
      printJson(page.text(separator), one);
      separator = ",";
    }
    page.text("]");
  } else {
    let separator = "";
    page.text("{");
    for (const name in value) {
      printJson(page.text(separator).text(labelOf(name)), value[name] as JsonValue);
      separator = ",";
    }
    page.text("}");
  }
}

/** The elements of a long list repeat a few names. Names can also come from data, so only this many are remembered. */
const labelsMax = 256;
const labels = new Map<string, string>();

/** `"name":` */
function labelOf(name: string): string {
  let label = labels.get(name);
  if (label === undefined) {
    label = `${jsonString(name)}:`;
    if (labels.size < labelsMax) labels.set(name, label);
  }
  return label;
}

export function jsonText(value: JsonValue): string {
  const page = new OutputWriter();
  printJson(page, value);
  return new TextDecoder().decode(page.toBytes());
}

/** A list whose elements are converted as they are printed. */
function jsonList<T>(elements: Iterable<T>, convert: (element: T) => JsonValue): Iterable<JsonValue> {
  return {
    *[Symbol.iterator]() {
      for (const element of elements) yield convert(element);
    },
  };
}

function jsonString(text: string): string {
  const escaped = JSON.stringify(text.toWellFormed());
  return escaped.replace(
    /[<>&\u2028\u2029]/g,
    (one) => `\\u${(one.codePointAt(0) ?? 0).toString(16).padStart(4, "0")}`,
  );
}

type OneofValue = Readonly<{ kind: string; value: object }>;

/**
 * A message as Go's encoding/json shows it: names as in the .proto file, fields with their default left out, bytes in base64,
 * enums by number, a oneof as an object of its own.
 * @param name full name of the message: "etcdserverpb.PutResponse"
 * @param isHex shows ids of members and clusters as hexadecimal text.
 */
export function messageJson(
  name: string,
  message: object,
  options: { isHex?: boolean } = {},
): { [name: string]: JsonValue } {
  const json: { [name: string]: JsonValue } = {};
  for (const field of messages.get(name)?.fields ?? []) {
    if (field.oneof !== undefined) {
      const chosen = Reflect.get(message, camelCase(field.oneof)) as OneofValue | undefined;
      if (chosen?.kind !== field.jsonName) continue;
      json[pascalCase(field.oneof)] = { [field.name]: fieldJson(field, chosen.value, options) };
      continue;
    }
    const value: unknown = Reflect.get(message, field.jsonName);
    if (isDefault(value)) continue;
    json[field.name] =
      field.label === "repeated"
        ? jsonList(value as Iterable<unknown>, (one) => fieldJson(field, one, options))
        : fieldJson(field, value, options);
  }
  return json;
}

const idNames: ReadonlySet<string> = new Set(["ID", "cluster_id", "member_id"]);

function fieldJson(field: FieldDescriptor, value: unknown, options: { isHex?: boolean }): JsonValue {
  if (field.kind === "message") return messageJson(field.type, value as object, options);
  if (options.isHex === true && typeof value === "bigint" && idNames.has(field.name)) return value.toString(16);
  return value as JsonValue;
}

function isDefault(value: unknown): boolean {
  if (value === undefined || value === 0 || value === 0n || value === "" || value === false) return true;
  return (value instanceof Uint8Array || Array.isArray(value)) && value.length === 0;
}

function camelCase(name: string): string {
  return name.replace(/_([a-z])/g, (_all, letter: string) => letter.toUpperCase());
}

function pascalCase(name: string): string {
  const camel = camelCase(name);
  return camel.slice(0, 1).toUpperCase() + camel.slice(1);
}
