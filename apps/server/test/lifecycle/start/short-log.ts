import { rmSync } from "node:fs";
import { join } from "node:path";
import { RealClock, silentLogger, silentMeter } from "@quorate/common";
import { openWal } from "@quorate/wal";
import { expect } from "vitest";

/** Shortens the log of a stopped member, so that it cannot rebuild the database. */
export async function dropEntries(data: string): Promise<void> {
  const options = { directory: join(data, "member/wal"), metadata: new Uint8Array(0), lock: false };
  const ports = { clock: new RealClock(), logger: silentLogger, meter: silentMeter };
  const { wal, recovered } = await openWal(options, ports);
  await wal.close();
  rmSync(options.directory, { recursive: true });
  const short = await openWal({ ...options, metadata: recovered.metadata, segmentBytesMax: 65_536 }, ports);
  const { snapshot: reset, entries, state } = recovered;
  expect(reset).toBeDefined();
  await new Promise<void>((done) => short.wal.append({ reset, entries, state, mustSync: true }, done));
  await short.wal.close();
}
