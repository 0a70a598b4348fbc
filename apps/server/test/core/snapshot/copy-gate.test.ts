import { silentLogger } from "@quorate/common";
import type { Mvcc } from "@quorate/mvcc";
import { describe, expect, it, vi } from "vitest";
import { CopyGate } from "../../../src/core/snapshot/copy-gate.js";

const mebibyte = 2 ** 20;
const sizeBytes = 80 * mebibyte;
const noSpace = { fault: { code: "mvcc/no-space" } };

/** Over a store that has no space for a copy. */
function open() {
  const live = { sizeBytes, readBytes: 0, verified: Promise.resolve(), close: vi.fn() };
  const mvcc = { liveBackup: async () => live, backup: () => Promise.reject(noSpace) };
  return { gate: new CopyGate(mvcc as unknown as Mvcc, silentLogger), live };
}

describe("the gate for copies of the database", () => {
  it("gives a peer the file itself, and tries a copy after an unfinished transfer or a failed verification", async () => {
    const { gate, live } = open();
    const ask = (isVerifiedFirst = false) => gate.forPeer(new AbortController().signal, { isVerifiedFirst });
    expect(await ask()).toBe(live);
    await expect(ask()).rejects.toMatchObject(noSpace);
    expect(await ask()).toBe(live);
    live.readBytes = sizeBytes;
    expect(await ask(true)).toBe(live);
    live.verified = Promise.reject(new Error("corrupt"));
    await expect(ask(true)).rejects.toMatchObject(noSpace);
  });

  it("lets go of the file before its member stops", async () => {
    const { gate, live } = open();
    const ask = () => gate.forPeer(new AbortController().signal, { isVerifiedFirst: false });
    live.readBytes = sizeBytes;
    await ask();
    gate.releaseFile();
    expect(live.close).toHaveBeenCalled();
    await expect(ask()).rejects.toMatchObject(noSpace);
  });
});
