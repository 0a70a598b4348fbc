// CRC-32C arithmetic. A CRC is linear, so checksums can be combined and reversed without reading the data again.
// That lets many concatenated records be verified in one pass, and lets HashKV reuse stored checksums.
import { crc32c, tableCrc32c } from "@quorate/common/internal/crc32c";

/** CRC-32C, with its bits reversed. */
const polynomial = 0x82f63b78;

/** The CRC register value that four zero bytes turn into the initial value. */
const beforeInitial = rewind(-1, 32);

/** Runs the CRC register backwards over this many zero bits. */
function rewind(later: number, bits: number): number {
  let register = later | 0;
  // A branch on the highest bit would be mispredicted every second time.
  for (let bit = 0; bit < bits; bit++) register = (register << 1) ^ ((register >> 31) & ((polynomial << 1) | 1));
  return register;
}

/** Recovers the CRC-32C of some bytes from the `closingChecksum` of those bytes followed by `lastByte`. */
export function crcBefore(lastByte: number, checksum: number): number {
  return ~(rewind(checksum ^ beforeInitial, 8) ^ lastByte) >>> 0;
}

/**
 * The four bytes, little endian, that make the CRC-32C of `bytes` 0 when they are appended. 0 is also the CRC of no
 * bytes, so a concatenation of any number of such records is verified with one computation.
 */
export function closingChecksum(bytes: Uint8Array): number {
  return (~crc32c(bytes) ^ beforeInitial) >>> 0;
}

/** Up to this length, a loop is faster than making a view and calling native code. */
const shortBytesMax = 64;

/** `closingChecksum` of the bytes from `start` to `end`. */
export function closingChecksumOf(bytes: Uint8Array, start: number, end: number): number {
  if (end - start > shortBytesMax) return closingChecksum(bytes.subarray(start, end));
  return (~tableCrc32c(bytes, start, end, 0) ^ beforeInitial) >>> 0;
}

/** x to the power of 8 * n, modulo the polynomial, for each short length n that has occurred. No power is 0. */
const shortPowers = new Int32Array(16_384);
/** x to the power of 8 * 2^n. */
const bytePowers = [0x0080_0000];
while (bytePowers.length < 32) bytePowers.push(multiply(bytePowers.at(-1) as number, bytePowers.at(-1) as number));

/**
 * The CRC-32C of a concatenation, from the CRCs of both parts and the length of the second, which must be below 4 GiB.
 */
export function combineCrc(first: number, second: number, secondBytes: number): number {
  const short = secondBytes % shortPowers.length;
  shortPowers[short] ||= shift(1 << 31, short);
  return (shift(multiply(shortPowers[short] as number, first), secondBytes - short) ^ second) >>> 0;
}

/** Multiplies by x to the power of 8 * `bytes`. */
function shift(crc: number, bytes: number): number {
  let shifted = crc;
  for (let rest = bytes, power = 0; rest !== 0; rest >>>= 1, power++) {
    if ((rest & 1) === 1) shifted = multiply(bytePowers[power] as number, shifted);
  }
  return shifted;
}

/** Multiplies two polynomials modulo the CRC's. The highest bit stands for x^0. */
function multiply(one: number, other: number): number {
  let product = 0;
  for (let bits = one | 0, term = other | 0; bits !== 0; bits <<= 1) {
    product ^= term & (bits >> 31);
    term = (term >>> 1) ^ (polynomial & -(term & 1));
  }
  return product;
}
