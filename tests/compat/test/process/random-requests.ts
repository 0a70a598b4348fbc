import type { FieldShape } from "../../src/api/schema.js";
import { Random } from "../../src/fuzz/random.js";
import { productSchema } from "../../src/index.js";

const numbers = [0n, 1n, 1n, 2n, 3n, 4n, 7n, 600n, 2n ** 53n, 2n ** 63n - 1n, 2n ** 63n, 2n ** 64n - 1n];
const texts = ["", "\0", "a", "a", "b", "c", "root"];
const depthMax = 6;
/** These make apply refuse most of what follows, so they come only near the end. */
const blocking = new Set(["alarm", "auth_enable"]);

/** Well-formed log entries, each with a header and one request, whose values no API layer has checked. */
export function* randomRequests(seed: number, count: number): Generator<Uint8Array> {
  const random = new Random(seed);
  const { messages } = productSchema();
  const fieldsOf = (name: string): readonly FieldShape[] => messages.get(name)?.fields ?? [];
  const encode = ({ number, kind, type }: FieldShape, depth: number): Buffer => {
    const isText = type === "string" || type === "bytes";
    if (kind !== "message" && !isText) return Buffer.concat([varint(BigInt(number * 8)), varint(random.pick(numbers))]);
    const parts = depth < depthMax ? fieldsOf(type).filter(() => random.below(3) > 0) : [];
    const body = isText ? Buffer.from(random.pick(texts)) : Buffer.concat(parts.map((part) => encode(part, depth + 1)));
    return Buffer.concat([varint(BigInt(number * 8 + 2)), varint(BigInt(body.length)), body]);
  };
  const all = fieldsOf("etcdserverpb.InternalRaftRequest").filter(({ kind }) => kind === "message");
  const header = all.find(({ name }) => name === "header") as FieldShape;
  for (let made = 0; made < count; made++) {
    const requests = all.filter((field) => field !== header && (made > 0.9 * count || !blocking.has(field.name)));
    yield Buffer.concat([encode(random.pick(requests), 0), encode(header, 0)]);
  }
}

function varint(value: bigint): Buffer {
  const bytes: number[] = [];
  let rest = value;
  for (; rest >= 128n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return Buffer.from([...bytes, Number(rest)]);
}
