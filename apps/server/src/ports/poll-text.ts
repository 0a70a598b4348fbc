import { closeSync, existsSync, openSync, readSync } from "node:fs";
import { type ReadText, readText } from "@quorate/common/internal";

/** The files of /proc and cgroups that the kernel regenerates for each read at offset 0. `cgroup.procs` is not one. */
const polledName = /\/(schedstat|status|cpu\.(max|stat|cfs_\w+)|memory\.(max|high|stat|limit_in_bytes))$/;
/** The limit on open descriptors. Beyond it, files are opened for each read. */
export const keptFilesMax = 16;
const textBytesMax = 4096;

/** @returns a `readText` that keeps the kernel's counters and limits open, because opening one costs more than reading it. */
export function createPoller(): ReadText {
  const descriptors = new Map<string, number>();
  const buffer = Buffer.allocUnsafeSlow(textBytesMax);
  return (path) => {
    let descriptor = descriptors.get(path);
    try {
      if (descriptor === undefined) {
        if (!existsSync(path)) return undefined;
        if (descriptors.size >= keptFilesMax || !polledName.test(path)) return readText(path);
        descriptor = openSync(path, "r");
        descriptors.set(path, descriptor);
      }
      const length = readSync(descriptor, buffer, 0, textBytesMax, 0);
      return length < textBytesMax ? buffer.toString("latin1", 0, length) : readText(path);
    } catch {
      // No descriptor is left, or the cgroup's controller has been disabled. The next call opens the file again.
      if (descriptor !== undefined) closeSync(descriptor);
      descriptors.delete(path);
      return undefined;
    }
  };
}

/** Each thread has its own poller and descriptors. */
export const pollText = createPoller();
