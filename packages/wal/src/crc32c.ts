import { crc32c as nativeCrc32c } from "@node-rs/crc32";
import { tableCrc32c } from "@quorate/common/internal";

/** Below this many bytes the call into native code costs more than it saves (measured: equal at about 200 bytes). */
const nativeBytesMin = 192;

/**
 * CRC-32C (Castagnoli) of `bytes[start, end)`, continued from `initial`. Passing the checksum of the preceding bytes as
 * `initial` yields the checksum of the concatenation.
 * @returns an unsigned 32-bit number.
 */
export function crc32c(bytes: Uint8Array, start: number, end: number, initial: number): number {
  if (end - start >= nativeBytesMin) return nativeCrc32c(viewOf(bytes, start, end), initial);
  return tableCrc32c(bytes, start, end, initial);
}

/** A Buffer, because the native code takes no plain array; it shares the memory. */
function viewOf(bytes: Uint8Array, start: number, end: number): Buffer {
  return Buffer.from(bytes.buffer as ArrayBuffer, bytes.byteOffset + start, end - start);
}
