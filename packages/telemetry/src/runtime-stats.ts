import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { getHeapStatistics } from "node:v8";
import { readMemoryUsage } from "./memory-usage.js";

/** A snapshot of the process's resource usage. Sizes are in bytes. A value that the system does not report is 0. */
export type RuntimeStats = Readonly<{
  heapUsed: number;
  heapTotal: number;
  heapLimit: number;
  /** Outside of V8's heap: buffers and what native code has asked for. */
  external: number;
  resident: number;
  stack: number;
  threads: number;
  processors: number;
  /** Sockets, timers, requests to the file system and whatever else keeps the event loop busy. */
  activeResources: number;
  /** Undefined: no limit. */
  addressSpaceMax: number | undefined;
  networkIn: number;
  networkOut: number;
}>;

export function readRuntimeStats(): RuntimeStats {
  const { heapUsed, heapTotal, external, rss } = readMemoryUsage();
  const status = readText("/proc/self/status");
  const [networkIn, networkOut] = readNetwork(readText("/proc/self/net/netstat"));
  return {
    heapUsed,
    heapTotal,
    heapLimit: getHeapStatistics().heap_size_limit,
    external,
    resident: rss,
    stack: numberIn(status, /^VmStk:\s+(\d+) kB/m) * 1024,
    threads: numberIn(status, /^Threads:\s+(\d+)/m),
    processors: availableParallelism(),
    activeResources: process.getActiveResourcesInfo().length,
    addressSpaceMax: numberIn(readText("/proc/self/limits"), /^Max address space\s+(\d+)/m) || undefined,
    networkIn,
    networkOut,
  };
}

function readText(path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch {
    return ""; // not Linux: everything read from here is 0
  }
}

function numberIn(text: string, pattern: RegExp): number {
  return Number(pattern.exec(text)?.[1] ?? 0);
}

/**
 * Parses the bytes received and sent by the whole network namespace from `/proc/self/net/netstat`, which has a line of
 * names followed by a line of values.
 */
export function readNetwork(netstat: string): readonly [number, number] {
  const [names = [], numbers = []] = netstat
    .split("\n")
    .filter((line) => line.startsWith("IpExt:"))
    .map((line) => line.split(" "));
  const read = (name: string): number => Number(numbers[names.indexOf(name)] ?? 0);
  return [read("InOctets"), read("OutOctets")];
}
