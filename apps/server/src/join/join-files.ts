import { join } from "node:path";
import type { Disk } from "@quorate/common";

type Directories = Readonly<{ member: string; snapshots: string; log: string }>;

/** Exists from before a joining member has a log until it votes. The Helm chart's start script knows this name. */
const markerName = "joining";
/** Receives the files of a replaced member, and is renamed when it has them all. */
const stageName = "lost.part";
/** A leader has found that the log lacks entries which this member once acknowledged. A start cannot see that. */
const outdatedName = "log-outdated";

/** What a join keeps in a member's directories, which exist and are locked. Every step is durable when it returns. */
export class JoinFiles {
  readonly #directories: Directories;
  readonly #marker: string;
  readonly #disk: Disk;

  constructor(directories: Directories, disk: Disk) {
    this.#directories = directories;
    this.#marker = join(directories.member, markerName);
    this.#disk = disk;
  }

  /** Tells a learner that is to promote itself from one that an operator has added. */
  get isJoining(): boolean {
    return this.#disk.exists(this.#marker);
  }

  /** `setAside` was interrupted. What it has not moved yet may look like a valid log, and must not be opened. */
  get isSettingAside(): boolean {
    return this.#disk.exists(join(this.#directories.snapshots, stageName));
  }

  get isLogOutdated(): boolean {
    return this.#disk.exists(join(this.#directories.snapshots, outdatedName));
  }

  setLogOutdated(isOutdated: boolean): void {
    if (isOutdated === this.isLogOutdated) return;
    const path = join(this.#directories.snapshots, outdatedName);
    if (isOutdated) this.#disk.open(path, "create").close();
    else this.#disk.remove(path);
    this.#disk.syncDirectory(this.#directories.snapshots);
  }

  markJoining(): void {
    if (!this.isJoining) this.#disk.open(this.#marker, "create").close();
    this.#disk.syncDirectory(this.#directories.member);
  }

  markJoined(): void {
    if (!this.isJoining) return;
    this.#disk.remove(this.#marker);
    this.#disk.syncDirectory(this.#directories.member);
  }

  /**
   * Moves the log and the database into subdirectories, since each may be on a volume of its own.
   * @returns the subdirectories that it has completed.
   */
  setAside(wallMs: number): readonly string[] {
    const { snapshots, log } = this.#directories;
    const segments = this.#disk.list(log).filter((name) => name.endsWith(".wal"));
    // This leaves out earlier copies, lost+found, and the history of repairs, which describes the disk.
    const files = this.#disk.list(snapshots).filter((name) => !name.startsWith("lost") && name !== "db.integrity");
    if (segments.length === 0 && !files.includes("db") && !this.isLogOutdated && !this.isSettingAside) return [];
    const name = `lost-${new Date(wallMs).toISOString().replaceAll(/[-:]/g, "")}`;
    // The database's stage is created first and renamed last, so it marks the whole move.
    this.#makeStage(snapshots);
    const hasLog = segments.length > 0 || this.#disk.exists(join(log, stageName));
    return [...(hasLog ? [this.#move(log, segments, name)] : []), this.#move(snapshots, files, name)];
  }

  #makeStage(directory: string): string {
    const stage = join(directory, stageName);
    this.#disk.makeDirectory(stage);
    this.#disk.syncDirectory(directory);
    return stage;
  }

  #move(directory: string, files: readonly string[], name: string): string {
    const stage = this.#makeStage(directory);
    for (const file of files) this.#disk.rename(join(directory, file), join(stage, file));
    this.#disk.syncDirectory(stage);
    this.#disk.syncDirectory(directory);
    this.#disk.rename(stage, join(directory, name));
    this.#disk.syncDirectory(directory);
    return join(directory, name);
  }
}
