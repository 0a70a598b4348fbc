// Reads an uploaded backup object back before it counts as stored. "The target" is the object store.
import { ChunkReader } from "../format/chunk-reader.js";
import type { ObjectStore } from "../store/object-store.js";
import { StoreError } from "../store/store-error.js";
import type { Written } from "./find-position.js";

/** This much of an upload is read back. An object begins with 32 random bytes, which identify it. */
export const readBackBytes = 65_536;

const wrongContentProblem = "returns other content";
const truncatedProblem = "has only a part of it";
const unlistedProblem = "does not list it; an S3 endpoint must not contain the bucket's name";

type Upload = Written &
  Readonly<{
    /** Its first bytes, at most `readBackBytes`. */
    start: Uint8Array;
    /** A prefix whose listing must show it. */
    listedUnder: string | undefined;
  }>;

/** The object store has accepted an upload, but reading it back has failed. The writer has not advanced. */
export class UnconfirmedUpload extends StoreError {
  /** Checks again, for a store that is slow to show new objects. It is valid until the next upload of the same kind. */
  readonly confirm: (signal?: AbortSignal) => Promise<Written>;
  /** The target returns the object, and only its listing lacks it. Some targets list new objects late. */
  readonly isOnlyUnlisted: boolean;

  constructor(name: string, problem: string, confirm: UnconfirmedUpload["confirm"]) {
    super({ code: "store/failed", operation: "write", name, reason: `the target accepted it, but ${problem}` });
    this.confirm = confirm;
    this.isOnlyUnlisted = problem === unlistedProblem;
  }
}

/**
 * Calls `accept` once the target has given back the start of an upload and stated its size. A damaged object is deleted.
 * @throws UnconfirmedUpload, also when `signal` is aborted.
 */
export function confirmUpload(store: ObjectStore, upload: Upload, accept: () => void): UnconfirmedUpload["confirm"] {
  let problem: string | undefined;
  const isCorrupt = (): boolean => problem === wrongContentProblem || problem === truncatedProblem;
  const confirm: UnconfirmedUpload["confirm"] = async (signal) => {
    if (!isCorrupt()) problem = await findProblem(store, upload, signal);
    // Another uploader, or a restore, would take the object for a complete one. If the deletion fails, the next call of
    // `confirm` repeats it.
    if (isCorrupt()) await store.delete(upload.name, signal).catch(() => {});
    if (problem !== undefined) throw new UnconfirmedUpload(upload.name, problem, confirm);
    accept();
    return { name: upload.name, bytes: upload.bytes };
  };
  return confirm;
}

async function findProblem(store: ObjectStore, upload: Upload, signal?: AbortSignal): Promise<string | undefined> {
  const describe = (error: Error): string =>
    error instanceof StoreError && error.fault.code === "store/not-found"
      ? "does not return it"
      : `the check failed: ${error.message}`;
  const [content, size] = await Promise.all(
    [findContentProblem, findSizeProblem].map((find) => find(store, upload, signal).catch(describe)),
  );
  return size === truncatedProblem ? size : (content ?? size);
}

async function findContentProblem(store: ObjectStore, { name, start }: Upload, signal?: AbortSignal) {
  const reader = new ChunkReader(store.get(name, signal));
  try {
    return (await reader.read(readBackBytes)).equals(start) ? undefined : wrongContentProblem;
  } finally {
    await reader.close();
  }
}

async function findSizeProblem(store: ObjectStore, { name, bytes, listedUnder }: Upload, signal?: AbortSignal) {
  if (listedUnder === undefined && bytes < readBackBytes) return undefined;
  let stored: number | undefined;
  if (listedUnder === undefined) stored = await store.sizeOf(name, signal);
  else for await (const found of store.list(listedUnder, signal)) if (found.name === name) stored = found.bytes;
  if (stored === undefined) return unlistedProblem;
  // A server that encrypts may state the size of what it stores.
  return stored >= bytes ? undefined : truncatedProblem;
}
