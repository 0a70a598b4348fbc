import { copyFileSync, existsSync, mkdirSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import type { Clock, MemberId } from "@quorate/common";
import { SimulatedDatabaseDisk } from "./simulated-database-disk.js";
import { SimulatedDisk } from "./simulated-disk.js";
import type { SimulatedIncarnation } from "./simulated-incarnation.js";
import type { SimulatedRandom } from "./simulated-random.js";

/** The log indexes up to which a database has written its file, and up to which it has reported that as durable. */
export type DatabaseProgress = Readonly<{ flushed: number; durable: number }>;

type DatabaseCopy = Readonly<{ directory: string; flushed: number }>;

const databaseFiles = ["db", "db-wal"];

/**
 * The state that outlives a member's process: the simulated disk, and the real directory of the files that the database
 * opens itself. A power loss may revert those files to a saved copy, but to none older than the database's durable
 * index.
 */
export class SimulatedMachine {
  readonly member: MemberId;
  disk: SimulatedDisk;
  readonly databaseDisk = new SimulatedDatabaseDisk((run) => this.life?.enter(run));
  readonly random: SimulatedRandom;
  /** The database directory of the current or the next process. */
  directory: string;
  /** The process that currently runs on this machine, if any. */
  life: SimulatedIncarnation | undefined;
  /** The range from which the duration of each sync is drawn uniformly. */
  syncMs: Readonly<{ min: number; max: number }> = { min: 0, max: 0 };
  readonly #root: string;
  readonly #onPowerLoss: () => void;
  readonly #ports: { clock: Clock };
  /** Counts the directories created so far, to give each a new name. */
  #directories = 0;
  #abandonedDirectories: string[] = [];
  #copies: DatabaseCopy[] = [];
  /** The highest log index that the database has reported as durable. */
  #durable = 0;

  constructor(
    // `root` is the real directory for database files. `onDark` is called when the machine loses power.
    options: { member: MemberId; root: string; onDark: () => void },
    ports: { clock: Clock; random: SimulatedRandom },
  ) {
    this.member = options.member;
    this.random = ports.random;
    this.#root = options.root;
    this.#onPowerLoss = options.onDark;
    this.#ports = ports;
    this.directory = this.#newDirectory();
    this.disk = this.#newDisk();
  }

  /** Saves a copy of the database files, to which a power loss may revert. Call it when no write is in progress. */
  note(progress: DatabaseProgress): void {
    this.#durable = Math.max(this.#durable, progress.durable);
    const directory = this.#newDirectory();
    copyFiles(this.directory, directory, (name) => databaseFiles.includes(name));
    this.#copies.push({ directory, flushed: progress.flushed });
    this.#dropCopies((copy) => copy.flushed < this.#durable);
  }

  /**
   * Prepares the database files that the next process will find. Call it at the moment of the crash.
   * @param progress the database's progress, or undefined if it was not open.
   */
  loseDatabase(kind: "process" | "power", progress: DatabaseProgress | undefined): void {
    this.#durable = Math.max(this.#durable, progress?.durable ?? 0);
    const possible = kind === "power" ? this.#copies.filter(({ flushed }) => flushed >= this.#durable) : [];
    const chosen = this.random.pick([undefined, ...possible]);
    const directory = this.#newDirectory();
    copyFiles(this.directory, directory, (name) => chosen === undefined || !databaseFiles.includes(name));
    if (chosen !== undefined) copyFiles(chosen.directory, directory, () => true);
    this.#abandonedDirectories.push(this.directory);
    this.directory = directory;
    if (kind === "power") this.#dropCopies(() => true);
  }

  /** Applies the effects of a crash to the simulated disk. */
  crashDisk(kind: "process" | "power"): void {
    if (kind === "power") this.disk.crash();
    else this.disk.killProcess();
  }

  /** Deletes the database directories of crashed processes. */
  sweep(): void {
    for (const directory of this.#abandonedDirectories.splice(0)) rmSync(directory, { recursive: true, force: true });
  }

  /** Records a graceful stop. The database is durable, so a later power loss cannot revert it. */
  stopped(): void {
    this.#dropCopies(() => true);
    this.disk.killProcess();
  }

  /** Replaces the disk and the database directory with empty ones. */
  wipe(): void {
    this.disk = this.#newDisk();
    this.directory = this.#newDirectory();
    this.#durable = 0;
    this.#dropCopies(() => true);
  }

  #newDisk(): SimulatedDisk {
    const { clock } = this.#ports;
    // Disk callbacks go to the current process. The disk itself drops those of a process that has ended.
    const processClock: Clock = {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs(),
      after: (delayMs, run) => clock.after(delayMs, () => this.life?.enter(run)),
    };
    const random = this.random.fork();
    const syncMs = (): number => this.syncMs.min + random.fraction() * (this.syncMs.max - this.syncMs.min);
    return new SimulatedDisk(
      { syncMs, onDark: this.#onPowerLoss },
      { clock: processClock, random: this.random.fork() },
    );
  }

  #dropCopies(isDropped: (copy: DatabaseCopy) => boolean): void {
    for (const copy of this.#copies) if (isDropped(copy)) rmSync(copy.directory, { recursive: true, force: true });
    this.#copies = this.#copies.filter((copy) => !isDropped(copy));
  }

  #newDirectory(): string {
    this.#directories += 1;
    const directory = join(this.#root, `${this.member.toString(16)}-${this.#directories}`);
    mkdirSync(directory, { recursive: true });
    return directory;
  }
}

function copyFiles(from: string, to: string, isWanted: (name: string) => boolean): void {
  if (!existsSync(from)) return;
  for (const name of readdirSync(from).sort()) {
    // SQLite rebuilds its WAL index (the -shm file), and a copy of one that is in use would be invalid.
    if (name.endsWith("-shm") || !isWanted(name)) continue;
    const path = join(from, name);
    if (statSync(path).isFile()) copyFileSync(path, join(to, name));
  }
}
