import { silentLogger } from "@quorate/common";
import type { Backup, CopyProgram, LiveBackup } from "@quorate/mvcc";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it, vi } from "vitest";
import { CopyGate, type CopyPurpose } from "../../../src/core/snapshot/copy-gate.js";

const mebibyte = 2 ** 20;
const sizeBytes = 80 * mebibyte;
const noSpace = { fault: { code: "mvcc/no-space" } };

/** Over a database of 80 MiB, whose copy needs 106 MiB. A copy takes its space at once, and the test finishes it. */
function open(freeMiB: number | undefined) {
  const clock = new SimulatedClock();
  const disk = { freeMiB };
  const begun: { finish(): void; isOnDisk: boolean }[] = [];
  const write = (signal?: AbortSignal): Promise<Backup> =>
    new Promise((resolve, reject) => {
      const close = (): void => {
        file.isOnDisk = false;
      };
      const file = { isOnDisk: true, finish: () => resolve({ sizeBytes, close } as Backup) };
      begun.push(file);
      signal?.addEventListener("abort", () => {
        close();
        reject(signal.reason);
      });
    });
  const { promise: released, resolve: release } = Promise.withResolvers<void>();
  const live = { sizeBytes, readBytes: 0, verified: Promise.resolve(), released, close: vi.fn(release) };
  const mvcc = {
    liveBackup: async () => live as unknown as LiveBackup,
    backup: write,
    copy: (_: CopyProgram, signal?: AbortSignal) => write(signal),
    size: () => ({ totalBytes: 2 * sizeBytes, inUseBytes: sizeBytes }),
    headBytes: () => 0,
    uncompressedBytes: () => 5 * sizeBytes,
  };
  const onDisk = () => begun.map(({ isOnDisk }) => isOnDisk);
  const measureFreeBytes = async () =>
    disk.freeMiB && disk.freeMiB * mebibyte - onDisk().filter(Boolean).length * sizeBytes;
  const ports = { clock, logger: silentLogger, measureFreeBytes };
  const gate = new CopyGate({ state: { mvcc } }, { databasePath: "db" }, ports);
  /** Requests a copy, and returns when it has begun, waits or has failed. */
  const ask = async (purpose: CopyPurpose) => {
    const outcome = gate.backup(purpose, new AbortController().signal).catch((error: unknown) => error);
    await clock.advance(1);
    return { outcome };
  };
  const finish = async (at: number) => {
    begun[at]?.finish();
    await clock.advance(1);
  };
  return { gate, clock, disk, ask, finish, onDisk, live };
}

describe("the gate for copies of the database", () => {
  it.each(["peer", "backup", "client"] as const)("refuses one for a %s before it takes space", async (purpose) => {
    const { ask, onDisk } = open(105);
    expect(await (await ask(purpose)).outcome).toMatchObject(noSpace);
    expect(onDisk()).toEqual([]);
  });

  it("gives a peer the file itself, and tries a copy after an unfinished transfer or a failed verification", async () => {
    const { gate, live } = open(50);
    const ask = (isVerifiedFirst = false) => gate.forPeer(new AbortController().signal, { isVerifiedFirst });
    expect(await ask()).toBe(live);
    await expect(ask()).rejects.toMatchObject(noSpace);
    expect(await ask()).toBe(live);
    live.readBytes = sizeBytes;
    expect(await ask(true)).toBe(live);
    live.verified = Promise.reject(new Error("corrupt"));
    await expect(ask(true)).rejects.toMatchObject(noSpace);
  });

  it("ends a transfer of the file while the delayed checkpoint still fits", async () => {
    const { gate, live, clock, disk } = open(200); // The database has grown by 80 MiB.
    await gate.forPeer(new AbortController().signal, { isVerifiedFirst: false });
    await clock.advance(2000);
    expect(live.close).not.toHaveBeenCalled();
    disk.freeMiB = 170;
    await clock.advance(2000);
    expect(live.close).toHaveBeenCalledOnce();
  });

  it("sends the file from a nearly full disk while nothing is written", async () => {
    const { gate, live, clock } = open(5);
    live.sizeBytes = 2 * sizeBytes;
    await gate.forPeer(new AbortController().signal, { isVerifiedFirst: false });
    await clock.advance(2000);
    expect(live.close).not.toHaveBeenCalled();
  });

  it("lets go of the file before its member stops", async () => {
    const { gate, live } = open(50);
    const ask = () => gate.forPeer(new AbortController().signal, { isVerifiedFirst: false });
    live.readBytes = sizeBytes;
    await ask();
    gate.releaseFile();
    expect(live.close).toHaveBeenCalled();
    await expect(ask()).rejects.toMatchObject(noSpace);
  });

  it("counts a copy in etcd's format by its uncompressed size", async () => {
    const { gate } = open(400);
    await expect(gate.convert({} as CopyProgram, new AbortController().signal)).rejects.toMatchObject(noSpace);
    await gate.checkSpaceForPeer();
  });

  it.each([1000, undefined])("writes one at a time with %s MiB free, but a peer waits for no client", async (free) => {
    const { ask, finish, onDisk } = open(free);
    for (const purpose of ["client", "backup"] as const) await ask(purpose);
    expect(onDisk()).toHaveLength(1);
    for (const purpose of ["peer", "peer"] as const) await ask(purpose);
    expect(onDisk()).toHaveLength(2);
    await finish(0);
    expect(onDisk()).toHaveLength(2);
    await finish(1);
    await finish(2);
    expect(onDisk()).toEqual([true, true, true, true]);
  });

  it.each(["writing", "written"])("gives a peer the space of a client's copy that is %s", async (phase) => {
    const { gate, ask, finish, onDisk } = open(150);
    const client = await ask("client");
    if (phase === "written") await finish(0);
    await gate.checkSpaceForPeer();
    await ask("peer");
    expect(onDisk()).toEqual([false, true]);
    if (phase === "writing") expect(await client.outcome).toMatchObject(noSpace);
  });

  it("never takes the space of a peer's copy for a client", async () => {
    const { ask, finish, onDisk } = open(150);
    await ask("peer");
    await finish(0);
    expect(await (await ask("client")).outcome).toMatchObject(noSpace);
    expect(onDisk()).toEqual([true]);
  });

  it("gives copies up when something else fills the disk, a peer's last", async () => {
    const { clock, disk, ask, finish, onDisk } = open(1000);
    await ask("backup");
    await finish(0);
    const peer = await ask("peer");
    disk.freeMiB = 170;
    await clock.advance(2000);
    expect(onDisk()).toEqual([false, true]);
    disk.freeMiB = 90;
    await clock.advance(2000);
    expect(await peer.outcome).toMatchObject(noSpace);
  });
});
