import { join } from "node:path";
import { backgroundCalls, blockingCalls, type FileCalls, SharedFile } from "@quorate/mvcc/internal";

/** Creates, renames and removes received files, in the order of the calls. */
export class FileOperationQueue {
  readonly #files: FileCalls;
  #last: Promise<unknown> = Promise.resolve();

  /** Without the store's worker thread, as in a simulation, file operations block this thread. */
  constructor({ hasStoreThread }: Readonly<{ hasStoreThread: boolean }>) {
    this.#files = hasStoreThread ? backgroundCalls : blockingCalls;
  }

  /** Creates an empty file, replacing any file at that path. */
  create(path: string): SharedFile {
    void this.remove(path);
    const opening = this.#enqueue(() => this.#files.open(path, "wx"));
    return new SharedFile(this.#files, opening);
  }

  rename(from: string, to: string): Promise<void> {
    return this.#enqueue(() => this.#files.rename(from, to));
  }

  remove(path: string): Promise<void> {
    return this.#enqueue(() => this.#files.remove(path));
  }

  removeAll(directory: string, isUnwanted: (path: string) => boolean): Promise<void> {
    return this.#enqueue(async () => {
      const paths = (await this.#files.list(directory)).map((name) => join(directory, name));
      for (const path of paths.filter(isUnwanted)) await this.#files.remove(path);
    });
  }

  #enqueue<T>(run: () => Promise<T>): Promise<T> {
    const result = this.#last.then(run);
    this.#last = result.catch(() => {}); // The caller gets the error through `result`.
    return result;
  }
}
