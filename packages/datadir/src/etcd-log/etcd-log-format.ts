// etcd's log on disk: files of frames, each a length, a walpb.Record and padding to eight bytes.

/** Types of records. */
export const RecordKind = { metadata: 1, entry: 2, state: 3, checksum: 4, snapshot: 5 } as const;

/** Bytes of the length in front of each record. */
export const lengthBytes = 8;

/** The name of a WAL segment: its sequence number, and the first index that it may contain. */
export function segmentFileName(sequence: number, firstIndex: number): string {
  return `${sequence.toString(16).padStart(16, "0")}-${firstIndex.toString(16).padStart(16, "0")}.wal`;
}

/** Reads the name of a file; undefined for one that is no part of a log. */
export function parseSegmentFileName(name: string): { sequence: number; firstIndex: number } | undefined {
  const found = /^([0-9a-f]{16})-([0-9a-f]{16})\.wal$/.exec(name);
  if (found === null) return undefined;
  return { sequence: Number.parseInt(found[1] as string, 16), firstIndex: Number.parseInt(found[2] as string, 16) };
}

/** The padding that aligns the next record to eight bytes. */
export function paddingOf(recordBytes: number): number {
  return (8 - (recordBytes % 8)) % 8;
}
