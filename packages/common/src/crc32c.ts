// CRC-32C (Castagnoli). It has an entry point of its own, so that the client and the CLI do not load `node:zlib`.

/** `@types/node` does not declare this function of `node:zlib` yet. */
type Zlib = Readonly<{ crc32c(data: string | Uint8Array, initial?: number): number }>;

/**
 * The CRC-32C of `data`, continued from `initial`. It throws unless `initial` is an unsigned 32-bit number, as its result is.
 * A named import would fail on an older Node before `checkNodeVersion` could say why.
 */
export const { crc32c } = process.getBuiltinModule("node:zlib") as unknown as Zlib;

/** The number of input bytes for each step, each of which has a table of its own ("slicing-by-8"). */
const slices = 8;

/** Tables for eight bytes at a time. @see Kounavis and Berry, A Systematic Approach to Building High Performance CRC Generators, 2005. */
const table = /* @__PURE__ */ buildTable();

function buildTable(): Int32Array {
  const built = new Int32Array(256 * slices);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
    built[byte] = crc;
  }
  for (let at = 256; at < built.length; at++) {
    const before = built[at - 256] as number;
    built[at] = (built[before & 255] as number) ^ (before >>> 8);
  }
  return built;
}

/**
 * The CRC-32C of `bytes[start, end)`, continued from `initial`. It is for short inputs, for which a call into native code
 * costs more than it saves.
 * @returns an unsigned 32-bit number.
 */
export function tableCrc32c(bytes: Uint8Array, start: number, end: number, initial: number): number {
  const t = table;
  let crc = ~initial;
  let at = start;
  for (; end - at >= slices; at += slices) {
    crc ^=
      (bytes[at] as number) |
      ((bytes[at + 1] as number) << 8) |
      ((bytes[at + 2] as number) << 16) |
      ((bytes[at + 3] as number) << 24);
    crc =
      (t[1792 + (crc & 255)] as number) ^
      (t[1536 + ((crc >>> 8) & 255)] as number) ^
      (t[1280 + ((crc >>> 16) & 255)] as number) ^
      (t[1024 + (crc >>> 24)] as number) ^
      (t[768 + (bytes[at + 4] as number)] as number) ^
      (t[512 + (bytes[at + 5] as number)] as number) ^
      (t[256 + (bytes[at + 6] as number)] as number) ^
      (t[bytes[at + 7] as number] as number);
  }
  for (; at < end; at++) crc = (t[(crc ^ (bytes[at] as number)) & 255] as number) ^ (crc >>> 8);
  return ~crc >>> 0;
}
