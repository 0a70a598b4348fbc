import type { MemberId } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { FaultOnsets } from "../../src/tracing/fault-onsets.js";

describe("FaultOnsets", () => {
  // Each character is a second: "x" is faulty, "." is healthy, and a space has no observation.
  it.each<[string, string, number | undefined]>([
    ["no fault", "...", undefined],
    ["a fault", "..xxx", 2],
    ["an intermittent fault", ".x....x....x", 1],
    ["a fault that has returned", ".x.....x", 7],
    ["a fault that was not observed in between", ".x        x", 1],
    ["a fault that may be older than the process", "xx x", undefined],
    ["a fault after that one", "x.x", 2],
    ["a fault that ended a minute ago", `.x${".".repeat(60)}`, 1],
    ["a fault that ended before that", `.x${".".repeat(61)}`, undefined],
  ])("dates %s", (_, seconds, expected) => {
    const onsets = new FaultOnsets();
    for (const [at, sign] of [...seconds].entries())
      if (sign !== " ") onsets.observe("disk", sign === "x", 1000 * at, 1000 * (at + 1));
    const found = onsets.recent(1000 * seconds.length).map(({ startMs }) => startMs / 1000);
    expect(found).toEqual(expected === undefined ? [] : [expected]);
  });

  it("keeps the peers apart, and forgets a removed one", () => {
    const onsets = new FaultOnsets();
    const peers = [1n, 2n] as MemberId[];
    for (const [at, peer] of peers.entries()) {
      onsets.observe("silent", false, 0, 100, peer);
      onsets.observe("silent", true, 200 + at, 300, peer);
    }
    onsets.keepPeers(peers.slice(1));
    expect(onsets.recent(300)).toEqual([{ kind: "silent", peer: 2n, startMs: 201 }]);
  });
});
