import { crc32c as nativeCrc32c, tableCrc32c } from "@quorate/common/internal/crc32c";

/** Below this many bytes the call into native code costs more than it saves (measured: equal at about 200 bytes). */
const nativeBytesMin = 192;

/**
 * CRC-32C (Castagnoli) of `bytes[start, end)`, continued from `initial`. Passing the checksum of the preceding bytes as
 * `initial` yields the checksum of the concatenation.
 * @returns an unsigned 32-bit number.
 */
export function crc32c(bytes: Uint8Array, start: number, end: number, initial: number): number {
  if (end - start >= nativeBytesMin) return nativeCrc32c(bytes.subarray(start, end), initial);
  return tableCrc32c(bytes, start, end, initial);
}
