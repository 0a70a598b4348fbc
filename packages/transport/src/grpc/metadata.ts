import { checkType } from "@quorate/common";
import { invalidArgument, withCode } from "@quorate/common/internal";

/** A value of metadata: text, or bytes where the key ends in `-bin`. */
export type MetadataValue = string | Uint8Array;

const noValues: readonly string[] = [];

/**
 * Metadata of a call: keys in lower case, several values each. Keys that end in `-bin` have bytes (base64 on the wire), others ASCII text.
 * Never changes once made, so one object may serve many calls.
 */
export class Metadata {
  /** As on the wire: names in lower case, values latin1, binary ones base64. */
  readonly wireFields: readonly (readonly [string, string])[];

  /** @throws TypeError for a name or a value that no header may have, or a reserved name (`grpc-...`, `:...`). */
  constructor(entries: Iterable<readonly [string, MetadataValue]> = []) {
    this.wireFields = Array.from(entries, ([name, value]) => toWire(name.toLowerCase(), value));
  }

  /** Wraps received header fields without validating them. */
  static fromWire(fields: readonly (readonly [string, string])[]): Metadata {
    const metadata = Object.create(Metadata.prototype) as { wireFields: readonly (readonly [string, string])[] };
    metadata.wireFields = fields;
    return metadata as Metadata;
  }

  /** First value of a key, or undefined. A binary value comes as its base64 text. */
  get(name: string): string | undefined {
    for (const field of this.wireFields) if (field[0] === name) return field[1];
    return undefined;
  }

  /** All values of a key, in the order sent. */
  getAll(name: string): readonly string[] {
    let values: string[] | undefined;
    for (const field of this.wireFields) {
      if (field[0] !== name) continue;
      values ??= [];
      values.push(field[1]);
    }
    return values ?? noValues;
  }

  /** All values of a `-bin` key as bytes; values joined by commas are taken apart. */
  getBinary(name: string): readonly Uint8Array[] {
    return this.getAll(name).flatMap((text) => text.split(",").map((part) => Buffer.from(part, "base64")));
  }

  /** Every key and value in the order sent, binary values as bytes. */
  *entries(): IterableIterator<readonly [string, MetadataValue]> {
    for (const [name, text] of this.wireFields) {
      if (!name.endsWith("-bin")) yield [name, text];
      else for (const part of text.split(",")) yield [name, Buffer.from(part, "base64")];
    }
  }
}

/** No metadata. */
export const emptyMetadata: Metadata = new Metadata();

/** Converts a plain object. A Map is refused, because it would silently count as empty. */
export function toMetadata(fields: Readonly<Record<string, MetadataValue>>): Metadata {
  checkType(fields, "metadata", "object");
  if (Symbol.iterator in fields || fields instanceof Metadata) invalidArgument("metadata", "a plain object", fields);
  return new Metadata(Object.entries(fields));
}

/** The fields of both. Under a name that both have, only the values of `second` remain. */
export function joinMetadata(first: Metadata, second: Metadata): Metadata {
  const kept = first.wireFields.filter(([name]) => second.get(name) === undefined);
  return Metadata.fromWire([...kept, ...second.wireFields]);
}

function toWire(name: string, value: MetadataValue): readonly [string, string] {
  if (!/^[a-z0-9_.-]+$/.test(name) || name.startsWith("grpc-"))
    throw withCode("argument/invalid", new TypeError(`metadata key ${JSON.stringify(name)}`));
  if (typeof value !== "string") {
    if (!name.endsWith("-bin")) throw withCode("argument/invalid", new TypeError(`bytes for metadata key ${name}`));
    return [name, Buffer.from(value.buffer, value.byteOffset, value.length).toString("base64").replace(/=+$/, "")];
  }
  if (name.endsWith("-bin")) throw withCode("argument/invalid", new TypeError(`text for metadata key ${name}`));
  if (!/^[\x20-\x7e]*$/.test(value)) throw withCode("argument/invalid", new TypeError(`value of metadata key ${name}`));
  return [name, value];
}
