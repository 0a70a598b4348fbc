import { ArchiveError, corrupt } from "../archive-error.js";
import {
  decodeEntries,
  type Metadata,
  readMetadata,
  type Segment,
  type SegmentMetadata,
  segmentBytesMax,
} from "../format/content.js";
import { ChunkReader, frameBytes, unseal } from "../format/envelope.js";
import type { ArchiveKey } from "../format/key.js";
import { type ObjectName, parseName, probeName, type SegmentName } from "../format/names.js";
import type { ObjectStore } from "../store/object-store.js";
import { StoreError } from "../store/store-error.js";

/** Where an archive is, and its key if it is encrypted. */
export type Archive = Readonly<{ store: ObjectStore; key: ArchiveKey | undefined; signal?: AbortSignal | undefined }>;

export type Listed<Name extends ObjectName = ObjectName> = Name & Readonly<{ bytes: number }>;

/** The archive's objects under a prefix. Other files are skipped. @throws ArchiveError "archive/newer-format". */
export async function* listObjects({ store, signal }: Omit<Archive, "key">, prefix: string): AsyncGenerator<Listed> {
  for await (const { name, bytes } of store.list(prefix, signal)) {
    const parsed = parseName(name);
    if (parsed !== undefined) yield { ...parsed, bytes };
  }
}

async function withContent<T>(archive: Archive, name: string, use: (content: ChunkReader) => Promise<T>): Promise<T> {
  const content = new ChunkReader(unseal(name, archive.store.get(name, archive.signal), archive.key));
  try {
    return await use(content);
  } catch (error) {
    const isMissing = error instanceof StoreError && error.fault.code === "store/not-found";
    throw isMissing ? new ArchiveError({ code: "archive/missing", object: name }) : error;
  } finally {
    await content.close();
  }
}

/** Reads only the beginning of an object. @throws ArchiveError. */
export function readHead(archive: Archive, name: string): Promise<Metadata> {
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

/** Whether an object exists. It transfers no content. */
export async function hasObject({ store, signal }: Omit<Archive, "key">, name: string): Promise<boolean> {
  if (store.has !== undefined) return store.has(name, signal);
  for await (const found of store.list(name, signal)) if (found.name === name) return true;
  return false;
}

/** Writes an object and tries to delete it. @throws the store's error if the write fails. */
export async function probeWrite({ store, signal }: Omit<Archive, "key">): Promise<void> {
  await store.put(probeName, Buffer.from("probe"), signal);
  await store.delete(probeName, signal).catch(() => {}); // only retention needs that permission
}

/** Streams a base's database to `write`. It is complete only if this resolves. @throws ArchiveError. */
export function readBase(
  archive: Archive,
  name: string,
  write: (bytes: Uint8Array) => void | Promise<void>,
): Promise<Metadata> {
  return withContent(archive, name, async (content) => {
    const metadata = await readMetadata(name, content);
    for (let bytes = await content.read(frameBytes); bytes.length > 0; bytes = await content.read(frameBytes)) {
      await write(bytes);
    }
    return metadata;
  });
}

/** Reads and authenticates a whole segment. @throws ArchiveError. */
export function readSegment(archive: Archive, { name, firstIndex, at }: SegmentName): Promise<Segment> {
  return withContent(archive, name, async (content) => {
    const metadata = await readMetadata<SegmentMetadata>(name, content);
    const entries = decodeEntries(name, await content.read(segmentBytesMax + 1));
    if (entries.length !== at.index - firstIndex + 1 || entries.some(({ index }, n) => index !== firstIndex + n)) {
      throw corrupt(name, "it does not hold the entries that its name states");
    }
    const marks = metadata.marks.map(([index, revision, timeMs]) => ({ index, revision, timeMs }));
    return { name, metadata, marks, entries };
  });
}
