import type { ByteString } from "../bytes/byte-string.js";
import { type KeyRange, openEnd, prefixEnd } from "../bytes/key-range.js";

/** The first key from `from` on and how many keys there are from there to the end of the range. */
export type Probe = (from: ByteString) => Promise<{ first: ByteString | undefined; count: number }>;

export type Place = Readonly<{ key: ByteString; rank: number }>;

const probesMax = 40;

/**
 * Finds a key near a place in a range, as scrolling into the middle of a million keys needs it. etcd's API has no offsets, but
 * it counts: each probe tells how many keys lie before a key that is guessed from those that are known.
 * @param total number of keys in the range
 * @param slack how many keys before `rank` the answer may lie
 * @param alphabet bytes that are usual in these keys: a guess among ten digits is better than one among 256 bytes
 */
export async function findByRank(
  probe: Probe,
  {
    range,
    total,
    rank,
    slack,
    alphabet,
  }: { range: KeyRange; total: number; rank: number; slack: number; alphabet: Alphabet },
): Promise<Place> {
  let low: Place = { key: (await probe(range.from)).first ?? range.from, rank: 0 };
  let high: Place = { key: range.to === openEnd ? ("\xff\xff\xff\xff" as ByteString) : range.to, rank: total };
  // How much of the first key does the wanted one have in common with it? Keys often begin alike for a long way.
  for (let [least, most] = [0, low.key.length]; least < most; ) {
    const length = Math.ceil((least + most) / 2);
    const end = prefixEnd(low.key.slice(0, length) as ByteString);
    const before = total - (await probe(end)).count;
    if (end !== openEnd && before <= rank) most = length - 1;
    else {
      least = length;
      // A bound that still begins like the keys lets the guesses vary in the bytes after that beginning.
      const last = `${low.key.slice(0, length)}\xff\xff\xff\xff` as ByteString;
      if (end !== openEnd && last < high.key) high = { key: last, rank: before };
    }
  }
  for (let probes = 0; probes < probesMax && rank - low.rank > slack; probes += 1) {
    const share = (rank - slack / 2 - low.rank) / Math.max(1, high.rank - low.rank);
    // Every third guess halves what is left, so that unevenly spread keys are found, too.
    const guess = between(low.key, high.key, probes % 3 === 2 ? 0.5 : share, alphabet);
    if (guess <= low.key || guess >= high.key) break;
    const { first, count } = await probe(guess);
    const before = total - count;
    if (before <= rank && first !== undefined) low = { key: first, rank: before };
    else high = { key: guess, rank: before };
  }
  return low;
}

/** Bytes in their order. */
export type Alphabet = readonly number[];

const everyByte: Alphabet = Array.from({ length: 256 }, (_, byte) => byte);

/** The bytes that some keys are made of, after what all of them begin with. */
export function alphabetOf(keys: readonly ByteString[]): Alphabet {
  const seen = new Set<number>();
  const [first = ""] = keys;
  const common = keys.reduce((length, key) => Math.min(length, commonLength(first, key)), first.length);
  for (const key of keys) for (let at = common; at < key.length; at += 1) seen.add(key.charCodeAt(at));
  return seen.size < 2 ? everyByte : [...seen].sort((one, other) => one - other);
}

/** So many places are looked at after what two keys have in common: more do not fit into a number. */
const places = 7;

function between(low: ByteString, high: ByteString, share: number, alphabet: Alphabet): ByteString {
  const common = commonLength(low, high);
  const [from, to] = [positionOf(low, common, alphabet), positionOf(high, common, alphabet)];
  let left = from + (to - from) * Math.min(0.98, Math.max(0.02, share));
  let text = low.slice(0, common);
  for (let place = 0; place < places; place += 1) {
    left *= alphabet.length;
    const digit = Math.min(alphabet.length - 1, Math.floor(left));
    text += String.fromCharCode(alphabet[digit] ?? 0);
    left -= digit;
  }
  return text as ByteString;
}

/** A key as a fraction between zero and one, its bytes being digits. */
function positionOf(key: ByteString, start: number, alphabet: Alphabet): number {
  let position = 0;
  let unit = 1;
  for (let at = start; at < start + places && at < key.length; at += 1) {
    unit /= alphabet.length;
    const byte = key.charCodeAt(at);
    const digit = alphabet.findIndex((one) => one >= byte);
    position += (digit < 0 ? alphabet.length : digit) * unit;
  }
  return position;
}

function commonLength(one: string, other: string): number {
  let length = 0;
  while (length < one.length && length < other.length && one[length] === other[length]) length += 1;
  return length;
}
