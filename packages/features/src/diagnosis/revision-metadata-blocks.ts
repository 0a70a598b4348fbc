/**
 * Consecutive revisions by one author in one second: the first revision, the time (0 if unknown) and the author's ID.
 */
export type Run = readonly [revision: number, timeMs: number, author: number];

/** The unit that is appended to the revision metadata file. Each block can be decoded by itself. */
export type MetadataBlock = {
  /** The revision after the end of the last run. */
  readonly nextRevision: number;
  readonly runs: readonly Run[];
  /** The names of the authors in `runs`, by their IDs. */
  readonly names: Readonly<Record<string, string>>;
};

const magic = 7_238_811;
const headerBytes = 32;
const runBytes = 24;

/** All numbers are doubles in native byte order, since a data directory does not move between architectures. */
export function encodeBlock({ nextRevision, runs, names }: MetadataBlock): Uint8Array {
  const text = Buffer.from(JSON.stringify(names));
  const textEnd = headerBytes + Math.ceil(text.length / 8) * 8;
  const out = new Uint8Array(textEnd + runs.length * runBytes);
  new Float64Array(out.buffer, 0, 4).set([magic, nextRevision, runs.length, text.length]);
  out.set(text, headerBytes);
  new Float64Array(out.buffer, textEnd).set(runs.flat());
  return out;
}

/** The blocks of a file. A block truncated by a crash or a full disk is skipped, since valid ones may follow it. */
export function* decodeBlocks(file: Uint8Array): Generator<MetadataBlock, void> {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.length);
  const magicBytes = new Uint8Array(Float64Array.of(magic).buffer);
  for (let at = bytes.indexOf(magicBytes); at >= 0 && at + headerBytes <= file.length;) {
    const read = decodeBlock(file, at);
    if (read !== undefined) yield read.block;
    at = bytes.indexOf(magicBytes, read?.end ?? at + 1);
  }
}

function decodeBlock(file: Uint8Array, at: number): { block: MetadataBlock; end: number } | undefined {
  const [, nextRevision = 0, count = 0, textBytes = 0] = doublesOf(file, at, 4);
  const textEnd = at + headerBytes + Math.ceil(textBytes / 8) * 8;
  const end = textEnd + count * runBytes;
  if (![nextRevision, count, textBytes].every(isCount) || end > file.length) return undefined;
  const numbers = doublesOf(file, textEnd, count * 3);
  const names = readNames(file.subarray(at + headerBytes, at + headerBytes + textBytes));
  if (names === undefined) return undefined;
  const runs = Array.from({ length: count }, (_one, run): Run => {
    return [numbers[run * 3] ?? 0, numbers[run * 3 + 1] ?? 0, numbers[run * 3 + 2] ?? 0];
  });
  const isValid = (run: Run, index: number): boolean =>
    run.every(isCount) &&
    run[0] >= (runs[index - 1]?.[0] ?? 1) &&
    run[0] <= nextRevision &&
    names[run[2]] !== undefined;
  return runs.every(isValid) ? { block: { nextRevision, runs, names }, end } : undefined;
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}

function doublesOf(bytes: Uint8Array, at: number, count: number): Float64Array {
  return new Float64Array(Uint8Array.from(bytes.subarray(at, at + count * 8)).buffer);
}

function readNames(text: Uint8Array): MetadataBlock["names"] | undefined {
  try {
    return JSON.parse(Buffer.from(text).toString());
  } catch {
    return undefined; // The block is corrupt.
  }
}
