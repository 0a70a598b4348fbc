import { type Clock, silentLogger } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { ClientSnapshot } from "../../src/maintenance/client-snapshot.js";

/** A copy whose chunks are all ready, so that nothing but the snapshot itself gives up the thread. */
function readyCopy(sizeBytes: number) {
  return {
    sizeBytes,
    async *chunks(bytes: number) {
      for (let at = 0; at < sizeBytes; at += bytes) yield new Uint8Array(Math.min(bytes, sizeBytes - at));
    },
    close() {},
  };
}

describe("a snapshot for a client that takes everything at once", () => {
  /** Each message of 32 KiB takes 0.125 ms, and the other work between two turns takes `otherMs`. */
  async function messagesAtTurnsOf(messageCount: number, otherMs: number): Promise<number[]> {
    const messagesAtTurns: number[] = [];
    let messages = 0;
    const clock = { monotonicMs: () => messages / 8 + messagesAtTurns.length * otherMs } as Clock;
    const turn = (run: () => void) =>
      setImmediate(() => {
        messagesAtTurns.push(messages);
        run();
      });
    const ports = { logger: silentLogger, clock, turn };
    const snapshot = new ClientSnapshot(readyCopy(messageCount * 32_768), { storageVersion: "3.7.0" }, ports);
    while (!(await snapshot.next()).isLast) messages++;
    expect(messages).toBe(messageCount);
    return messagesAtTurns;
  }

  it("lets other work run after every 256 KiB", async () => {
    expect(await messagesAtTurnsOf(32, 1)).toEqual([8, 16, 24]);
  });

  it("gets a quarter of a busy thread", async () => {
    expect(await messagesAtTurnsOf(100, 12)).toEqual([8, 40, 72]);
  });

  it("sends at most 4 MiB in one turn", async () => {
    expect(await messagesAtTurnsOf(300, 1000)).toEqual([8, 136, 264]);
  });
});
