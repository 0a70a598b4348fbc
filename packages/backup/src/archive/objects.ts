// Lists, reads and deletes the objects of a backup archive. A base is a copy of the database, and a segment holds
// consecutive log entries. `seal` and `unseal` compress and authenticate an object in frames.
import { posix } from "node:path";
import { Readable } from "node:stream";
import { ArchiveError, corrupt } from "../archive-error.js";
import { ChunkReader } from "../format/chunk-reader.js";
import {
  decodeEntries,
  encodeMetadata,
  type Metadata,
  readMetadata,
  type Segment,
  type SegmentMetadata,
  segmentBytesMax,
} from "../format/content.js";
import { frameBytes, seal, unseal } from "../format/envelope.js";
import type { ArchiveKey } from "../format/key.js";
import {
  beforeSegmentsAt,
  folderOf,
  type ObjectName,
  parseName,
  probeName,
  type SegmentName,
  type TimelineName,
} from "../format/names.js";
import { freeBuffer } from "../free-buffer.js";
import type { ObjectInfo, ObjectStore } from "../store/object-store.js";
import { StoreError } from "../store/store-error.js";

/** Where an archive is, and its key if it is encrypted. */
export type Archive = Readonly<{
  store: ObjectStore;
  key: ArchiveKey | undefined;
  signal?: AbortSignal | undefined;
  /** Called whenever a listing, a deletion or a long read has advanced, for a caller that limits the time without progress. */
  onProgress?: (() => void) | undefined;
  /** An object that the target withholds (see `isWithheld`) gives an `ArchiveError` instead of the store's error. */
  countsWithheldAsDamaged?: boolean | undefined;
}>;

/** A parsed name from a listing, with the size of the object. */
export type Listed<Name extends ObjectName = ObjectName> = Name & Readonly<{ bytes: number }>;

const progressEveryNames = 256;
const deletionConcurrency = 16;

/** All objects under a prefix. @throws the store's error, also if a folder is not listed in ascending order. */
export async function* listNames(
  archive: Omit<Archive, "key">,
  prefix: string,
  after?: string,
): AsyncGenerator<ObjectInfo> {
  let [count, previous] = [0, ""];
  for await (const object of archive.store.list(prefix, archive.signal, after)) {
    if (++count % progressEveryNames === 0) archive.onProgress?.();
    const { name } = object;
    if (name.endsWith(".qb")) {
      if (name < previous && posix.dirname(name) === posix.dirname(previous)) {
        const reason = "the target does not list objects in ascending order; copy the archive to one that does";
        throw new StoreError({ code: "store/failed", operation: "list", name, reason });
      }
      previous = name;
    }
    yield object;
  }
}

/** The archive's objects under a prefix. Other files are skipped. @throws ArchiveError "archive/newer-format". */
export async function* listObjects(
  archive: Omit<Archive, "key">,
  prefix: string,
  after?: string,
): AsyncGenerator<Listed> {
  for await (const { name, bytes } of listNames(archive, prefix, after)) {
    const parsed = parseName(name);
    if (parsed !== undefined) yield { ...parsed, bytes };
  }
}

/** The names in a small folder that `parse` recognizes. */
export async function listParsed<T>(archive: Archive, folder: string, parse: (name: string) => T | undefined) {
  const found: T[] = [];
  for await (const { name } of listNames(archive, folder)) {
    const parsed = parse(name);
    if (parsed !== undefined) found.push(parsed);
  }
  return found;
}

/** The segments whose last entry has an index from `from` to `to`, ascending by that index. */
export async function* listSegments(
  archive: Archive,
  timeline: TimelineName,
  { from, to }: Readonly<{ from: number; to: number }>,
): AsyncGenerator<Listed<SegmentName>> {
  for await (const object of listObjects(archive, folderOf(timeline, "log"), beforeSegmentsAt(timeline, from))) {
    if (object.kind !== "log" || object.at.index < from) continue;
    if (object.at.index > to) return;
    yield object;
  }
}

/** Deletes several objects at a time. @returns their number. */
export async function deleteObjects<T extends Readonly<{ name: string }>>(
  { store, signal, onProgress }: Archive,
  objects: AsyncIterable<T> | Iterable<T>,
  isSelected: (object: T) => boolean = () => true,
): Promise<number> {
  let count = 0;
  const remove = async (object: T): Promise<void> => {
    if (!isSelected(object)) return;
    await store.delete(object.name, signal);
    count++;
    onProgress?.();
  };
  await Readable.from(objects).forEach(remove, { concurrency: deletionConcurrency });
  return count;
}

/** Writes a marker object, whose name carries all its information. */
export async function writeEmpty({ store, key, signal }: Archive, name: string): Promise<void> {
  await store.put(name, seal(name, [encodeMetadata({ minLeaseTtlSeconds: 0, hashes: [] })], key), signal);
}

async function withContent<T>(
  archive: Archive,
  name: string,
  use: (content: ChunkReader) => Promise<T>,
  stored = archive.store.get(name, archive.signal),
): Promise<T> {
  const content = new ChunkReader(unseal(name, stored, archive.key));
  try {
    return await use(content);
  } catch (error) {
    if (archive.countsWithheldAsDamaged === true && isWithheld(error) && error.fault.code === "store/failed")
      throw new ArchiveError({ code: "archive/unreadable", object: name, reason: error.fault.reason });
    const isMissing = error instanceof StoreError && error.fault.code === "store/not-found";
    throw isMissing ? new ArchiveError({ code: "archive/missing", object: name }) : error;
  } finally {
    await content.close();
  }
}

/** Reads only the beginning of an object. @throws ArchiveError. */
export function readObjectMetadata(archive: Archive, name: string): Promise<Metadata> {
  return withContent(archive, name, (content) => readMetadata(name, content));
}

/** @returns undefined if the object is damaged. Other errors, such as a wrong key, are thrown. */
export async function unlessCorrupt<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof ArchiveError && error.fault.code === "archive/corrupt") return undefined;
    throw error;
  }
}

/** Whether an object is corrupt or missing, as opposed to a problem with the key or the target. */
export const isCorruptOrMissing = (error: unknown): error is ArchiveError =>
  error instanceof ArchiveError && ["archive/corrupt", "archive/missing"].includes(error.fault.code);

/** @returns undefined if the object is corrupt or missing. */
export const unlessCorruptOrMissing = <T>(reading: Promise<T>): Promise<T | undefined> =>
  reading.catch((error: unknown) => (isCorruptOrMissing(error) ? undefined : Promise.reject(error)));

/** Whether the target has an object but will not return it, as from a cold storage class. Retrying does not help. */
export const isWithheld = (error: unknown): error is StoreError =>
  error instanceof StoreError && error.fault.code === "store/failed" && error.fault.isLasting === true;

/** Whether an object's header does not match the key. A damaged header gives the same errors as a wrong key. */
export const isKeyError = (error: unknown): error is ArchiveError =>
  error instanceof ArchiveError &&
  ["archive/wrong-key", "archive/key-needed", "archive/not-encrypted"].includes(error.fault.code);

/** Whether an object exists. It transfers no content. */
export function hasObject({ store, signal }: Omit<Archive, "key">, name: string): Promise<boolean> {
  return store.has(name, signal);
}

/** Writes an object and tries to delete it. @throws the store's error if the write fails. */
export async function probeWrite({ store, signal }: Omit<Archive, "key">): Promise<void> {
  await store.put(probeName, Buffer.from("probe"), signal);
  await store.delete(probeName, signal).catch(() => {}); // only retention needs that permission
}

/** Streams a base's database to `write`, which must not keep the bytes. It is complete only if this resolves. @throws ArchiveError. */
export function readBase(
  archive: Archive,
  name: string,
  write: (bytes: Uint8Array) => void | Promise<void>,
): Promise<Metadata> {
  return withContent(archive, name, async (content) => {
    const metadata = await readMetadata(name, content);
    // Each result is the rest of one frame.
    for (let bytes = await content.readSome(frameBytes); bytes.length > 0; bytes = await content.readSome(frameBytes)) {
      await write(bytes);
      freeBuffer(bytes);
    }
    return metadata;
  });
}

/**
 * Reads and authenticates a whole segment.
 * @param stored its bytes, if they have been requested already.
 * @throws ArchiveError.
 */
export function readSegment(
  archive: Archive,
  { name, firstIndex, at }: SegmentName,
  stored?: AsyncIterable<Uint8Array>,
): Promise<Segment> {
  const read = async (content: ChunkReader): Promise<Segment> => {
    const metadata = await readMetadata<SegmentMetadata>(name, content);
    const entries = decodeEntries(name, await content.read(segmentBytesMax + 1));
    if (entries.length !== at.index - firstIndex + 1 || entries.some(({ index }, n) => index !== firstIndex + n)) {
      throw corrupt(name, "it does not hold the entries that its name states");
    }
    const marks = metadata.marks.map(([index, revision, timeMs]) => ({ index, revision, timeMs }));
    return { name, metadata, marks, entries };
  };
  return withContent(archive, name, read, stored);
}
