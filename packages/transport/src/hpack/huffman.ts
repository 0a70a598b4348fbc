/**
 * The Huffman code of RFC 7541, appendix B. It is canonical: lengths alone fix it, shorter codes first, equal lengths by symbol.
 * Symbol 256 is EOS.
 */
const lengthRows = `13 23 28 28 28 28 28 28 28 24 30 28 28 30 28 28 28 28 28 28 28 28 30 28 28 28 28 28 28 28 28 28
6 10 10 12 13 6 8 11 10 10 8 11 8 6 6 6 5 5 5 6 6 6 6 6 6 6 7 8 15 6 12 10
13 6 7 7 7 7 7 7 7 7 7 7 7 7 7 7 7 7 7 7 7 7 7 7 8 7 8 13 19 13 14 6
15 5 6 5 6 5 6 6 6 5 7 7 6 6 6 5 6 7 6 5 5 6 7 7 7 7 7 15 11 14 13 28
20 22 20 20 22 22 22 23 22 23 23 23 23 23 24 23 24 24 22 23 24 23 23 23 23 21 22 23 22 23 23 24
22 21 20 22 22 23 23 21 23 22 22 24 21 22 23 23 21 21 22 21 23 22 23 23 20 22 22 22 23 22 22 23
26 26 20 19 22 23 22 25 26 26 26 27 27 26 24 25 19 21 26 27 27 26 27 24 21 21 26 26 28 27 27 27
20 24 20 21 22 21 21 23 22 22 25 25 24 24 26 23 26 27 26 26 27 27 27 27 27 28 27 27 27 27 27 26
30`;

const lengths = Uint8Array.from(lengthRows.split(/\s+/), Number);
const endOfString = 256;
const lengthMax = 30;

/** For each code length: the number of codes, the first code, and the index of its symbol in `symbols`. */
const counts = new Uint16Array(lengthMax + 1);
const firstCodes = new Uint32Array(lengthMax + 1);
const firstIndexes = new Uint16Array(lengthMax + 1);
/** Symbols in the order of their codes. */
const symbols = new Uint16Array(lengths.length);
const codes = new Uint32Array(lengths.length);

for (const length of lengths) counts[length] = (counts[length] as number) + 1;
for (let length = 1; length <= lengthMax; length++) {
  const before = counts[length - 1] as number;
  firstCodes[length] = ((firstCodes[length - 1] as number) + before) * 2;
  firstIndexes[length] = (firstIndexes[length - 1] as number) + before;
}
const assignedCounts = new Uint16Array(lengthMax + 1);
for (let symbol = 0; symbol < lengths.length; symbol++) {
  const length = lengths[symbol] as number;
  const rank = assignedCounts[length] as number;
  assignedCounts[length] = rank + 1;
  codes[symbol] = (firstCodes[length] as number) + rank;
  symbols[(firstIndexes[length] as number) + rank] = symbol;
}

/*
 * Decoding goes four bits at a time through a table of states. A state is an inner node of the code's tree (256 of them). An entry
 * for (state, nibble): bits 0..7 next state, 8..15 the symbol, bit 16 "a symbol came out", bit 17 "may end here" (at most seven
 * bits of ones since the last symbol), bit 18 failure (EOS was met). A code has at least five bits, so a nibble ends at most one.
 * Entries are computed on first use, to keep startup short. A computed entry is never 0.
 */
const emits = 1 << 16;
const mayEnd = 1 << 17;
const fails = 1 << 18;
const transitions = new Int32Array(256 * 16);
/** For each state, the bits read since the last symbol, with a leading 1 that marks their length. */
const paths = [1];
const stateOfPath = new Map([[1, 0]]);

/** Computes and stores an entry of `transitions`. @param at its index, `state * 16 + nibble`. */
function makeTransition(at: number): number {
  let path = paths[at >>> 4] as number;
  let entry = 0;
  for (let bit = 3; bit >= 0; bit--) {
    path = path * 2 + ((at >>> bit) & 1);
    const length = 31 - Math.clz32(path);
    const rank = path - 2 ** length - (firstCodes[length] as number);
    if (rank >= (counts[length] as number)) continue; // the code goes on
    const symbol = symbols[(firstIndexes[length] as number) + rank] as number;
    if (symbol === endOfString) {
      entry = fails;
      break;
    }
    entry = emits | (symbol << 8);
    path = 1;
  }
  if (entry !== fails) {
    let state = stateOfPath.get(path);
    if (state === undefined) {
      state = paths.push(path) - 1;
      stateOfPath.set(path, state);
    }
    // Nothing but ones, and at most seven: the path is one less than a power of two.
    entry |= state | (path < 256 && (path & (path + 1)) === 0 ? mayEnd : 0);
  }
  transitions[at] = entry;
  return entry;
}

/**
 * Decodes `source[start, end)` into `target` from 0 on. `target` needs room for 8/5 of the input.
 * @returns the number of bytes written, or -1 when the input has EOS in it or is not padded with at most seven ones.
 */
export function huffmanDecode(source: Uint8Array, start: number, end: number, target: Uint8Array): number {
  let state = 0;
  let written = 0;
  // The latest entry of `transitions`.
  let last = mayEnd;
  for (let at = start; at < end; at++) {
    const byte = source[at] as number;
    const first = (state << 4) | (byte >>> 4);
    const high = (transitions[first] as number) || makeTransition(first);
    if ((high & emits) !== 0) target[written++] = (high >>> 8) & 0xff;
    const second = ((high & 0xff) << 4) | (byte & 15);
    last = (transitions[second] as number) || makeTransition(second);
    if ((last & emits) !== 0) target[written++] = (last >>> 8) & 0xff;
    if (((high | last) & fails) !== 0) return -1;
    state = last & 0xff;
  }
  return (last & mayEnd) === 0 ? -1 : written;
}

/** Bytes that `text` (latin1) takes when Huffman coded. */
export function huffmanLength(text: string): number {
  let bits = 0;
  for (let i = 0; i < text.length; i++) bits += lengths[text.charCodeAt(i) & 0xff] as number;
  return (bits + 7) >>> 3;
}

/** Writes `text` (latin1) Huffman coded from `at` on. @returns the offset after it. */
export function huffmanEncode(text: string, target: Uint8Array, at: number): number {
  let pendingBits = 0; // bits not yet written, at most 7 between symbols
  let bits = 0;
  let offset = at;
  for (let i = 0; i < text.length; i++) {
    const symbol = text.charCodeAt(i) & 0xff;
    pendingBits = pendingBits * 2 ** (lengths[symbol] as number) + (codes[symbol] as number); // up to 37 bits: beyond what << can do
    bits += lengths[symbol] as number;
    while (bits >= 8) {
      bits -= 8;
      const unit = 2 ** bits;
      const byte = Math.floor(pendingBits / unit);
      target[offset++] = byte;
      pendingBits -= byte * unit;
    }
  }
  if (bits > 0) target[offset++] = (pendingBits << (8 - bits)) | (0xff >>> bits);
  return offset;
}
