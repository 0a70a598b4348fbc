// Shows Kubernetes objects as text, with the decoders of the web console. They have no schemas, so only the type and the
// common metadata have names. All other fields are shown by their protobuf field numbers.
import { createHash } from "node:crypto";
import type { KeyValue } from "@quorate/proto";
import {
  type ByteString,
  decompress,
  type Field,
  isCompressed,
  isJson,
  prettyPrintJson,
  readFields,
  readKubernetes,
  toText,
} from "@quorate/proto/internal/values";
import { printableText } from "../../output/printable-text.js";
import { isKubernetesObject } from "./kubernetes-object.js";

/** Deeper values are not expanded, because each line repeats the path or the indentation. */
const depthMax = 64;
/** Enough bytes to recognize a protobuf or compressed object. */
const headerBytes = 9;
/** ObjectMeta's `managedFields`, which kubectl hides too. */
const managedFields = 17;

const byteStringOf = (bytes: Uint8Array): ByteString =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1") as ByteString;
const printable = (bytes: string): string => printableText(Buffer.from(bytes, "latin1"));

async function uncompressed(value: Uint8Array): Promise<ByteString> {
  const bytes = byteStringOf(value);
  return (isCompressed(bytes) ? await decompress(bytes) : undefined) ?? bytes;
}

/** Returns a line such as "apps/v1 Deployment shop/web", or undefined unless the value is a protobuf object. */
export async function kubernetesSummary(value: Uint8Array): Promise<string | undefined> {
  if (!byteStringOf(value.subarray(0, headerBytes)).includes("k8s")) return undefined;
  const object = readKubernetes(await uncompressed(value));
  if (object === undefined) return undefined;
  const { apiVersion, kind, namespace, name } = object;
  // The length is limited, because `log` keeps a summary for each line.
  return printable(`${apiVersion} ${kind} ${namespace === "" ? "" : `${namespace}/`}${name}`.slice(0, 256));
}

/** Returns the printable lines of a Kubernetes object in protobuf or JSON, or undefined for any other value. */
export async function kubernetesLines(pair: KeyValue): Promise<string[] | undefined> {
  const bytes = await uncompressed(pair.value);
  const object = readKubernetes(bytes);
  if (object === undefined) {
    return isKubernetesObject({ ...pair, value: Buffer.from(bytes, "latin1") }) ? jsonLines(bytes) : undefined;
  }
  const created = new Date((object.createdSeconds ?? Number.NaN) * 1000).toJSON()?.replace(".000", "") ?? "";
  const named: (readonly [string, string])[] = [
    ["type", `${object.apiVersion} ${object.kind}`],
    ["name", object.name],
    ["namespace", object.namespace],
    ["uid", object.uid],
    ["created", created],
    ...object.labels.map(([name, text]) => ["label", `${name}=${text}`] as const),
    ...object.annotations.map(([name, text]) => ["annotation", `${name}=${text}`] as const),
  ];
  const otherMetadata = object.otherMetadata.filter(({ number }) => number !== managedFields);
  return [
    ...named.filter(([, text]) => text !== "").map(([name, text]) => `${name}: ${printable(text)}`),
    ...fieldLines(otherMetadata, ["metadata"]),
    ...fieldLines(object.otherFields, []),
  ];
}

/**
 * Hides the values in a diff of `kubernetesLines` if the object is a Secret, as `kubectl diff` does. The names of its
 * entries (2.1) and its type (3) stay. Annotations are hidden too, because `kubectl apply` copies the values into one.
 * @param sides the two texts that were compared.
 */
export function withoutSecrets(hunks: readonly string[], sides: readonly string[]): readonly string[] {
  if (!sides.some((text) => text.startsWith("type: v1 Secret\n"))) return hunks;
  return hunks.map((line) => line.replace(/^(.(?:annotation: [^=]*=|[24]\.2[.\d]*[:|] )).*/s, "$1(hidden)"));
}

function jsonLines(bytes: ByteString): string[] | undefined {
  const text = toText(bytes);
  if (text === undefined || !text.startsWith("{") || !isJson(text) || isTooDeep(JSON.parse(text), 0)) return undefined;
  return prettyPrintJson(text)
    .split("\n")
    .map((line) => printableText(Buffer.from(line)));
}

function isTooDeep(value: unknown, depth: number): boolean {
  if (typeof value !== "object" || value === null) return false;
  return depth >= depthMax || Object.values(value).some((inner) => isTooDeep(inner, depth + 1));
}

/** Yields a line such as "2.1: 3" for each number and each line of text. Empty fields are left out. */
function* fieldLines(fields: readonly Field[], parent: readonly (string | number)[]): Generator<string> {
  for (const { number, value } of fields) {
    const path = [...parent, number];
    const name = path.join(".");
    if (typeof value === "bigint") yield `${name}: ${BigInt.asIntN(64, value)}`;
    if (typeof value === "bigint" || value === "") continue;
    // biome-ignore lint/suspicious/noControlCharactersInRegex: they tell a message from text
    const isText = !/[\0-\x08\x0b\x0c\x0e-\x1f]/.test(value) && toText(value) !== undefined;
    // A line feed is also the tag with which most messages begin.
    const nested = path.length < depthMax && (!isText || value.startsWith("\n")) ? readFields(value) : undefined;
    if (nested !== undefined) yield* fieldLines(nested, path);
    else if (isText) yield* value.split("\n").map((line, at) => `${name}${at === 0 ? ":" : "|"} ${printable(line)}`);
    else yield `${name}: ${binarySummary(Buffer.from(value, "latin1"))}`;
  }
}

/** Describes bytes that cannot be shown. */
export function binarySummary(bytes: Uint8Array): string {
  return `${bytes.length} bytes, sha256 ${createHash("sha256").update(bytes).digest("hex")}`;
}
