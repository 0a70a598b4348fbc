import { encodeHeaders } from "../hpack/hpack-encoder.js";

/** The cache of encoded fields is cleared at this size, which bounds it if callers keep sending new values. */
const cacheEntriesMax = 1_000;
const timeoutDigitsMax = 8;

/**
 * Encodes the HPACK header blocks of requests. It never uses the dynamic table, so equal fields always encode to equal
 * bytes and can be cached.
 */
export class RequestHeaderEncoder {
  readonly #scheme: string;
  readonly #authority: string;
  readonly #userAgent: string;
  #cache = new Map<string, Buffer>();

  constructor(target: { scheme: "http" | "https"; authority: string; userAgent?: string }) {
    this.#scheme = target.scheme;
    this.#authority = target.authority;
    this.#userAgent = target.userAgent ?? "quorate";
  }

  encode(path: string, metadata: ReadonlyMap<string, string>, timeoutMs: number | undefined): Buffer {
    const parts = [this.#fixedHeaders(path)];
    if (timeoutMs !== undefined) parts.push(encodeHeaders([["grpc-timeout", timeoutText(timeoutMs)]]));
    for (const [name, value] of metadata) parts.push(this.#encodeCached(`${name}\0${value}`, () => [[name, value]]));
    return parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts);
  }

  #fixedHeaders(path: string): Buffer {
    return this.#encodeCached(path, () => [
      [":method", "POST"],
      [":scheme", this.#scheme],
      [":path", path],
      [":authority", this.#authority],
      ["te", "trailers"],
      ["content-type", "application/grpc"],
      ["user-agent", this.#userAgent],
    ]);
  }

  #encodeCached(key: string, fields: () => readonly (readonly [string, string])[]): Buffer {
    const known = this.#cache.get(key);
    if (known !== undefined) return known;
    if (this.#cache.size >= cacheEntriesMax) this.#cache = new Map();
    // Copy to an exactly sized buffer. The encoder's result, like that of `Buffer.from`, would retain a larger one.
    const encoded = encodeHeaders(fields());
    const bytes = Buffer.alloc(encoded.length);
    bytes.set(encoded);
    this.#cache.set(key, bytes);
    return bytes;
  }
}

/** Formats `grpc-timeout` in milliseconds, or in seconds if that would exceed its eight digits. */
function timeoutText(timeoutMs: number): string {
  const ms = Math.max(1, Math.ceil(timeoutMs));
  if (ms < 10 ** timeoutDigitsMax) return `${ms}m`;
  return `${Math.min(10 ** timeoutDigitsMax - 1, Math.ceil(timeoutMs / 1000))}S`;
}
