import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { Socket } from "node:net";
import { createListener, type Listener, systemPorts } from "@quorate/transport";
import type { Meter } from "@quorate/common";
import { afterEach, describe, expect, it, vi } from "vitest";
import type { Harness } from "../support/harness.js";
import { harnesses } from "../support/harnesses.js";
import { encodeRequest, pathOf } from "../support/method-codec.js";
import { RawClient } from "../support/raw-client.js";

const mustStart = harnesses();
const ending: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const end of ending.splice(0).reverse()) await end();
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

/** Counts what is recorded, by the metric's name. */
function countingMeter(): { meter: Meter; counts: Map<string, number> } {
  const counts = new Map<string, number>();
  const count = (name: string) => (): void => {
    counts.set(name, (counts.get(name) ?? 0) + 1);
  };
  const meter: Meter = {
    counter: ({ name }) => ({ add: count(name) }),
    gauge: ({ name }) => ({ set: count(name) }),
    histogram: ({ name }) => ({ record: count(name) }),
  };
  return { meter, counts };
}

/** Counts what the log does to its disk. */
function countDisk(harness: Harness): Record<string, number> {
  const counts: Record<string, number> = {};
  harness.disk.failWhen(({ kind }) => {
    counts[kind] = (counts[kind] ?? 0) + 1;
    return undefined;
  });
  return counts;
}

async function serve(harness: Harness): Promise<{ listener: Listener; clients: RawClient[] }> {
  const listener = createListener({ services: harness.services, accepts: "grpcOnly" }, systemPorts());
  ending.push(() => listener.stop({ graceMs: 0 }));
  const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
  const clients = [await RawClient.connected(port), await RawClient.connected(port)];
  ending.push(() => clients.forEach((client) => void client.close()));
  await until(harness, () => clients.every(({ frames }) => frames.length >= 2));
  return { listener, clients };
}

/** Lets sockets and the member work until something is so. */
async function until(harness: Harness, isSo: () => boolean): Promise<void> {
  for (let turns = 0; !isSo(); turns++) {
    if (turns > 100_000) throw new Error("it does not come");
    await harness.settle();
  }
}

describe("the puts of one turn", () => {
  it.each([
    { puts: 1, syncs: 1 },
    { puts: 10, syncs: 1 },
    // The disk begins with the first hundred while the rest is read, and does that with its second sync.
    { puts: 200, syncs: 2 },
  ])(
    "$puts on each of two connections take few syncs ($syncs), one write to each socket and one flush",
    async ({ puts, syncs }) => {
      const { meter, counts } = countingMeter();
      // The write window is as wide as after a few rounds of such a load.
      const harness = await mustStart({ meter, options: { scheduling: { writeWindowMs: 8 } } });
      await harness.advance(1000);
      const { clients } = await serve(harness);
      const disk = countDisk(harness);
      counts.clear();
      for (const client of clients) client.frames.length = 0;
      const messages = Array.from({ length: puts }, (_, i) => encodeRequest("KV/Put", { key: `k${i}`, value: "v" }));
      const streamed = vi.spyOn(Socket.prototype, "write");
      const bare = vi.spyOn(fs, "writeSync");
      syncBuiltinESMExports();
      for (const client of clients) client.callAll(pathOf("KV/Put"), messages);
      // Both connections are read before the member has its turn: the loop below is what gives it one.
      for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
      await until(harness, () =>
        clients.every(({ frames }) => frames.filter((name) => name.startsWith("HEADERS")).length === 2 * puts),
      );
      const byServer = streamed.mock.contexts.filter((socket) =>
        Boolean((socket as Socket & { server?: unknown }).server),
      );
      await harness.advance(550); // no entry comes after the last sync: the commit index is written alone, and nobody waits for that
      expect({ writes: disk.write, syncs: disk.sync, counted: counts.get("wal.sync.duration") }).toEqual({
        writes: syncs + 1,
        syncs,
        counted: syncs,
      });
      const sockets = bare.mock.calls.map(([descriptor]) => descriptor);
      expect([sockets.length, new Set(sockets).size, byServer.length]).toEqual([2, 2, 0]);
      const answered = bare.mock.results.reduce((sum, { value }) => sum + value, 0);
      // Three heads of frames, the header of the answer, and a byte or two for each header block after the first.
      // The first trailers of a connection also spell out the 15 bytes of an empty grpc-message.
      expect(answered).toBeLessThanOrEqual(2 * (55 + 64 * puts));
      for (const { frames } of clients) {
        const own = frames.filter((name) => !name.endsWith(" 0"));
        expect(own.length).toBe(3 * puts); // head, message, trailers
        expect(frames.length - own.length).toBeLessThanOrEqual(1);
      }
      await harness.advance(200);
      expect(counts.get("mvcc.flush.duration")).toBe(1);
    },
  );
});
