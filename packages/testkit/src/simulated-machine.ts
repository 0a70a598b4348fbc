import { copyFileSync, existsSync, mkdirSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import type { Clock, MemberId } from "@quorate/common";
import { SimulatedDatabaseDisk } from "./simulated-database-disk.js";
import { SimulatedDisk } from "./simulated-disk.js";
import type { SimulatedLife } from "./simulated-life.js";
import type { SimulatedRandom } from "./simulated-random.js";

/** The log indexes up to which a database has written its file, and up to which it has reported that as durable. */
export type DatabaseMark = Readonly<{ flushed: number; durable: number }>;

type Note = Readonly<{ directory: string; flushed: number }>;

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
  life: SimulatedLife | undefined;
  /** The range from which the duration of each sync is drawn uniformly. */
  syncMs: Readonly<{ min: number; max: number }> = { min: 0, max: 0 };
  readonly #root: string;
  readonly #onDark: () => void;
  readonly #ports: { clock: Clock };
  #directories = 0;
  #left: string[] = [];
  #notes: Note[] = [];
  #durable = 0;

  constructor(
    options: { member: MemberId; root: string; onDark: () => void },
    ports: { clock: Clock; random: SimulatedRandom },
  ) {
    this.member = options.member;
    this.random = ports.random;
    this.#root = options.root;
    this.#onDark = options.onDark;
    this.#ports = ports;
    this.directory = this.#newDirectory();
    this.disk = this.#newDisk();
  }

  /** Saves a copy of the database files, to which a power loss may revert. Call it when no write is in progress. */
  note(mark: DatabaseMark): void {
    this.#durable = Math.max(this.#durable, mark.durable);
    const directory = this.#newDirectory();
    copyFiles(this.directory, directory, (name) => databaseFiles.includes(name));
    this.#notes.push({ directory, flushed: mark.flushed });
    this.#dropNotes((note) => note.flushed < this.#durable);
  }

  /**
   * Prepares the database files that the next process will find. Call it at the moment of the crash.
   * @param mark the database's progress, or undefined if it was not open.
   */
  loseDatabase(kind: "process" | "power", mark: DatabaseMark | undefined): void {
    this.#durable = Math.max(this.#durable, mark?.durable ?? 0);
    const possible = kind === "power" ? this.#notes.filter(({ flushed }) => flushed >= this.#durable) : [];
    const chosen = this.random.pick([undefined, ...possible]);
    const directory = this.#newDirectory();
    copyFiles(this.directory, directory, (name) => chosen === undefined || !databaseFiles.includes(name));
    if (chosen !== undefined) copyFiles(chosen.directory, directory, () => true);
    this.#left.push(this.directory);
    this.directory = directory;
    if (kind === "power") this.#dropNotes(() => true);
  }

  /** Applies the effects of a crash to the simulated disk. */
  crashDisk(kind: "process" | "power"): void {
    if (kind === "power") this.disk.crash();
    else this.disk.killProcess();
  }

  /** Deletes the database directories of crashed processes. */
  sweep(): void {
    for (const directory of this.#left.splice(0)) rmSync(directory, { recursive: true, force: true });
  }

  /** Records a graceful stop. The database is durable, so a later power loss cannot revert it. */
  stopped(): void {
    this.#dropNotes(() => true);
    this.disk.killProcess();
  }

  /** Replaces the disk and the database directory with empty ones. */
  wipe(): void {
    this.disk = this.#newDisk();
    this.directory = this.#newDirectory();
    this.#durable = 0;
    this.#dropNotes(() => true);
  }

  #newDisk(): SimulatedDisk {
    const { clock } = this.#ports;
    // Disk callbacks go to the current process. The disk itself drops those of a process that has ended.
    const gated: Clock = {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs(),
      after: (delayMs, run) => clock.after(delayMs, () => this.life?.enter(run)),
    };
    const random = this.random.fork();
    const syncMs = (): number => this.syncMs.min + random.fraction() * (this.syncMs.max - this.syncMs.min);
    return new SimulatedDisk({ syncMs, onDark: this.#onDark }, { clock: gated, random: this.random.fork() });
  }

  #dropNotes(isDropped: (note: Note) => boolean): void {
    for (const note of this.#notes) if (isDropped(note)) rmSync(note.directory, { recursive: true, force: true });
    this.#notes = this.#notes.filter((note) => !isDropped(note));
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
