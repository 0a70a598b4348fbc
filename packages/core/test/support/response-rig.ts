import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LogIndex, Term } from "@quorate/common";
import type { KeyRange } from "@quorate/mvcc";
import { openMemberStore } from "@quorate/mvcc/internal";
import { SimulatedClock } from "@quorate/testkit";
import { expect, onTestFinished } from "vitest";
import type { FromCore } from "../../src/contract/core-link.js";
import { type ResponseBounds, responseBoundsMax, schedulingOf } from "../../src/contract/core-options.js";
import { PendingRequests } from "../../src/contract/pending-requests.js";
import type { MemoryPressure } from "../../src/contract/process-ports.js";
import { ResponsePacer } from "../../src/respond/pacer.js";
import { ResponseMemory } from "../../src/respond/response-memory.js";
import { Scheduler } from "../../src/schedule/scheduler.js";

export const everything: KeyRange = { kind: "span", start: Buffer.from("\0"), end: undefined };
export const nothingHeld = { bytes: 0, fileUses: [] };

/** What a client has received. `outcome` is "done", the code of an error, or undefined while the call is open. */
type Received = { messages: Buffer[]; announcedBytes?: number; outcome?: string };

/** The parts that send responses, on a real store and a simulated clock. Chunks have 4 KiB. */
export function buildResponses(bounds: Partial<ResponseBounds> = {}) {
  const clock = new SimulatedClock();
  const ports = {
    clock,
    turn: (run: () => void) => void clock.after(0, run),
    fatal: (error: Error) => expect.unreachable(error.stack),
  };
  const directory = mkdtempSync(join(tmpdir(), "quorate-responses-"));
  const mvcc = openMemberStore({ path: join(directory, "db"), storeThread: false, checks: false }, ports);
  onTestFinished(() => mvcc.close().finally(() => rmSync(directory, { recursive: true })));

  const calls = Array.from({ length: 10 }, (): Received => ({ messages: [] }));
  const received = (serial: number) => calls[serial] as Received;
  const requests = new PendingRequests((message: FromCore) => {
    if (!("serial" in message)) return;
    const call = received(message.serial);
    expect(call.outcome, "nothing follows the end of a call").toBeUndefined();
    if (message.kind === "fail") return void Object.assign(call, { outcome: message.fault.code });
    if (message.parts.length > 0) call.messages.push(Buffer.concat(message.parts));
    if (message.kind === "response-part") call.announcedBytes ??= message.remainingBytes;
    const isLast = message.kind === "reply" || (message.kind === "chunk" ? message.last : message.remainingBytes === 0);
    if (isLast) call.outcome = "done";
  });
  const gauge = { pressure: "none" as MemoryPressure, unsentBytes: 0 };
  const memory = new ResponseMemory(
    { memory: { ...responseBoundsMax, chunkBytes: 4096, ...bounds } },
    { memoryGauge: { pressure: () => gauge.pressure, unsentBytes: () => gauge.unsentBytes, allocated: () => {} } },
  );
  const scheduler = new Scheduler(schedulingOf({}), { ...ports, recordWait: () => {} });
  const pacer = new ResponsePacer({ memory, scheduler, mvcc, waits: undefined }, ports);

  /** Writes the keys "k000", "k001" and so on in one revision. Each value has 1,000 bytes, and repeats its key. */
  const fill = (count: number, mark = "old"): string[] => {
    const transaction = mvcc.begin({ index: (mvcc.applied.index + 1) as LogIndex, term: 1 as Term });
    const values = Array.from({ length: count }, (_, i) => {
      const key = `k${String(i).padStart(3, "0")}`;
      const value = Buffer.alloc(1000, `${mark} ${key} `);
      transaction.put({ key: Buffer.from(key), value, lease: undefined });
      return value.toString();
    });
    transaction.commit();
    return values;
  };
  /** Lets simulated time pass, and real time too, because spill files are on a real disk. */
  const until = (isDone: () => boolean) => expect.poll(() => clock.advance(1).then(isDone), { interval: 0 }).toBe(true);
  /** Asks for the next chunk, and waits for it or for the end of the call. */
  const pull = async (serial: number): Promise<void> => {
    const call = received(serial);
    const { length } = call.messages;
    requests.pull(serial);
    await until(() => call.messages.length > length || call.outcome !== undefined);
  };
  const readToEnd = async (serial: number): Promise<Received> => {
    while (received(serial).outcome === undefined) await pull(serial);
    return received(serial);
  };
  /** An open snapshot is a "reader" of the database file. */
  const held = () => ({
    bytes: memory.heldBytes,
    fileUses: [...new Set(mvcc.owner.fileUses.map(({ kind }): string => kind))],
  });
  const responses = { requests, memory, pacer };
  return {
    ...responses,
    responses,
    ports,
    clock,
    mvcc,
    scheduler,
    gauge,
    fill,
    received,
    until,
    pull,
    readToEnd,
    held,
  };
}
