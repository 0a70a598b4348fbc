import { type ByteString, prettyPrintJson } from "@quorate/proto/internal/values";
import { Tokenizer, Type } from "cborg";
import { byteStringOf, exactText } from "./exact-text.js";
import { depthMax } from "./kubernetes-text.js";

/** The tag of self-described CBOR, with which the API server begins a value. */
const magic = "\xd9\xd9\xf7";

/**
 * Returns the lines of self-described CBOR in the form of JSON, or undefined for any other value. Kubernetes stores text
 * as byte strings, so both kinds of string look alike. Tags are written as in RFC 8949, section 8.
 */
export function cborLines(value: ByteString): string[] | undefined {
  if (!value.startsWith(magic)) return undefined;
  const options = { allowBigInt: true, allowIndefinite: true, allowUndefined: true, retainStringBytes: true };
  const tokens = new Tokenizer(Buffer.from(value.slice(magic.length), "latin1"), options);
  try {
    const text = itemText(tokens, 0) ?? malformed();
    return tokens.done() ? prettyPrintJson(text).split("\n").map(exactText) : undefined;
  } catch {
    return undefined;
  }
}

function malformed(): never {
  throw new Error("malformed or too deep");
}

/** @returns undefined for the end of an array or a map of indefinite length. */
function itemText(tokens: Tokenizer, depth: number): string | undefined {
  if (depth > depthMax) malformed();
  const { type, value, byteValue } = tokens.next();
  const inner = (): string => itemText(tokens, depth + 1) ?? malformed();
  if (type === Type.break) return undefined;
  if (type === Type.tag) return `${value}(${inner()})`;
  if (type === Type.float) return floatText(value);
  if (type === Type.bytes || type === Type.string) return quoted(byteStringOf(byteValue ?? Buffer.from(value)));
  if (type !== Type.array && type !== Type.map) return `${value}`;
  const items: string[] = [];
  while (items.length < value) {
    const item = value === Number.POSITIVE_INFINITY ? itemText(tokens, depth + 1) : inner();
    if (item === undefined) break;
    items.push(type === Type.map ? `${item}:${inner()}` : item);
  }
  return type === Type.map ? `{${items.join()}}` : `[${items.join()}]`;
}

function floatText(value: number): string {
  return (Object.is(value, -0) ? "-0" : `${value}`).replace(/^-?\d+$/, "$&.0");
}

function quoted(bytes: string): string {
  return `"${bytes.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`;
}
