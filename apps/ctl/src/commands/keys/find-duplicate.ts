import { crc32 } from "node:zlib";

type NumberedKey = Readonly<{ key: Uint8Array; line: number }>;

/** The table of hashes takes 2 MiB. Among a million distinct keys, about 30,000 hit the bit of an earlier one. */
const hashBits = 24;
/** The memory for the keys that one round compares, each of which takes `entryBytes` more than its length. */
const [suspectBytesMax, entryBytes] = [4 * 1024 * 1024, 64];

/**
 * Finds the first key that occurs for the second time, in fixed memory. One pass collects the keys whose hash has
 * occurred before, and a second compares those keys. If there are too many of them, further rounds follow.
 * @param pass reads all keys from the start.
 */
export function findDuplicate(
  pass: () => Iterable<NumberedKey>,
): (NumberedKey & Readonly<{ firstLine: number }>) | undefined {
  for (let checkedLines = 0; checkedLines < Number.POSITIVE_INFINITY;) {
    const { suspects, lastLine } = suspectsAfter(checkedLines, pass());
    for (const { key, line } of suspects.size === 0 ? [] : pass()) {
      if (line > lastLine) break;
      const text = textOf(key);
      const firstLine = suspects.get(text);
      if (firstLine === 0) suspects.set(text, line);
      else if (firstLine !== undefined) return { key, line, firstLine };
    }
    checkedLines = lastLine;
  }
  return undefined;
}

/** `suspects` maps keys to their first line, which is still 0. It covers the lines up to `lastLine`. */
function suspectsAfter(
  checkedLines: number,
  keys: Iterable<NumberedKey>,
): { suspects: Map<string, number>; lastLine: number } {
  const seen = new Uint8Array(2 ** hashBits / 8);
  const suspects = new Map<string, number>();
  let bytes = 0;
  for (const { key, line } of keys) {
    const hash = crc32(key) >>> (32 - hashBits);
    const [at, bit] = [hash >>> 3, 1 << (hash & 7)];
    const bits = seen[at] as number;
    seen[at] = bits | bit;
    if ((bits & bit) === 0 || line <= checkedLines) continue;
    suspects.set(textOf(key), 0);
    bytes += key.length + entryBytes;
    if (bytes >= suspectBytesMax) return { suspects, lastLine: line };
  }
  return { suspects, lastLine: Number.POSITIVE_INFINITY };
}

function textOf(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString("latin1");
}
