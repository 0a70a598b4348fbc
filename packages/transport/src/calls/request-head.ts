import { encodeHeaders } from "../hpack/hpack-encoder.js";

/** Encoded fields that are kept. Callers who send something new each time begin again with an empty table. */
const keptMax = 1_000;
const timeoutDigitsMax = 8;

/**
 * Encodes the heads of requests. Nothing enters the table that both sides share, so that equal fields have equal bytes, which are encoded
 * once.
 */
export class RequestHeads {
  readonly #scheme: string;
  readonly #authority: string;
  readonly #userAgent: string;
  #kept = new Map<string, Buffer>();

  constructor(target: { scheme: "http" | "https"; authority: string; userAgent?: string }) {
    this.#scheme = target.scheme;
    this.#authority = target.authority;
    this.#userAgent = target.userAgent ?? "quorate";
  }

  encode(path: string, metadata: ReadonlyMap<string, string>, timeoutMs: number | undefined): Buffer {
    const parts = [this.#first(path)];
    if (timeoutMs !== undefined) parts.push(encodeHeaders([["grpc-timeout", timeoutText(timeoutMs)]]));
    for (const [name, value] of metadata) parts.push(this.#keep(`${name}\0${value}`, () => [[name, value]]));
    return parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts);
  }

  #first(path: string): Buffer {
    return this.#keep(path, () => [
      [":method", "POST"],
      [":scheme", this.#scheme],
      [":path", path],
      [":authority", this.#authority],
      ["te", "trailers"],
      ["content-type", "application/grpc"],
      ["user-agent", this.#userAgent],
    ]);
  }

  #keep(key: string, fields: () => readonly (readonly [string, string])[]): Buffer {
    const known = this.#kept.get(key);
    if (known !== undefined) return known;
    if (this.#kept.size >= keptMax) this.#kept = new Map();
    // A copy of its own: the encoder hands out a part of something larger, and so would `Buffer.from`.
    const encoded = encodeHeaders(fields());
    const bytes = Buffer.alloc(encoded.length);
    bytes.set(encoded);
    this.#kept.set(key, bytes);
    return bytes;
  }
}

/** Whole milliseconds, or seconds where they would have too many digits. */
function timeoutText(timeoutMs: number): string {
  const ms = Math.max(1, Math.ceil(timeoutMs));
  if (ms < 10 ** timeoutDigitsMax) return `${ms}m`;
  return `${Math.min(10 ** timeoutDigitsMax - 1, Math.ceil(timeoutMs / 1000))}S`;
}
