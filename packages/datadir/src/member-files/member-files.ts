import { basename, dirname, join } from "node:path";
import { assert, type Disk } from "@quorate/common";
import { inheritOwner } from "@quorate/common/internal";
import { RealDisk } from "@quorate/wal/internal";
import { readText, runInBackground, runNow, runOnDisk, stepsToWrite } from "./durable-write.js";
import {
  corruptPath,
  databaseFilesOf,
  type Directories,
  latestCorruptPath,
  type StateFile,
  setAsideStagingName,
  stateFiles,
} from "./layout.js";

/** `log` is absent if the WAL is not on the `Disk` that `MemberFiles` uses. No state files are kept beside it then. */
type MemberFilePaths = Pick<Directories, "member" | "snapshots" | "database"> & Readonly<{ log?: string | undefined }>;

/**
 * Performs all changes to a member's state files, and all moves of its log and database. Each change is atomic and
 * durable. Only the process that has locked the directory may make changes.
 */
export class MemberFiles {
  /** The member's directories, and the path of its database. */
  readonly places: MemberFilePaths;
  readonly #disk: Disk;
  /** Whether `write` runs in Node's thread pool instead of on the injected disk. */
  readonly #isBackground: boolean;
  /** How often `writeNow` has written each file. A queued `write` is cancelled when this count changes. */
  readonly #syncWriteCounts = new Map<StateFile, number>();
  #queue: Promise<void> = Promise.resolve();

  /** @param disk absent: the machine's disk, which `write` then uses from Node's thread pool. */
  constructor(paths: MemberFilePaths, disk?: Disk) {
    this.places = paths;
    this.#disk = disk ?? new RealDisk();
    this.#isBackground = disk === undefined;
  }

  path(file: StateFile): string {
    const { base, name } = stateFiles[file];
    const basePath = this.places[base];
    assert(basePath !== undefined, "the log is on this disk");
    return base === "database" ? basePath + name : join(basePath, name);
  }

  has(file: StateFile): boolean {
    return this.#hasDirectoryFor(file) && this.#disk.exists(this.path(file));
  }

  /** @returns undefined when there is no such file. @throws the system's error. */
  read(file: StateFile): string | undefined {
    return this.#hasDirectoryFor(file) ? readText(this.#disk, this.path(file)) : undefined;
  }

  /** Replaces a file, or removes it if `text` is undefined. Writes take effect in order. Rejects with the system's error. */
  write(file: StateFile, text: string | undefined): Promise<void> {
    if (!this.#hasDirectoryFor(file)) return Promise.resolve();
    const syncWriteCount = this.#syncWriteCounts.get(file);
    const isSuperseded = (): boolean => this.#syncWriteCounts.get(file) !== syncWriteCount;
    const run = async (): Promise<void> => {
      try {
        for (const step of stepsToWrite(this.path(file), text)) {
          if (!isSuperseded()) await (this.#isBackground ? runInBackground(step) : runOnDisk(this.#disk, step));
        }
      } catch (error) {
        if (!isSuperseded()) throw error;
      }
    };
    const written = this.#queue.then(run);
    this.#queue = written.catch(() => {}); // The caller gets the error through `written`.
    return written;
  }

  /**
   * Like `write`, but does nothing if the file already has that content. It reads synchronously, so use it only at
   * startup.
   */
  async ensure(file: StateFile, text: string | undefined): Promise<void> {
    if (this.read(file) !== text) await this.write(file, text);
  }

  /**
   * Like `write`, but blocks, and supersedes pending writes of the file. Use it only at shutdown or before the member
   * has data.
   */
  writeNow(file: StateFile, text: string | undefined): void {
    if (!this.#hasDirectoryFor(file)) return;
    const path = this.path(file);
    this.#syncWriteCounts.set(file, (this.#syncWriteCounts.get(file) ?? 0) + 1);
    // Without its temporary file, a rename that is already in the thread pool fails.
    runNow(this.#disk, [{ kind: "remove", path: `${path}.tmp` }, ...stepsToWrite(path, text, `${path}.now.tmp`)]);
  }

  /** Resolves when the writes that were begun so far have ended. */
  settled(): Promise<void> {
    return this.#queue;
  }

  /**
   * Moves a corrupt database out of the way. An existing `db.damaged` may be an operator's, so it is never replaced.
   * @returns the new path, or undefined if there is no database.
   */
  setDatabaseAside(): string | undefined {
    const { database, snapshots } = this.places;
    const disk = this.#disk;
    if (!disk.exists(database)) return undefined;
    const target = disk.exists(corruptPath(database)) ? latestCorruptPath(database) : corruptPath(database);
    this.removeDatabase(target);
    const targets = databaseFilesOf(target);
    for (const [at, path] of databaseFilesOf(database).entries()) {
      if (!disk.exists(path)) continue;
      disk.rename(path, targets[at] as string);
      // The database must not come back without its SQLite log.
      disk.syncDirectory(snapshots);
    }
    return target;
  }

  /** Deletes a database in the member's directory, with SQLite's files beside it. */
  removeDatabase(path: string): void {
    for (const file of databaseFilesOf(path)) {
      if (this.#disk.exists(file)) runNow(this.#disk, stepsToWrite(file, undefined));
    }
  }

  /** `setMemberAside` was interrupted. What it has not moved yet may look like a valid log, and must not be opened. */
  get isHalfMoved(): boolean {
    return this.#disk.exists(join(this.places.snapshots, setAsideStagingName));
  }

  /**
   * Moves the log and the database into subdirectories, since each may be on a volume of its own.
   * @returns the subdirectories that it has completed.
   */
  setMemberAside(wallMs: number): readonly string[] {
    const { snapshots, log, database } = this.places;
    assert(log !== undefined, "the log is on this disk");
    const disk = this.#disk;
    const segments = (disk.exists(log) ? disk.list(log) : []).filter((name) => name.endsWith(".wal"));
    // The state file `logOutdated` says that the log must not be used again. It has to be moved even without a log.
    if (segments.length === 0 && !disk.exists(database) && !this.has("logOutdated") && !this.isHalfMoved) return [];
    const states = (Object.keys(stateFiles) as StateFile[]).filter((file) => stateFiles[file].describes === "member");
    const memberFileNames = [...databaseFilesOf(database), ...states.map((file) => this.path(file))].map((path) =>
      basename(path),
    );
    // Operators are advised to delete the subdirectory, so their own files must not end up in it.
    const files = disk.list(snapshots).filter((name) => memberFileNames.includes(name));
    const name = `lost-${new Date(wallMs).toISOString().replaceAll(/[-:]/g, "")}`;
    // The database's staging directory is created first and renamed last, so its presence marks an unfinished move.
    this.#makeStagingDirectory(snapshots);
    const hasLog = segments.length > 0 || disk.exists(join(log, setAsideStagingName));
    return [...(hasLog ? [this.#move(log, segments, name)] : []), this.#move(snapshots, files, name)];
  }

  #hasDirectoryFor(file: StateFile): boolean {
    return this.places[stateFiles[file].base] !== undefined;
  }

  #makeStagingDirectory(directory: string): string {
    const stage = join(directory, setAsideStagingName);
    this.#disk.makeDirectory(stage);
    if (this.#disk instanceof RealDisk) inheritOwner(stage);
    this.#disk.syncDirectory(directory);
    return stage;
  }

  #move(directory: string, files: readonly string[], name: string): string {
    const stage = this.#makeStagingDirectory(directory);
    for (const file of files) this.#disk.rename(join(directory, file), join(stage, file));
    this.#disk.syncDirectory(stage);
    this.#disk.syncDirectory(directory);
    this.#disk.rename(stage, join(directory, name));
    this.#disk.syncDirectory(directory);
    return join(directory, name);
  }
}

/** The files of a member that is known only by the path of its database. */
export function memberFilesOf(database: string, log?: string): MemberFiles {
  const basePath = dirname(database);
  return new MemberFiles({ member: basePath, snapshots: basePath, database, log }, new RealDisk());
}
