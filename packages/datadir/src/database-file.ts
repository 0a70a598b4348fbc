import { createHash } from "node:crypto";
import { closeSync, openSync, readSync, statSync } from "node:fs";
import { checkPath } from "@quorate/common/internal";
import { BoltFileDatabase } from "./bolt-file-database.js";
import { asDatadirError, DatadirError } from "./datadir-error.js";
import type { EtcdDatabase } from "./etcd-database.js";
import { QuorateDatabase } from "./quorate-database.js";

/**
 * An open database file in etcd's or Quorate's format. `names` lists its buckets, and `dataBytes` is its size without
 * an appended digest or unused space after its pages. `lastRevision` reads all records of etcd's format.
 */
export type DatabaseFile = EtcdDatabase &
  Readonly<{ kind: "etcd" | "quorate"; dataBytes: number; lastRevision(): number; close(): void }>;

/** The size of the SHA-256 digest that is appended to a snapshot. */
const digestBytes = 32;
/** The data of both formats is a multiple of this size, so the file size reveals an appended digest. */
const alignmentBytes = 512;
const chunkBytes = 256 * 1024;
const sqliteMagic = "SQLite format 3\0";

/**
 * Opens a database or a snapshot in whichever form it is.
 * @throws DatadirError, MvccError, each with the path.
 */
export function openDatabaseFile(path: string): DatabaseFile {
  checkPath(path, "path");
  const { magic, sizeBytes } = readFileHeader(path);
  if (magic !== sqliteMagic) {
    const bolt = new BoltFileDatabase(path);
    return {
      kind: "etcd",
      names: bolt.names,
      dataBytes: bolt.dataBytes,
      entries: (bucket) => bolt.entries(bucket),
      lastRevision: () => bolt.lastRevision(),
      close: () => bolt.close(),
    };
  }
  const quorate = new QuorateDatabase(path);
  return {
    kind: "quorate",
    names: quorate.names,
    dataBytes: sizeBytes - (hasDigest(sizeBytes) ? digestBytes : 0),
    entries: (bucket) => quorate.entries(bucket),
    lastRevision: () => quorate.revision,
    close: () => quorate.close(),
  };
}

/** Whether a file is in Quorate's SQLite format. @throws DatadirError. */
export function isQuorateDatabase(path: string): boolean {
  return readFileHeader(path).magic === sqliteMagic;
}

/** True when the size of a file says that a digest follows its data. @throws DatadirError. */
export function endsWithDigest(path: string): boolean {
  return hasDigest(readFileHeader(path).sizeBytes);
}

function readFileHeader(path: string): { magic: string; sizeBytes: number } {
  return withOpenFile(path, (file) => {
    const bytes = Buffer.alloc(sqliteMagic.length);
    readSync(file, bytes, 0, bytes.length, 0);
    return { magic: bytes.toString("latin1"), sizeBytes: statSync(path).size };
  });
}

function hasDigest(sizeBytes: number): boolean {
  return sizeBytes % alignmentBytes === digestBytes;
}

/**
 * Verifies a snapshot against the SHA-256 digest at its end.
 * @throws DatadirError "datadir/digest-missing", "datadir/digest-mismatch", "datadir/missing",
 * "datadir/io".
 */
export function checkDigest(path: string): void {
  withOpenFile(path, (file) => {
    const sizeBytes = statSync(path).size;
    if (!hasDigest(sizeBytes)) throw new DatadirError({ code: "datadir/digest-missing", path });
    const hash = createHash("sha256");
    for (const chunk of chunksOf(file, sizeBytes - digestBytes)) hash.update(chunk);
    const expected = Buffer.alloc(digestBytes);
    readSync(file, expected, 0, digestBytes, sizeBytes - digestBytes);
    const found = hash.digest();
    if (!found.equals(expected)) throw new DatadirError({ code: "datadir/digest-mismatch", path, expected, found });
  });
}

/** Each chunk overwrites the previous one. */
function* chunksOf(file: number, bytes: number): Generator<Uint8Array> {
  const chunk = Buffer.allocUnsafe(chunkBytes);
  for (let at = 0; at < bytes;) {
    const read = readSync(file, chunk, 0, Math.min(chunkBytes, bytes - at), at);
    if (read === 0) return;
    yield chunk.subarray(0, read);
    at += read;
  }
}

function withOpenFile<T>(path: string, read: (file: number) => T): T {
  let file: number | undefined;
  try {
    file = openSync(path, "r");
    return read(file);
  } catch (error) {
    throw asDatadirError(error, path);
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
