import type { RaftMessage } from "@quorate/raft";
import { expect, it } from "vitest";
import { AppendLimit } from "../../../src/core/peers/append-limit.js";

const appendOf = (...lengths: number[]): RaftMessage =>
  ({ kind: "append", entries: lengths.map((length) => ({ data: new Uint8Array(length) })) }) as never;

it("drops entries beyond a bound while nothing can be applied, and nothing else", () => {
  let isHeadFull = false;
  const limit = new AppendLimit({ isHeadFull: () => isHeadFull }, 25_000);
  const admitted = (): number =>
    Array.from({ length: 10 }, () => limit.admits(appendOf(10_000))).filter(Boolean).length;
  for (let round = 0; round < 2; round++) {
    isHeadFull = false;
    expect(admitted()).toBe(10);
    isHeadFull = true;
    expect(admitted()).toBe(3);
    expect([limit.admits(appendOf()), limit.admits({ kind: "heartbeat" } as never)]).toEqual([true, true]);
  }
});
