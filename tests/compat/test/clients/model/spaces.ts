import { bytes, type Client, type Codec, json, type Keyspace, prefixed, text } from "@quorate/client";

// The model holds bytes as latin1 strings, which compare in byte order.
const latin1 = (value: string | Uint8Array): string => Buffer.from(value).toString("latin1");
const bytesOf = (raw: string): Uint8Array => new Uint8Array(Buffer.from(raw, "latin1"));
const textOf = (raw: string): string => Buffer.from(raw, "latin1").toString();

/** A codec, and the model's own statement of what it makes of stored bytes. */
type Form = Readonly<{ name: string; codec: Codec<unknown>; of(raw: string): unknown }>;

const scratch = Buffer.alloc(256);
const forms: readonly Form[] = [
  { name: "text", codec: text, of: textOf },
  { name: "bytes", codec: bytes, of: bytesOf },
  { name: "json", codec: json(), of: (raw) => (raw === "" ? undefined : JSON.parse(textOf(raw))) },
  {
    name: "a codec that reuses its buffer",
    codec: { encode: (raw: string) => scratch.subarray(0, scratch.write(raw, "latin1")), decode: latin1 },
    of: (raw) => raw,
  },
];

/** Every codec can decode these, so keyspaces can overlap. */
export const samples = ["1", "12", "2", "null", '"é"', '{"a":[1]}'].map(latin1);

/** Each list is nested, outermost first. */
const prefixes = [[], ["a"], ["a/"], ["a/", "b/"], ["a0"], ["", "b"], ["c\xff"], ["d"], ["\xff\xff"], ["\0"]];

export type Space = Readonly<{ name: string; head: string; key: Form; value: Form; real: Keyspace<unknown, unknown> }>;

export function spacesOf(client: Client): Space[] {
  return prefixes.flatMap((parts) => {
    const head = parts.join("");
    // A key codec must be able to decode the longer prefixes that lie within its own.
    const unfit = head === "" ? ["text", "json"] : head === "a" || head === "a/" ? ["json"] : [];
    return forms
      .filter(({ name }) => !unfit.includes(name))
      .flatMap((key) =>
        forms.map((value) => {
          const codec = parts.reduceRight((rest, part) => prefixed(bytesOf(part), rest), key.codec);
          const name = JSON.stringify([parts, key.name, value.name]);
          return { name, head, key, value, real: client.keyspace({ key: codec, value: value.codec }) };
        }),
      );
  });
}
