import type { MemberId } from "@quorate/common";
import {
  ApplyLag,
  decodeBypassReport,
  decodeReport,
  encodeBypassReport,
  encodeReport,
  LinkMeter,
} from "@quorate/core/availability";
import { expect, it } from "vitest";
import { RejectedRequests } from "../../../src/grpc/failover/rejected-requests.js";

const timing = { heartbeatMs: 100, electionTicks: 10, electionMs: 1000, periodMs: 1000, requestTimeoutMs: 7000 };

function link() {
  const meter = new LinkMeter(timing);
  return (ticks: number, roundTripMs: number | undefined, isBusy = false) => {
    for (let tick = 0; tick < ticks; tick++) {
      meter.ticked({ isLeader: false });
      const { number } = meter.sending(0, { wantsReply: true });
      if (roundTripMs !== undefined)
        meter.received({ number, acknowledged: number, heldMs: 0 }, roundTripMs, { isBusy });
    }
    return meter.grade;
  };
}

it("grades a link again after more lost reports than it remembers", () => {
  const run = link();
  expect([run(5, 2), run(1000, undefined), run(1, 2), run(50, 2), run(5, 300)]).toEqual([
    "good",
    "cut",
    "unsteady",
    "good",
    "slow",
  ]);
});

it("ignores the delay of a busy member, and attributes a lasting delay to distance", () => {
  const run = link();
  expect([run(5, 2), run(50, 300, true), run(36_000, 300), run(37_000, 300)]).toEqual(["good", "good", "slow", "good"]);
});

it("reports a lag of any length until the last entry is applied", () => {
  const lag = new ApplyLag();
  for (let tick = 1; tick <= 3000; tick++) expect(lag.measure(100 * tick, 0, tick)).toBe(100 * tick);
  expect(lag.measure(300_000, 2999, undefined)).toBeGreaterThan(0);
  expect(lag.measure(300_000, 3000, undefined)).toBe(0);
});

it("accepts the requests that it could not recognize when they return", () => {
  const requests = new RejectedRequests();
  const judge = (checksum: number, nowMs: number) => requests.decide({ checksum, deadlineMs: 7000, nowMs }, "none");
  expect(Array.from({ length: 20_000 }, (_, content) => judge(content, 0)).indexOf("accepted")).toBe(16_384);
  expect(judge(-1, 2000)).toBe("refused");
});

it("decodes both kinds of report, and none that is cut short", () => {
  const links = new Map([[(2n ** 64n - 1n) as MemberId, "slow" as const]]);
  const status = {
    isHealthy: true,
    canLead: false,
    isBackingOff: true,
    isThrottled: true,
    hasSpareCpu: true,
    isUnlimited: false,
    isAlone: true,
    isLogOverdue: true,
    appliedIndex: 2 ** 40,
    endedTerm: 7,
    links,
  };
  const echo = { number: 9, acknowledged: 8, heldMs: 1.5 };
  const report = { echo, status, wantsReply: true, isBusy: false, paddingBytes: 0 };
  const bytes = encodeReport(report);
  expect(decodeReport(bytes)).toEqual(report);
  const together = { ...report, status: { ...status, isAlone: false } };
  expect(decodeReport(encodeReport(together))).toEqual(together);
  for (let end = 0; end < bytes.length; end++) expect(decodeReport(bytes.subarray(0, end))).toBeUndefined();
  expect(decodeBypassReport(encodeReport({ ...report, paddingBytes: 100 }))).toBeUndefined();

  for (const isBlocked of [false, true]) {
    const bypass = { status, after: 2 ** 40, entryBytes: 9000, isBlocked };
    const encoded = encodeBypassReport(bypass);
    expect(decodeBypassReport(encoded)).toEqual(bypass);
    expect(decodeBypassReport(Buffer.concat([encoded, Buffer.from("later fields")]))).toEqual(bypass);
    for (let end = 0; end < encoded.length; end++) expect(decodeBypassReport(encoded.subarray(0, end))).toBeUndefined();
    // Release 0.5 reads it as a report that a later one has overtaken.
    const { echo } = decodeReport(encoded) ?? expect.fail("it is no report");
    expect(new LinkMeter(timing).received(echo, 0, { isBusy: false })).toBe(false);
  }
});
