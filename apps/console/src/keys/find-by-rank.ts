import { commonLength } from "@quorate/proto/internal/keys";
import type { ByteString } from "@quorate/proto/internal/values";
import { type KeyRange, openEnd, prefixEnd } from "../bytes/key-range.js";

/** Returns the first key at or after `from`, and the number of keys from there to the end of the range. */
export type Probe = (from: ByteString) => Promise<{ first: ByteString | undefined; count: number }>;

export type RankedKey = Readonly<{ key: ByteString; rank: number }>;

const probesMax = 40;

/**
 * Finds a key at approximately a given position (rank) in a range, for scrolling into the middle of a million keys.
 * etcd's API has no offsets, but it returns counts. This is an interpolation search: each probe counts the keys before
 * a guessed key.
 * @param total the number of keys in the range.
 * @param tolerance the number of positions by which the result may precede `rank`.
 * @param alphabet the bytes that are common in these keys. Guessing among ten digits converges faster than among 256
 * bytes.
 */
export async function findByRank(
  probe: Probe,
  {
    range,
    total,
    rank,
    tolerance,
    alphabet,
  }: { range: KeyRange; total: number; rank: number; tolerance: number; alphabet: Alphabet },
): Promise<RankedKey> {
  let low: RankedKey = { key: (await probe(range.from)).first ?? range.from, rank: 0 };
  let high: RankedKey = { key: range.to === openEnd ? ("\xff\xff\xff\xff" as ByteString) : range.to, rank: total };
  // Keys often share long prefixes, so first binary-search the length of the prefix that the target shares with the
  // first key.
  for (let [least, most] = [0, low.key.length]; least < most;) {
    const length = Math.ceil((least + most) / 2);
    const end = prefixEnd(low.key.slice(0, length) as ByteString);
    const before = total - (await probe(end)).count;
    if (end !== openEnd && before <= rank) most = length - 1;
    else {
      least = length;
      // An upper bound with the same prefix makes the guesses vary only in the bytes after it.
      const last = `${low.key.slice(0, length)}\xff\xff\xff\xff` as ByteString;
      if (end !== openEnd && last < high.key) high = { key: last, rank: before };
    }
  }
  for (let probes = 0; probes < probesMax && rank - low.rank > tolerance; probes += 1) {
    const fraction = (rank - tolerance / 2 - low.rank) / Math.max(1, high.rank - low.rank);
    // Every third guess bisects the interval, so that the search also converges for unevenly distributed keys.
    const guess = between(low.key, high.key, probes % 3 === 2 ? 0.5 : fraction, alphabet);
    if (guess <= low.key || guess >= high.key) break;
    const { first, count } = await probe(guess);
    const before = total - count;
    if (before <= rank && first !== undefined) low = { key: first, rank: before };
    else high = { key: guess, rank: before };
  }
  return low;
}

/** Byte values in ascending order. */
export type Alphabet = readonly number[];

const everyByte: Alphabet = Array.from({ length: 256 }, (_, byte) => byte);

/** The bytes that occur in a sample of keys after their common prefix. */
export function alphabetOf(keys: readonly ByteString[]): Alphabet {
  const seen = new Set<number>();
  const [first = ""] = keys;
  const common = keys.reduce((length, key) => Math.min(length, commonLength(first, key)), first.length);
  for (const key of keys) for (let at = common; at < key.length; at += 1) seen.add(key.charCodeAt(at));
  return seen.size < 2 ? everyByte : [...seen].sort((one, other) => one - other);
}

/** The number of bytes after the common prefix that are interpolated. More would exceed the precision of a double. */
const digitCount = 7;

/** Builds a key at about `fraction` of the way from `low` to `high`, from the bytes of the alphabet. */
function between(low: ByteString, high: ByteString, fraction: number, alphabet: Alphabet): ByteString {
  const common = commonLength(low, high);
  const [from, to] = [positionOf(low, common, alphabet), positionOf(high, common, alphabet)];
  // The part of the position that has not been converted to digits yet.
  let left = from + (to - from) * Math.min(0.98, Math.max(0.02, fraction));
  let text = low.slice(0, common);
  for (let digitIndex = 0; digitIndex < digitCount; digitIndex += 1) {
    left *= alphabet.length;
    const digit = Math.min(alphabet.length - 1, Math.floor(left));
    text += String.fromCharCode(alphabet[digit] ?? 0);
    left -= digit;
  }
  return text as ByteString;
}

/** Maps a key to a fraction between 0 and 1 by treating its bytes as digits. */
function positionOf(key: ByteString, start: number, alphabet: Alphabet): number {
  let position = 0;
  let unit = 1;
  for (let at = start; at < start + digitCount && at < key.length; at += 1) {
    unit /= alphabet.length;
    const byte = key.charCodeAt(at);
    const digit = alphabet.findIndex((one) => one >= byte);
    position += (digit < 0 ? alphabet.length : digit) * unit;
  }
  return position;
}
