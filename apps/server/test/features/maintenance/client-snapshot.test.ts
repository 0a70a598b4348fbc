import { silentLogger } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { ClientSnapshot } from "../../../src/features/maintenance/client-snapshot.js";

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
  it("lets other work run after every 256 KiB", async () => {
    const messagesAtTurns: number[] = [];
    let messages = 0;
    const turn = (run: () => void) =>
      setImmediate(() => {
        messagesAtTurns.push(messages);
        run();
      });
    const ports = { logger: silentLogger, turn };
    const snapshot = new ClientSnapshot(readyCopy(1024 * 1024), { storageVersion: "3.7.0" }, ports);
    while (!(await snapshot.next()).isLast) messages++;
    expect(messages).toBe(32);
    expect(messagesAtTurns).toEqual([8, 16, 24]);
  });
});
