import { closeSync, fstatSync, openSync, statSync } from "node:fs";
import type { Clock, Logger, Timer } from "@quorate/common";
import { loadSystemCalls, type SystemCalls } from "./system-calls.js";

// POSIX, with the values that Linux, macOS and the BSDs share.
const [protRead, mapShared] = [1, 1];
/** The file is mapped in parts of this size, so that only the last one is mapped again when it grows. */
const mappingBytes = 67_108_864;
/** How often the file is checked for growth or replacement. */
const refreshIntervalMs = 1000;

type Mapping = { address: number; bytes: number };

/**
 * Implements `--memory-mlock`: keeps a file in the page cache, so that reads never wait for the disk. Locked pages stay
 * resident for every reader, so it is enough to map the file here and lock the mapping. `mlockall` would crash the
 * process, because V8 releases pages in a way that fails for locked ones.
 */
export class MemoryLockedFile {
  readonly #path: string;
  readonly #ports: Readonly<{ clock: Clock; logger: Logger }>;
  readonly #map: ReturnType<SystemCalls["call"]>;
  readonly #unmap: ReturnType<SystemCalls["call"]>;
  readonly #lockAsync: ReturnType<SystemCalls["callAside"]>;
  readonly #lockSync: ReturnType<SystemCalls["call"]>;
  /**
   * Stays open while this process reads the file: closing any descriptor drops all its POSIX locks, including SQLite's.
   */
  #descriptor: number;
  #mappings: Mapping[] = [];
  #timer: Timer | undefined;
  #isPartlyUnlocked = false;
  #isStopped = false;

  private constructor(path: string, ports: Readonly<{ clock: Clock; logger: Logger }>, system: SystemCalls) {
    this.#path = path;
    this.#ports = ports;
    this.#map = system.call("int64_t mmap(void *at, size_t length, int rights, int flags, int file, int64_t offset)");
    this.#unmap = system.call("int munmap(int64_t address, size_t length)");
    // `callAside` makes the call on another thread.
    this.#lockAsync = system.callAside("int mlock(int64_t address, size_t length)");
    this.#lockSync = system.call("int mlock(int64_t address, size_t length)");
    this.#descriptor = openSync(path, "r");
  }

  /**
   * Resolves when the whole file is in memory.
   * @throws with the system's code when there is not enough memory, or this process may not lock so much.
   */
  static async lock(path: string, ports: Readonly<{ clock: Clock; logger: Logger }>): Promise<MemoryLockedFile> {
    const file = new MemoryLockedFile(path, ports, loadSystemCalls());
    try {
      await file.#lockWholeFile();
    } catch (error) {
      file.stop();
      throw error;
    }
    file.#scheduleRefresh();
    return file;
  }

  /** Bytes that are locked. */
  get bytes(): number {
    return this.#mappings.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Unlocks and closes the file. Call it only after SQLite has closed the file. */
  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#release();
  }

  #release(): void {
    for (const { address, bytes } of this.#mappings.splice(0)) this.#unmap(address, bytes);
    closeSync(this.#descriptor);
  }

  #scheduleRefresh(): void {
    this.#timer = this.#ports.clock.after(refreshIntervalMs, () => void this.#refresh());
  }

  async #refresh(): Promise<void> {
    const fields = { path: this.#path };
    try {
      if (statSync(this.#path).ino !== fstatSync(this.#descriptor).ino) {
        const descriptor = openSync(this.#path, "r");
        this.#release();
        this.#descriptor = descriptor;
      }
      await this.#lockWholeFile();
      if (this.#isPartlyUnlocked) this.#ports.logger.info("the whole database is kept in memory again", fields);
      this.#isPartlyUnlocked = false;
    } catch (error) {
      // The member still serves, only more slowly. Warn once until the file is fully locked again.
      if (!this.#isPartlyUnlocked)
        this.#ports.logger.warn("not all of the database can be kept in memory", { ...fields, error });
      this.#isPartlyUnlocked = true;
    }
    if (!this.#isStopped) this.#scheduleRefresh();
  }

  /** Maps and locks the new parts of the file, and unmaps those beyond its end. */
  async #lockWholeFile(): Promise<void> {
    const { size } = fstatSync(this.#descriptor);
    const count = Math.ceil(size / mappingBytes);
    for (const { address, bytes } of this.#mappings.splice(count)) this.#unmap(address, bytes);
    for (let at = Math.max(0, this.#mappings.length - 1); at < count; at++) {
      const bytes = Math.min(mappingBytes, size - at * mappingBytes);
      const old = this.#mappings[at];
      if (old?.bytes === bytes) continue;
      const address = this.#map(null, bytes, protRead, mapShared, this.#descriptor, at * mappingBytes);
      try {
        await this.#lock(address, bytes);
      } catch (error) {
        this.#unmap(address, bytes);
        throw error;
      }
      if (this.#isStopped) return void this.#unmap(address, bytes);
      this.#mappings[at] = { address, bytes };
      if (old !== undefined) this.#unmap(old.address, old.bytes);
    }
  }

  /**
   * Locks on another thread, because that reads from disk. Its errno is lost, so a failure is repeated here to get it.
   */
  async #lock(address: number, bytes: number): Promise<void> {
    await this.#lockAsync(address, bytes).catch(() => void this.#lockSync(address, bytes));
  }
}
