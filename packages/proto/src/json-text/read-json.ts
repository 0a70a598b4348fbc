import { anyNumberOfMessages, depthMaxDefault, tooManyMessages } from "../reader.js";
import { decodeBase64 } from "./base64.js";
import { JsonCursor } from "./json-cursor.js";
import type { FieldPlan, MessagePlan } from "./json-plan.js";

type Fields = Record<string, unknown>;

const quote = 0x22;
const comma = 0x2c;
const listEnd = 0x5d;
const objectEnd = 0x7d;

/** Duplicate fields are detected with a bit set of two numbers, each with this many bits. */
const bitsPerNumber = 31;

const int64Min = -(2n ** 63n);
const int64Max = 2n ** 63n - 1n;
const uint64Max = 2n ** 64n - 1n;

/** Parses the first value of `text` as a message, and ignores the rest. @throws ProtoError "proto/json" */
export function readJson(plan: MessagePlan, text: string, messagesMax = anyNumberOfMessages): object {
  const cursor = new JsonCursor(text);
  cursor.messagesLeft = messagesMax + 1; // the outermost message is not nested
  return readMessage(cursor, plan);
}

function readMessage(cursor: JsonCursor, plan: MessagePlan): object {
  if (cursor.depth >= depthMaxDefault) throw cursor.invalid("nested too deep");
  if (--cursor.messagesLeft < 0) throw cursor.invalid(tooManyMessages);
  cursor.expect("{");
  const message = plan.codec.create() as Fields;
  if (cursor.takeIf(objectEnd)) return message;
  const level = cursor.depth++;
  // The fields read so far, one bit for each.
  let seen = 0;
  let seenHigh = 0;
  do {
    cursor.depth = level;
    if (cursor.next() !== quote) throw cursor.unexpected("a name expected");
    const name = cursor.string();
    cursor.depth = level + 1;
    cursor.fieldPath[level] = name;
    cursor.expect(":");
    const field = plan.byName.get(name);
    if (field === undefined) {
      cursor.skip();
      continue;
    }
    const isHigh = field.index >= bitsPerNumber;
    const bit = 1 << (field.index % bitsPerNumber);
    if (((isHigh ? seenHigh : seen) & bit) !== 0) throw cursor.invalid("given twice");
    if (isHigh) seenHigh |= bit;
    else seen |= bit;
    readField(cursor, field, message);
  } while (cursor.takeIf(comma));
  cursor.expect("}");
  cursor.depth = level;
  return message;
}

function readField(cursor: JsonCursor, field: FieldPlan, message: Fields): void {
  const code = cursor.next();
  if (code === 0x6e && cursor.takeLiteral("null")) return;
  if (field.isRepeated) {
    message[field.property] = readList(cursor, field);
    return;
  }
  const { oneof } = field;
  if (oneof !== undefined && message[oneof] !== undefined) throw cursor.invalid("another of its oneof is given");
  const value = readValue(cursor, field);
  if (value === undefined) return;
  if (oneof === undefined) message[field.property] = value;
  else message[oneof] = { kind: field.property, value };
}

function readList(cursor: JsonCursor, field: FieldPlan): unknown[] {
  if (cursor.next() !== 0x5b) throw cursor.invalid("not a list");
  cursor.pos++;
  const values: unknown[] = [];
  if (cursor.takeIf(listEnd)) return values;
  const level = cursor.depth - 1;
  const name = cursor.fieldPath[level] as string;
  let index = 0;
  do {
    if (field.type === "message") cursor.fieldPath[level] = `${name}[${index++}]`;
    const value = readValue(cursor, field);
    if (value !== undefined) values.push(value);
  } while (cursor.takeIf(comma));
  cursor.expect("]");
  return values;
}

/** @returns undefined for an unknown enum name, which is treated as an absent value. */
function readValue(cursor: JsonCursor, field: FieldPlan): unknown {
  const code = cursor.next();
  switch (field.type) {
    case "message":
      if (code !== 0x7b) throw cursor.invalid("not an object");
      return readMessage(cursor, field.message());
    case "bytes": {
      const bytes = code === quote ? decodeBase64(cursor.string()) : undefined;
      if (bytes === undefined) throw cursor.invalid("not base64");
      return bytes;
    }
    case "string":
      if (code !== quote) throw cursor.invalid("not a string");
      return cursor.string();
    case "bool":
      if (cursor.takeLiteral("true")) return true;
      if (cursor.takeLiteral("false")) return false;
      throw cursor.invalid("neither true nor false");
    case "enum":
      if (code === quote) return field.numbers.get(cursor.string());
      return Number(readInteger(cursor, -(2n ** 31n), 2n ** 31n - 1n));
    case "int64":
      return readInteger(cursor, int64Min, int64Max);
    case "uint64":
      return readInteger(cursor, 0n, uint64Max);
    case "uint32":
      return Number(readInteger(cursor, 0n, 2n ** 32n - 1n));
    default:
      return Number(readInteger(cursor, -(2n ** 31n), 2n ** 31n - 1n));
  }
}

/** A number, or a string that holds one. */
function readInteger(cursor: JsonCursor, min: bigint, max: bigint): bigint {
  const text = cursor.next() === quote ? numberIn(cursor.string()) : cursor.number();
  if (text === undefined) throw cursor.invalid("not an integer");
  const value = exactInteger(text);
  if (value === undefined) throw cursor.invalid("not a whole number in range");
  if (value < min || value > max) throw cursor.invalid("out of range");
  return value;
}

function numberIn(text: string): string | undefined {
  const inner = new JsonCursor(text);
  const number = inner.number();
  return inner.pos === text.length ? number : undefined;
}

/**
 * The value of an integral JSON number in any notation, such as `2`, `2.0` or `20e-1`. Undefined if it has a fraction
 * or more than 20 digits.
 */
function exactInteger(text: string): bigint | undefined {
  if (text.length <= 15 && /^-?[0-9]+$/.test(text)) return BigInt(Number(text));
  const [, sign = "", integerPart = "", fraction = "", exponent = "0"] =
    /^(-?)([0-9]+)(?:\.([0-9]+))?(?:[eE]([+-]?[0-9]+))?$/.exec(text) ?? [];
  const digits = (integerPart + fraction).replace(/^0+/, "");
  if (digits === "") return 0n;
  const significant = digits.replace(/0+$/, "");
  const zeros = digits.length - significant.length - fraction.length + Number(exponent);
  // Every 64-bit integer fits in 20 digits. The check keeps a huge exponent from creating a huge string.
  if (zeros < 0 || significant.length + zeros > 20) return undefined;
  return BigInt(sign + significant + "0".repeat(zeros));
}
