import {
  close,
  closeSync,
  fdatasync,
  fdatasyncSync,
  fsync,
  fsyncSync,
  open,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  write,
  writeSync,
} from "node:fs";
import { readdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { collectGarbage } from "@quorate/common";

/** The network's buffers of so many received bytes are collected while they are young. V8 itself would collect the whole heap. */
const collectEveryBytes = 4_194_304;

/** What receiving a snapshot does to files. Operations take effect in the order of the calls. */
export interface FileWork {
  /** Makes an empty file in the place of whatever has its name. */
  create(path: string): Promise<number>;
  write(file: number, bytes: Uint8Array, position: number): Promise<number>;
  sync(file: number): Promise<void>;
  close(file: number): Promise<void>;
  /** Renames a file within its directory, and makes that durable. */
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  removeAll(directory: string, isUnwanted: (path: string) => boolean): Promise<void>;
}

/** Each operation is done when the call returns, so that a simulation decides the order of everything. */
export const blockingFileWork: FileWork = {
  async create(path) {
    rmSync(path, { force: true });
    return openSync(path, "wx", 0o600);
  },
  write: async (file, bytes, position) => writeSync(file, bytes, 0, bytes.length, position),
  sync: async (file) => fdatasyncSync(file),
  close: async (file) => closeSync(file),
  async rename(from, to) {
    renameSync(from, to);
    const directory = openSync(dirname(to), "r");
    try {
      fsyncSync(directory);
    } finally {
      closeSync(directory);
    }
  },
  remove: async (path) => rmSync(path, { force: true }),
  async removeAll(directory, isUnwanted) {
    const paths = readdirSync(directory).map((name) => join(directory, name));
    for (const path of paths.filter(isUnwanted)) rmSync(path, { force: true });
  },
};

/** Operations run in Node's thread pool, one after the other. Only `close` waits for a sync. */
export function backgroundFileWork(): FileWork {
  let last: Promise<unknown> = Promise.resolve();
  let syncing: Promise<unknown> = last;
  let garbageBytes = 0;
  const inTurn = <T>(run: () => Promise<T>): Promise<T> => {
    const result = last.then(run);
    last = result.catch(() => {}); // The caller is told.
    return result;
  };
  return {
    create: (path) =>
      inTurn(async () => {
        await rm(path, { force: true });
        return promisify(open)(path, "wx", 0o600);
      }),
    write: (file, bytes, position) =>
      inTurn(async () => {
        const { bytesWritten } = await promisify(write)(file, bytes, 0, bytes.length, position);
        garbageBytes += bytesWritten;
        if (garbageBytes >= collectEveryBytes) collectGarbage("young");
        garbageBytes %= collectEveryBytes;
        return bytesWritten;
      }),
    sync: (file) => {
      const result = Promise.all([last, syncing]).then(() => promisify(fdatasync)(file));
      syncing = result.catch(() => {}); // The caller is told.
      return result;
    },
    close: (file) => {
      const synced = syncing;
      return inTurn(() => synced.then(() => promisify(close)(file)));
    },
    rename: (from, to) =>
      inTurn(async () => {
        await rename(from, to);
        const directory = await promisify(open)(dirname(to), "r");
        await promisify(fsync)(directory).finally(() => promisify(close)(directory));
      }),
    remove: (path) => inTurn(() => rm(path, { force: true })),
    removeAll: (directory, isUnwanted) =>
      inTurn(async () => {
        const paths = (await readdir(directory)).map((name) => join(directory, name));
        for (const path of paths.filter(isUnwanted)) await rm(path, { force: true });
      }),
  };
}
