import type { MemberId } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { RequestIds } from "../../src/wire/request-ids.js";

const member = 0xaaaa_1234n as MemberId;
const startMs = 1_767_225_600_000;

describe("RequestIds", () => {
  it("recognizes only the IDs that this member has issued since its start", () => {
    const before = new RequestIds(member, startMs - 1).nextId();
    const ids = new RequestIds(member, startMs);
    const own = Array.from({ length: 1000 }, () => ids.nextId());
    expect(own.filter((id) => !ids.mayBeAwaited(id))).toEqual([]);
    expect(ids.mayBeAwaited(before)).toBe(false);
    expect(ids.mayBeAwaited({ ...own[0], proposer: 0x4321, serial: own[0]?.serial ?? 0 })).toBe(false);
  });

  it("recognizes its IDs after the counter wraps around", () => {
    const lastMs = 2 ** 40 - 1;
    const ids = new RequestIds(member, lastMs);
    const own = Array.from({ length: 600 }, () => ids.nextId());
    expect(Math.min(...own.map((id) => id.serial))).toBeLessThan(1000);
    expect(own.filter((id) => !ids.mayBeAwaited(id))).toEqual([]);
  });

  it("gives each API thread distinct IDs, and maps them back to it", () => {
    for (const startMs of [1_767_225_600_000, 2 ** 40 - 1]) {
      const fronts = [0, 1, 2].map((threadIndex) => new RequestIds(member, startMs, { threadIndex, threadCount: 3 }));
      const given = fronts.map((ids) => Array.from({ length: 600 }, () => ids.next()));
      expect(new Set(given.flat()).size).toBe(1800);
      const [core] = fronts as [RequestIds];
      given.forEach((serials, front) => {
        expect(new Set(serials.map((serial) => core.threadIndexOf(serial)))).toEqual(new Set([front]));
        expect(serials.every((serial) => core.mayBeAwaited({ proposer: core.proposer, serial }))).toBe(true);
      });
    }
  });

  it("gives lease ids that are positive and differ", () => {
    const ids = new RequestIds(0xffffn as MemberId, startMs);
    const leases = Array.from({ length: 1000 }, () => ids.nextLeaseId());
    expect(new Set(leases).size).toBe(1000);
    for (const id of leases) expect(id > 0n && id < 2n ** 63n).toBe(true);
  });
});
