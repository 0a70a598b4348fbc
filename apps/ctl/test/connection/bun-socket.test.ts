import { afterEach, describe, expect, it, vi } from "vitest";
import { openBunSocket } from "../../src/connection/bun-socket.js";

afterEach(() => vi.unstubAllGlobals());

describe("the socket of the single file", () => {
  it("keeps in order what the system takes in parts, and ends after the last byte", async () => {
    const taken: string[] = [];
    let drain = () => {};
    const native = {
      setNoDelay: () => {},
      setKeepAlive: () => {},
      end: () => taken.push("end"),
      write(bytes: Buffer) {
        taken.push(bytes.toString("latin1", 0, 2));
        return Math.min(bytes.length, 2);
      },
    };
    vi.stubGlobal("Bun", {
      async connect({ socket }: { socket: { drain(): void } }) {
        drain = socket.drain;
        return native;
      },
    });
    const socket = await openBunSocket({ host: "127.0.0.1", port: 1 });
    const written = vi.fn();
    socket?.write(Buffer.from("abc"));
    socket?.write(Buffer.from("def"), written);
    socket?.end();
    await Promise.resolve();
    expect([taken, written.mock.calls.length]).toEqual([["ab", "c", "de"], 0]);
    drain();
    await Promise.resolve();
    expect([taken, written.mock.calls.length]).toEqual([["ab", "c", "de", "f", "end"], 1]);
  });
});
