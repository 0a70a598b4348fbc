/**
 * The file system interface, which simulations replace. In a crash, written data may be lost, torn at any byte or
 * reordered until `sync` has succeeded. The same holds for directory entries (create, rename, remove) until
 * `syncDirectory` has returned. A failed operation throws the operating system's error (`code`: "ENOSPC", "EACCES",
 * "EIO", ...) and may have taken partial effect.
 */
export interface Disk {
  /** Names in a directory, sorted. @throws when it does not exist. */
  list(directory: string): readonly string[];
  exists(path: string): boolean;
  /** Makes a directory and its parents, mode 0700. Does nothing when it exists. */
  makeDirectory(directory: string): void;
  /** `create` fails when the file exists, the others when it does not. New files have mode 0600. */
  open(path: string, mode: "create" | "read" | "write"): DiskFile;
  rename(from: string, to: string): void;
  remove(path: string): void;
  /** Makes the names in a directory durable. */
  syncDirectory(directory: string): void;
}

/** An open file of a `Disk`. */
export interface DiskFile {
  /** Bytes from the beginning to the end of the file. */
  size(): number;
  /** Reads up to `length` bytes, fewer at the end of the file. The result may use `reusableBuffer` if that is large enough. */
  read(position: number, length: number, reusableBuffer?: Uint8Array): Uint8Array;
  /** Writes the chunks one after the other from `position`. Either all are written or it throws. */
  write(position: number, chunks: readonly Uint8Array[]): void;
  /** Makes the file at least `bytes` long; what is new reads as zeros. Reserves the space where the system can. */
  allocate(bytes: number): void;
  truncate(bytes: number): void;
  /**
   * Makes all earlier writes durable, and calls `done`. A real disk calls it synchronously, and a simulated one later.
   *
   * After a failure the file's content is unknown, and the process must stop. The next process may still read the lost
   * data from the page cache, where it is marked clean. Another sync would not persist it, so it must be written again.
   * File sizes and directory entries are not affected in this way.
   */
  sync(done: (failure: Error | undefined) => void): void;
  close(): void;
}
