import { planOf } from "./json-plan.js";
import { readJson } from "./read-json.js";
import { writeJson } from "./write-json.js";

/** Reads and writes one type of message as the text of JSON, as etcd's JSON gateway does. */
export interface JsonCodec {
  /** Full name of the message. */
  readonly name: string;
  /**
   * Parses the first value in `text` and ignores the rest. It is as lenient as the gateway: unknown fields and enum
   * names are ignored, base64 may use either alphabet and omit padding, and integers may be strings or have an
   * exponent.
   * @param messagesMax how many nested messages it may contain in all
   * @returns a message with all fields set
   * @throws ProtoError "proto/json" with the path of the invalid value
   */
  parse(text: string, messagesMax?: number): object;
  /**
   * A message on one line: names as in the .proto file, defaults left out, 64-bit integers as
   * strings, bytes as base64 with padding, enums by name.
   * @throws RangeError when it is longer than a string can be
   */
  format(message: object): string;
}

/**
 * The JSON codec of a message that is known by its full name.
 * @throws RangeError when no message has that name
 */
export function jsonCodecOf(name: string): JsonCodec {
  const plan = planOf(name);
  return {
    name,
    parse: (text, messagesMax) => readJson(plan, text, messagesMax),
    format: (message) => writeJson(plan, message),
  };
}
