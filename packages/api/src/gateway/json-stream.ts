import { VarintReader } from "@quorate/common/internal";
import { codecOf, jsonCodecOf, messages } from "@quorate/proto";

/** The nested message types that can be larger than a chunk. Any other field is converted in one step. */
const containers: ReadonlySet<string> = new Set(
  ["ResponseOp", "TxnResponse", "RangeResponse", "DeleteRangeResponse"].map((name) => `etcdserverpb.${name}`),
);

/** A message whose JSON object is still open. `lastFieldNumber` is 0 before its first field. */
type OpenMessage = { readonly type: string; remainingBytes: number; lastFieldNumber: number; isInList: boolean };

/** An encoded field. Its content lies from `start` to `end`, which may be beyond the bytes received so far. */
type Field = Readonly<{ number: number; start: number; end: number }>;

const noBytes = new Uint8Array(0);

/**
 * Converts a protobuf message to JSON incrementally, wherever its chunks end. Fields must arrive in the order of their
 * numbers. The input is not validated, because the server itself has encoded it.
 */
export class JsonStream {
  readonly #stack: OpenMessage[];
  readonly #sliceBytes: number;
  /** The received part of an incomplete field. */
  #unread: Uint8Array = noBytes;
  #hasBegun = false;

  /** @param sliceBytes the approximate amount of input for each yielded string. */
  constructor(type: string, messageBytes: number, sliceBytes: number) {
    this.#stack = [{ type, remainingBytes: messageBytes, lastFieldNumber: 0, isInList: false }];
    this.#sliceBytes = sliceBytes;
  }

  /** Yields as much JSON as the input so far determines. */
  *push(chunk: Uint8Array): Generator<string> {
    if (!this.#hasBegun) yield "{";
    this.#hasBegun = true;
    let bytes = this.#unread.length === 0 ? chunk : Buffer.concat([this.#unread, chunk]);
    for (let current = this.#stack.at(-1); current !== undefined; current = this.#stack.at(-1)) {
      if (current.remainingBytes === 0) {
        this.#stack.pop();
        yield current.isInList ? "]}" : "}";
        continue;
      }
      const field = fieldAt(bytes, 0);
      if (field === undefined) break;
      const type = field.end > Math.min(bytes.length, this.#sliceBytes) ? containerOf(current, field) : undefined;
      if (type !== undefined) {
        // Format the same field with empty content, to get its JSON name and whether it is a list.
        const text = fieldsToJson(current, field.number, Uint8Array.of(field.number * 8 + 2, 0));
        current.remainingBytes -= field.end;
        this.#stack.push({ type, remainingBytes: field.end - field.start, lastFieldNumber: 0, isInList: false });
        bytes = bytes.subarray(field.start);
        yield text.slice(0, -1);
      } else if (field.end <= bytes.length) {
        const end = this.#endOfRepeatedFields(bytes.subarray(0, current.remainingBytes), field);
        const text = fieldsToJson(current, field.number, bytes.subarray(0, end));
        current.remainingBytes -= end;
        bytes = bytes.subarray(end);
        yield text;
      } else break;
    }
    this.#unread = bytes.length === 0 ? noBytes : bytes;
  }

  /** The end of the complete fields that repeat the number of `first` and together fit into one slice. */
  #endOfRepeatedFields(bytes: Uint8Array, first: Field): number {
    let { end } = first;
    for (;;) {
      const next = fieldAt(bytes, end);
      if (next?.number !== first.number || next.end > Math.min(bytes.length, this.#sliceBytes)) return end;
      end = next.end;
    }
  }
}

/** Formats fields that share one number, as a continuation of their message's JSON. A list is left open. */
function fieldsToJson(current: OpenMessage, number: number, fields: Uint8Array): string {
  // A member of a JSON object: `"name":value`.
  const member = jsonCodecOf(current.type)
    .format(codecOf(current.type).decode(fields) as object)
    .slice(1, -1);
  if (member === "") return "";
  const { lastFieldNumber, isInList } = current;
  current.lastFieldNumber = number;
  current.isInList = member.endsWith("]");
  const open = current.isInList ? member.slice(0, -1) : member;
  if (lastFieldNumber === number) return `,${open.slice(open.indexOf("[") + 1)}`;
  return `${isInList ? "]" : ""}${lastFieldNumber === 0 ? "" : ","}${open}`;
}

function containerOf(current: OpenMessage, { number }: Field): string | undefined {
  const type = messages.get(current.type)?.fields.find((field) => field.number === number)?.type;
  return type !== undefined && containers.has(type) ? type : undefined;
}

/** Undefined if the field's tag or length has not been received yet. */
function fieldAt(bytes: Uint8Array, at: number): Field | undefined {
  const reader = new VarintReader(bytes, at);
  const [tag, value] = [reader.next(), reader.next()];
  if (Number.isNaN(value)) return undefined;
  const isDelimited = tag % 8 === 2;
  return { number: Math.floor(tag / 8), start: reader.at, end: reader.at + (isDelimited ? value : 0) };
}
