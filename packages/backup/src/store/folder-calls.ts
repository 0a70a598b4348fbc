// The calls that read a folder. They run in a thread, so that a large folder neither stalls the caller nor fills its heap.

/** Selects entries of a folder. */
export type NameFilter = Readonly<{
  prefix: string;
  /** Selects only names that sort after it, and its prefixes, which may be folders with later names in them. */
  after: string;
  /** An exclusive lower bound. */
  above?: string;
  /** An inclusive upper bound. */
  last?: string;
}>;

/** The size of a file, or the identity of a folder. Undefined stands for anything else, and for an entry that has gone. */
export type Entry = number | Readonly<{ folderId: string }> | "broken link" | undefined;

export type FolderCalls = Readonly<{
  /** The greatest selected name, or "" if there is none. */
  lastName(path: string, filter: NameFilter): string;
  /** The smallest selected names in ascending order, each followed by a slash. It reads the whole folder. */
  firstNames(path: string, filter: NameFilter): Readonly<{ names: Uint8Array<ArrayBuffer>; hasMore: boolean }>;
  /** It follows links, and fails if the folder itself has gone. */
  entries(path: string, names: readonly string[]): Entry[];
}>;

/** About 2 MiB of names of archived log segments. A larger folder is read once for each batch. */
export const batchNamesMax = 32_768;

/**
 * Defines `folderCalls` in a thread that has `fs`.
 *
 * Where a file system does not report the types of entries, as NFS 3 in a large folder, Node calls `lstatSync` for
 * each. That takes a round trip, and drops the following entries if one has been deleted. Only names are needed, so
 * `lstatSync` is stubbed.
 */
export const folderCallsCode = `
const { lstatSync } = fs;
const anyEntry = Object.create(fs.Stats.prototype, { mode: { value: 0 } });
fs.lstatSync = () => anyEntry;
function scan(path, { prefix, after, above = "", last }, visit) {
  const folder = fs.opendirSync(path, { bufferSize: 128 });
  try {
    for (let entry = folder.readSync(); entry !== null; entry = folder.readSync()) {
      const { name } = entry;
      if (name <= above || (last !== undefined && name > last) || !name.startsWith(prefix)) continue;
      if (name > after || after.startsWith(name)) visit(name);
    }
  } finally {
    folder.closeSync();
  }
}
const folderCalls = {
  lastName(path, filter) {
    let last = "";
    scan(path, filter, (name) => void (name > last && (last = name)));
    return last;
  },
  firstNames(path, filter) {
    const kept = [];
    let bound;
    scan(path, filter, (name) => {
      if ((bound !== undefined && name > bound) || kept.push(name) < ${batchNamesMax}) return;
      kept.sort().length = ${batchNamesMax * 0.875};
      bound = kept.at(-1);
    });
    const names = Buffer.allocUnsafeSlow(kept.reduce((sum, name) => sum + Buffer.byteLength(name) + 1, 0));
    let at = 0;
    for (const name of kept.sort()) at += names.write(name + "/", at);
    return { names, hasMore: bound !== undefined };
  },
  entries(path, names) {
    const options = { throwIfNoEntry: false };
    const entries = names.map((name) => {
      const found = fs.statSync(path + "/" + name, options);
      if (found === undefined) return lstatSync(path + "/" + name, options)?.isSymbolicLink() ? "broken link" : undefined;
      return found.isFile() ? found.size : found.isDirectory() ? { folderId: fs.realpathSync.native(path + "/" + name) } : undefined;
    });
    if (entries.includes(undefined)) fs.statSync(path);
    return entries;
  },
};`;
