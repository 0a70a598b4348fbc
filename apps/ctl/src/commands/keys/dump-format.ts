// A dump has one JSON object on each line: {"key":"a","value":"b"}. Bytes that are not UTF-8 are in base64, under the
// name "key_base64" or "value_base64".
import { isUtf8 } from "node:buffer";
import { messageOf } from "@quorate/common/internal";

export type Pair = Readonly<{ key: Uint8Array; value: Uint8Array }>;

/** What is wrong with one line of a dump. */
export class BadLine extends Error {
  override readonly name = "BadLine";
}

/** JSON allows these characters unescaped, but they are invisible, and editors remove them or break lines at them. */
const fragile = /[\u007f-\u009f\u200b\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff\ufffd-\uffff]/g;
const names: ReadonlySet<string> = new Set(["key", "value", "key_base64", "value_base64"]);
/** A line has two names and two strings. */
const quotesPerLine = 8;

/** The members of a line's object, without its braces. */
export function membersOf({ key, value }: Pair): string {
  return `${memberOf("key", key)},${memberOf("value", value)}`;
}

function memberOf(name: string, bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (!isUtf8(buffer)) return `"${name}_base64":"${buffer.toString("base64")}"`;
  const escaped = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return `"${name}":${JSON.stringify(buffer.toString()).replace(fragile, escaped)}`;
}

/** @throws BadLine */
export function parseLine(line: string): Pair {
  let record: unknown;
  try {
    record = JSON.parse(line);
  } catch (error) {
    const isCutOff = line.startsWith("{") && !line.trimEnd().endsWith("}");
    throw new BadLine(
      `${isCutOff ? "it is cut off, as at the end of a dump that has failed, or" : "it"} is not one JSON object (${messageOf(error)})`,
    );
  }
  if (typeof record !== "object" || record === null || Array.isArray(record)) {
    throw new BadLine('it is not an object such as {"key":"a","value":"b"}');
  }
  for (const name in record) if (!names.has(name)) throw new BadLine(`the field ${JSON.stringify(name)} is unknown`);
  const pair = { key: bytesOf(record, "key", "key_base64"), value: bytesOf(record, "value", "value_base64") };
  if (pair.key.length === 0) throw new BadLine("the key is empty");
  // Of two fields with one name, JSON.parse silently keeps the last.
  if (countQuotes(line) !== quotesPerLine) throw new BadLine("it has a field twice");
  return pair;
}

function bytesOf(record: object, textName: string, base64Name: string): Uint8Array {
  const isText = textName in record;
  if (isText === base64Name in record) throw new BadLine(`it needs either "${textName}" or "${base64Name}"`);
  const name = isText ? textName : base64Name;
  const text: unknown = Reflect.get(record, name);
  if (typeof text !== "string") throw new BadLine(`"${name}" is not a string; put it in double quotes`);
  if (isText) {
    if (text.isWellFormed()) return Buffer.from(text);
    throw new BadLine(`"${name}" has a lone surrogate, which UTF-8 cannot encode; use "${base64Name}" for such bytes`);
  }
  // Node's decoder skips whatever it does not understand.
  const bytes = Buffer.from(text, "base64");
  if (bytes.toString("base64") !== text) throw new BadLine(`"${name}" is not base64 with padding`);
  return bytes;
}

/** Counts the double quotes that are not escaped. */
function countQuotes(json: string): number {
  let count = 0;
  for (let at = json.indexOf('"'); at >= 0; at = json.indexOf('"', at + 1)) {
    let start = at;
    while (json[start - 1] === "\\") start -= 1;
    if ((at - start) % 2 === 0) count += 1;
  }
  return count;
}
