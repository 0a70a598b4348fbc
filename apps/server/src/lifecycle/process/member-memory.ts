import { accessSync, constants, statfsSync, statSync } from "node:fs";
import type { MemoryOptions } from "@quorate/core/contract";
import type { Config } from "../../config/config.js";
import { resizable } from "../../config/memory-budget.js";
import { bootstrapFailed, type StartFailure } from "../../failure/start-failure.js";
import { reasonOf } from "../../failure/system-error.js";

/** The `statfs` types of tmpfs and ramfs, whose files count against the cgroup. */
const memoryFileSystems = [0x01021994, 0x858458f6];

/**
 * The block file is the on-disk extension of the store's block cache. @returns why its directory, `--block-file-dir`,
 * cannot be used.
 */
export function checkBlockFile({ blockFile: { directory, bytesMax } }: Config): StartFailure | undefined {
  if (directory === undefined || bytesMax === 0) return undefined;
  try {
    if (!statSync(directory).isDirectory()) return bootstrapFailed(`--block-file-dir ${directory} is not a directory`);
    accessSync(directory, constants.W_OK);
    return undefined;
  } catch (error) {
    return bootstrapFailed(`cannot use --block-file-dir ${directory}: ${reasonOf(error)}`);
  }
}

/**
 * The member's view of the memory budget. A block file on an in-memory file system is limited to the block cache's
 * size.
 */
export function memoryOptionsOf({ memory, blockFile }: Config, memberDirectory: string): MemoryOptions {
  const bytesMax = isInMemory(blockFile.directory ?? memberDirectory) ? memory.blockCacheBytes : blockFile.bytesMax;
  const options = { ...memory, blockFile: { ...blockFile, bytesMax: Math.min(bytesMax, blockFile.bytesMax) } };
  // These shares change with the container's memory limit, so they are read through getters instead of being copied.
  for (const name of resizable) Object.defineProperty(options, name, { get: () => memory[name] });
  return options;
}

function isInMemory(directory: string): boolean {
  try {
    return memoryFileSystems.includes(statfsSync(directory).type);
  } catch {
    return false; // opening the database reports what is wrong with its directory
  }
}
