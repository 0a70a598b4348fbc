import { crc32c } from "@node-rs/crc32";

/** CRC-32C, with its bits reversed. */
const polynomial = 0x82f63b78;

/** The register that four more zero bytes turn into the initial one. */
const beforeInitial = (() => {
  let register = -1;
  for (let bit = 0; bit < 32; bit++) register = register < 0 ? ((register ^ polynomial) << 1) | 1 : register << 1;
  return register;
})();

/**
 * The four bytes, little endian, after which the CRC-32C of `bytes` is 0. That is also its initial
 * value, so any number of such pieces, joined, are verified with one computation.
 */
export function closingChecksum(bytes: Uint8Array): number {
  return (~crc32c(bytes) ^ beforeInitial) >>> 0;
}

/** x to the power of 8 * 2^n, modulo the polynomial. */
const bytePowers = [0x0080_0000];
while (bytePowers.length < 32) bytePowers.push(multiply(bytePowers.at(-1) as number, bytePowers.at(-1) as number));

/** The CRC-32C of two pieces together, from that of each and the length of the second. */
export function combineCrc(first: number, second: number, secondBytes: number): number {
  let shifted = first;
  for (let rest = secondBytes, power = 0; rest !== 0; rest >>>= 1, power++) {
    if ((rest & 1) === 1) shifted = multiply(bytePowers[power] as number, shifted);
  }
  return (shifted ^ second) >>> 0;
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
