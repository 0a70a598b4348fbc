import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { type LogIndex, silentLogger, silentMeter, RealClock } from "@quorate/common";
import { onTestFinished } from "vitest";
import { openWal, type Recovered, type Wal, type WalEntry, type WalOptions, type WalPorts } from "../src/index.js";
import { RealDisk } from "../src/real-disk.js";
import { crc32c } from "../src/crc32c.js";
import { putUint32, segmentHeaderBytes } from "../src/format.js";

/** The machine's clock. */
export const realClock = new RealClock();

/** An empty directory that goes away with the test. */
export function temporaryDirectory(): string {
  const directory = mkdtempSync(`${tmpdir()}/quorate-wal-`);
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

export function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

export function text(data: Uint8Array | undefined): string | undefined {
  return data === undefined ? undefined : new TextDecoder().decode(data);
}

export function buildEntry(index: number, data = `entry ${index}`): WalEntry {
  return { index: index as LogIndex, data: bytes(data) };
}

export function buildPorts(ports: Partial<WalPorts> = {}): WalPorts {
  const fatal = (error: Error): void => {
    throw error;
  };
  return { clock: realClock, logger: silentLogger, meter: silentMeter, disk: new RealDisk(), fatal, ...ports };
}

export function mustOpen(
  options: Partial<WalOptions> & { directory: string },
  ports: Partial<WalPorts> = {},
): Promise<{ wal: Wal; recovered: Recovered }> {
  return openWal({ metadata: bytes("metadata"), segmentBytesMax: 1 << 16, ...options }, buildPorts(ports));
}

/** Appends and waits. */
export function append(wal: Wal, entries: readonly WalEntry[], state?: string, mustSync = true): Promise<void> {
  return new Promise((resolve) =>
    wal.append({ entries, mustSync, ...(state === undefined ? {} : { state: bytes(state) }) }, resolve),
  );
}

export function saveSnapshot(wal: Wal, index: number, data: string): Promise<void> {
  return new Promise((resolve) => wal.saveSnapshot({ index: index as LogIndex, data: bytes(data) }, resolve));
}

/** `index=data` for each entry. */
export function shown(entries: readonly WalEntry[]): string[] {
  return entries.map((entry) => `${entry.index}=${text(entry.data)}`);
}

/** A segment whose writer has put another byte into the header, so that the checksum matches. */
export function writtenWith(segment: Uint8Array, at: number, value: number): Uint8Array {
  const written = segment.with(at, value);
  putUint32(written, segmentHeaderBytes - 4, crc32c(written, 0, segmentHeaderBytes - 4, 0));
  return written;
}
