// Shows any value as printable text. Two different values of a key never get the same text: what a decoder leaves out is
// covered by a hash.
import type { KeyValue } from "@quorate/proto";
import {
  type ByteString,
  compactJson,
  decompress,
  isCompressed,
  isJson,
  prettyPrintJson,
  readKubernetes,
  toText,
} from "@quorate/proto/internal/values";
import { printableText } from "../../../output/printable-text.js";
import { isKubernetesObject } from "../kubernetes-object.js";
import { cborLines } from "./cbor-text.js";
import { binarySummary, byteStringOf, exactText, looksLikeSummary } from "./exact-text.js";
import { depthMax, kubernetesLines } from "./kubernetes-text.js";

/** Enough bytes to recognize a protobuf, CBOR, compressed or encrypted object. */
const headerBytes = 9;
/** Follows a text that looks like a decoded value. */
const textNote = "(stored as this text)";

/** Returns the lines of a decoded object or of a text, or one line that describes other bytes. */
export async function valueLines(pair: KeyValue): Promise<string[]> {
  const value = byteStringOf(pair.value);
  const plain = await uncompressed(value);
  const lines = objectLines(pair, plain);
  if (lines !== undefined) return plain === value ? lines : [...lines, `(compressed, ${binarySummary(value)})`];
  const encryption = encryptionOf(value);
  if (encryption !== undefined) return [`${encryption}, ${binarySummary(value)}`];
  if (value.includes("\0") || toText(value) === undefined) return [binarySummary(value)];
  const text = value.split("\n").map(exactText);
  const last = text.at(-1) ?? "";
  const looksDecoded =
    value.startsWith("type: ") ||
    last === textNote ||
    looksLikeSummary(last) ||
    (value.startsWith("{\n") && jsonLines(pair, withoutSpaces(value))?.join("\n") === text.join("\n"));
  return looksDecoded ? [...text, textNote] : text;
}

/** Returns a line such as "apps/v1 Deployment shop/web" for a Kubernetes object that is not stored as text. */
export async function objectSummary(stored: Uint8Array): Promise<string | undefined> {
  if (!/k8s|^\xd9\xd9\xf7/.test(byteStringOf(stored.subarray(0, headerBytes)))) return undefined;
  const value = await uncompressed(byteStringOf(stored));
  const object = readKubernetes(value);
  // The length is limited, because `log` keeps a summary for each line.
  const lengthMax = 256;
  if (object === undefined) return encryptionOf(value) ?? cborSummary(value)?.slice(0, lengthMax);
  return printableText(Buffer.from(summaryOf(object).slice(0, lengthMax), "latin1"));
}

function summaryOf({ apiVersion, kind, namespace, name }: Partial<Record<string, unknown>>): string {
  return `${apiVersion} ${kind} ${namespace ? `${namespace}/` : ""}${name}`;
}

function cborSummary(value: ByteString): string | undefined {
  const text = cborLines(value)?.join("\n");
  if (text === undefined) return undefined;
  const metadata = /^ {2}"metadata": \{\n(.*?)^ {2}\}/ms.exec(text)?.[1] ?? "";
  const field = (within: string, indent: number, name: string) =>
    new RegExp(`^ {${indent}}"${name}": "(.*)",?$`, "m").exec(within)?.[1];
  const [apiVersion, kind] = [field(text, 2, "apiVersion"), field(text, 2, "kind")];
  if (apiVersion === undefined || kind === undefined) return text.replace(/\n */g, "");
  return summaryOf({
    apiVersion,
    kind,
    namespace: field(metadata, 4, "namespace"),
    name: field(metadata, 4, "name") ?? "",
  });
}

export async function uncompressed(value: ByteString): Promise<ByteString> {
  return (isCompressed(value) ? await decompress(value) : undefined) ?? value;
}

function objectLines(pair: KeyValue, value: ByteString): string[] | undefined {
  const cbor = cborLines(value);
  // CBOR has several encodings for one item.
  if (cbor !== undefined) return [...cbor, `(CBOR, ${binarySummary(value)})`];
  return kubernetesLines(value) ?? jsonLines(pair, value);
}

/** Names the provider, its version and the key of a value that the API server has encrypted. */
function encryptionOf(value: ByteString): string | undefined {
  const provider = /^k8s:enc:([!-9;-~]{1,20}:v\d:[!-9;-~]{1,100}):/.exec(value)?.[1];
  return provider === undefined ? undefined : `encrypted by ${provider}`;
}

/** Indents a Kubernetes object in JSON, if it has no white space of its own that would be lost. */
function jsonLines(pair: KeyValue, value: ByteString): string[] | undefined {
  if (!value.startsWith("{") || toText(value) === undefined || !isJson(value) || withoutSpaces(value) !== value)
    return undefined;
  if (!isKubernetesObject({ ...pair, value: Buffer.from(value, "latin1") }) || isTooDeep(JSON.parse(value), 0))
    return undefined;
  return [...prettyPrintJson(value).split("\n").map(exactText), ...(value.endsWith("\n") ? [""] : [])];
}

/** JSON as the API server writes it, which may end with a line feed. */
function withoutSpaces(value: ByteString): ByteString {
  return (compactJson(value) + (value.endsWith("\n") ? "\n" : "")) as ByteString;
}

function isTooDeep(value: unknown, depth: number): boolean {
  if (typeof value !== "object" || value === null) return false;
  return depth >= depthMax || Object.values(value).some((inner) => isTooDeep(inner, depth + 1));
}
