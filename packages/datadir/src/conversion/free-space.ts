import { type StatsFs, statfsSync } from "node:fs";
import { freeBytesOf } from "@quorate/common/internal";
import { DatadirError } from "../datadir-error.js";

/**
 * Left free when files are converted between etcd's and Quorate's formats, so that the member can still write its log.
 */
const reserveBytes = 16 * 1024 * 1024;

/**
 * Checks that a new file fits into a directory.
 * @param bytesAtMost an upper bound of its size.
 * @param measure gives a closer estimate. It is called only if the bound does not fit.
 * @throws DatadirError "datadir/no-space".
 */
export function checkFreeSpace(directory: string, bytesAtMost: number, measure = () => bytesAtMost): void {
  const fileSystemStats = statfsSync(directory);
  if (bytesAtMost + reserveBytes > (freeBytesOf(fileSystemStats) ?? Infinity))
    checkFits(directory, measure(), fileSystemStats);
}

/** The same for a known size, without blocking the thread. */
export async function checkFreeSpaceAsync(directory: string, bytes: number): Promise<void> {
  checkFits(directory, bytes, await process.getBuiltinModule("node:fs/promises").statfs(directory));
}

function checkFits(path: string, bytes: number, fileSystemStats: StatsFs): void {
  const [neededBytes, freeBytes] = [Math.ceil(bytes) + reserveBytes, freeBytesOf(fileSystemStats) ?? Infinity];
  if (neededBytes > freeBytes) throw new DatadirError({ code: "datadir/no-space", path, neededBytes, freeBytes });
}
