// Shows Kubernetes' protobuf objects as text. There are no schemas, so only the type and the common metadata have names,
// and other fields are shown by their numbers. Every byte counts: an empty field or the border between two entries can
// decide whom a NetworkPolicy admits.
import { type ByteString, type Field, readExactFields, toHex, toText } from "@quorate/proto/internal/values";
import { binarySummary, escaped, exactText, looksLikeSummary } from "./exact-text.js";

/** Deeper values are not expanded, because each line repeats the path or the indentation. */
export const depthMax = 64;
const magic = "k8s\0";
const metadataNames: Readonly<Record<string, string>> = {
  "metadata.1": "name",
  "metadata.3": "namespace",
  "metadata.5": "uid",
  "metadata.11": "label",
  "metadata.12": "annotation",
};
const created = "metadata.8";
/** kubectl hides this field too. */
const managedFields = "metadata.17";

/** Returns the lines of a value in the API server's protobuf format, or undefined for any other value. */
export function kubernetesLines(value: ByteString): string[] | undefined {
  if (!value.startsWith(magic)) return undefined;
  // The envelope is runtime.Unknown: 1 is the type, and 2 is the encoded object.
  const envelope = readExactFields(value.slice(magic.length) as ByteString) ?? [];
  const [encodedType, object] = twoStrings(envelope.slice(0, 2)) ?? [];
  const type = encodedType && twoStrings(readExactFields(encodedType));
  if (!type || object === undefined) return undefined;
  const fields = readExactFields(object);
  return [
    `type: ${exactText(type[0]).replaceAll(" ", escaped)} ${exactText(type[1])}`,
    ...(fields === undefined ? stringLines("object", object) : fieldLines(fields, [])),
    ...fieldLines(envelope.slice(2), ["envelope"]),
  ];
}

/** The fields 1 and 2 of a message that has no others, such as an entry of a map. */
function twoStrings(fields: readonly Field[] = []): readonly [ByteString, ByteString] | undefined {
  const [first, second] = fields.map(({ number, wireType, value }, at) =>
    number === at + 1 && wireType === 2 ? (value as ByteString) : undefined,
  );
  return fields.length === 2 && first !== undefined && second !== undefined ? [first, second] : undefined;
}

/** Yields at least one line for each field, such as "2.1: 3". */
function* fieldLines(fields: readonly Field[], parent: readonly string[]): Generator<string> {
  for (const [at, { number, wireType, value }] of fields.entries()) {
    const path = [...parent, parent.length === 0 && number === 1 ? "metadata" : `${number}`];
    const name = path.join(".");
    if (typeof value === "bigint") yield `${name}: ${BigInt.asIntN(64, value)}`;
    else if (wireType !== 2) yield `${name}: 0x${toHex(value).split(" ").reverse().join("")}`;
    else yield* namedLine(name, value) ?? bytesLines(path, value, fields[at - 1]?.number === number);
  }
}

function namedLine(name: string, value: ByteString): [string] | undefined {
  if (name === managedFields) return [`managedFields: ${binarySummary(value)}`];
  const known = metadataNames[name];
  if (known === undefined) return undefined;
  if (known !== "label" && known !== "annotation") return [`${known}: ${stringText(value)}`];
  const entry = twoStrings(readExactFields(value));
  return entry && [`${known}: ${exactText(entry[0]).replaceAll("=", escaped)}=${exactText(entry[1])}`];
}

/** The lines of a field that is a string or a message, which only its content can tell. */
function* bytesLines(path: readonly string[], value: ByteString, isRepeated: boolean): Generator<string> {
  const name = path.join(".");
  // A line feed is also the tag with which most messages begin.
  const mayBeMessage = path.length < depthMax && (!isText(value) || value.startsWith("\n"));
  const nested = mayBeMessage ? readExactFields(value) : undefined;
  if (nested === undefined) return yield* stringLines(name, value);
  if (isRepeated) yield `${name}, next:`;
  const [seconds, nanoseconds] = nested;
  const time = name === created && seconds?.number === 1 && seconds.wireType === 0 ? timeText(seconds.value) : null;
  if (time !== null) yield `created: ${time}`;
  const isAllShown = time !== null && nested.length === 2 && nanoseconds?.number === 2 && nanoseconds.value === 0n;
  if (!isAllShown) yield* fieldLines(nested, path);
}

/** @returns null if no date has that many seconds. */
function timeText(seconds: Field["value"]): string | null {
  return (new Date(Number(seconds) * 1000).toJSON() as string | null)?.replace(".000", "") ?? null;
}

function stringLines(name: string, value: ByteString): string[] {
  if (!isText(value)) return [`${name}: ${binarySummary(value)}`];
  const [first = "", ...rest] = value.split("\n");
  return [`${name}: ${stringText(first)}`, ...rest.map((line) => `${name}| ${exactText(line)}`)];
}

/** A string is quoted only if it is empty, or would look like something else. */
function stringText(bytes: string): string {
  const text = exactText(bytes);
  return /^(?:-?\d+|0x[0-9a-f]+|".*|)$/.test(text) || looksLikeSummary(text) ? `"${text}"` : text;
}

function isText(value: ByteString): boolean {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: they tell a message from text
  return !/[\0-\x08\x0b\x0c\x0e-\x1f]/.test(value) && toText(value) !== undefined;
}
