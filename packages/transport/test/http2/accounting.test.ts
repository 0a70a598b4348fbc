import { describe, expect, it } from "vitest";
import { AbuseGuard } from "../../src/http2/abuse-guard.js";
import type { AdmissionCandidate } from "../../src/http2/admission.js";
import { LeakyBucket } from "../../src/http2/leaky-bucket.js";
import { KeepAlive, noKeepAlive } from "../../src/http2/keep-alive.js";
import { BufferPool, ResponseHeaderBlocks } from "../../src/http2/output.js";
import { QueuedMemory } from "../../src/http2/queued-memory.js";
import { type Limits, resolveLimits } from "../../src/limits.js";
import { buildEngine } from "../support/raw-peer.js";

it("a bucket forgives by time and by whole events, but never in advance", () => {
  const bucket = new LeakyBucket({ burst: 2, perSecond: 4 });
  bucket.refund();
  expect([1000, 1000, 1250].map((nowMs) => bucket.addAndCheckOverflow(nowMs))).toEqual([false, false, false]);
  for (const _ of [1, 2, 3]) bucket.refund();
  expect([2, 0.5].map((weight) => bucket.addAndCheckOverflow(1250, weight))).toEqual([false, true]);
});

it("the guard allows two follow-ups for each event, and remembers 256 resets exactly", () => {
  const guard = new AbuseGuard(resolveLimits({ idleFrameBurst: 0 }));
  guard.expectFollowUp();
  for (const _ of [1, 2]) guard.countFollowUp(0);
  expect(() => guard.countFollowUp(0)).toThrow(
    expect.objectContaining({ limit: "idleFrameBurst", message: "too many idle frames" }),
  );
  for (const id of [9, 5, ...Array.from({ length: 254 }, (_, at) => 100 + at)]) guard.recordLocalReset(id);
  expect(guard.wasResetLocally(7)).toBe(false);
  for (const id of [400, 401]) guard.recordLocalReset(id);
  expect([7, 9, 11, 100].map((id) => guard.wasResetLocally(id))).toEqual([true, true, false, true]);
});

it.each([
  [1023, [1023, 2046, 1023, 0, 1023]],
  [1024, [1024, 1024, 1024, 0, 1024]],
])("a piece of %i bytes that is queued twice counts as %j", (length, expected) => {
  const [memory, chunk] = [new QueuedMemory(), new Uint8Array(length)];
  const after = (step: "add" | "remove"): number => {
    memory[step](chunk);
    return memory.bytes;
  };
  expect((["add", "add", "remove", "remove", "add"] as const).map(after)).toEqual(expected);
});

it("the pool keeps a few whole buffers, and fits further ones to short output", () => {
  const pool = new BufferPool(1);
  const taken = [1, 1, 8192, 8193, 65_573].map((bytes) => pool.take(bytes));
  expect(taken.map(({ length }) => length)).toEqual([65_572, 256, 16_384, 65_572, 65_573]);
  for (const buffer of taken.toReversed()) pool.release(buffer);
  expect([pool.take(65_572) === taken[3], pool.take(1).length]).toEqual([true, 256]);
});

describe("the header table of responses", () => {
  it.each([
    [[30], "3e"],
    [[31], "3f00"],
    [[158], "3f7f"],
    [[159], "3f8001"],
    [[30, 5000], "3e3fe11f"],
    [[5000], undefined],
  ])("announces the sizes %j once as %s", (sizes, update) => {
    const blocks = new ResponseHeaderBlocks();
    for (const size of sizes) blocks.resize(size);
    expect([blocks.takeSizeUpdate()?.toString("hex"), blocks.isResized]).toEqual([update, false]);
    blocks.resize(200);
    expect(blocks.takeSizeUpdate()?.length).toBe(
      3 + (sizes.length === 1 && update !== undefined ? update.length / 2 : 0),
    );
  });

  it.each([
    [147, false],
    [148, true],
  ])("of %i bytes is used: %s", (size, isUsed) => {
    const blocks = new ResponseHeaderBlocks();
    blocks.trailersWritten();
    expect(blocks.trailers.length).toBeGreaterThan(2);
    blocks.headWritten();
    blocks.resize(size);
    blocks.trailersWritten();
    blocks.headWritten();
    expect([blocks.head.length === 2, blocks.trailers.length === 2]).toEqual([isUsed, isUsed]);
  });
});

describe("KeepAlive", () => {
  const limits = { ...noKeepAlive, keepAliveIntervalMs: 100, keepAliveTimeoutMs: 10, keepAliveMinPingMs: 50 };

  it.each([
    [10, 1110, "dead"],
    [0, Number.POSITIVE_INFINITY, "nothing"],
  ])("with a timeout of %i ms pings at its interval and looks again at %d", (keepAliveTimeoutMs, nextMs, action) => {
    const alive = new KeepAlive({ ...limits, keepAliveTimeoutMs }, 1000);
    expect([alive.nextCheckMs(), alive.check(1099), alive.check(1100)]).toEqual([1100, "nothing", "ping"]);
    alive.nextPing(1100);
    expect([alive.nextCheckMs(), alive.check(1109), alive.check(1110)]).toEqual([nextMs, "nothing", action]);
  });

  it.each(["an answer", "five seconds"])("confirms a drain once, after %s", (cause) => {
    const alive = new KeepAlive(noKeepAlive, 0);
    expect(alive.onPingAck(0xd7)).toBe(false);
    const [mark = 0] = alive.drainPing(1000);
    expect([alive.onPingAck(0xa1), alive.check(5999), alive.nextCheckMs()]).toEqual([false, "nothing", 6000]);
    expect(cause === "an answer" ? alive.onPingAck(mark) : alive.check(6000) === "drained").toBe(true);
    expect([alive.onPingAck(mark), alive.check(9000), alive.nextCheckMs()]).toEqual([
      false,
      "nothing",
      Number.POSITIVE_INFINITY,
    ]);
  });

  it.each([
    [true, 50],
    [false, 7_200_000],
  ])("without streams (allowed: %s) takes a ping every %i ms", (keepAliveWithoutStreams, apartMs) => {
    const isTooMany = (ms: number): boolean[] => {
      const alive = new KeepAlive({ ...limits, keepAliveWithoutStreams }, 0);
      return [1, 2, 3, 4].map((count) => alive.isPingTooMany(count * ms)).slice(2);
    };
    expect([...isTooMany(apartMs), ...isTooMany(apartMs - 1)]).toEqual([false, false, false, true]);
    const unlimited = new KeepAlive(noKeepAlive, 0);
    expect([0, 0, 0, 0].some((nowMs) => unlimited.isPingTooMany(nowMs))).toBe(false);
  });
});

describe("Admission", () => {
  function build(limits: Partial<Limits>) {
    const { admission, clock, deadlines } = buildEngine({ stalledRequestMs: 500, ...limits });
    const events: string[] = [];
    const senders = { a: { dataBytes: 7 }, b: { dataBytes: 7 }, c: { dataBytes: 7 } };
    function ask(name: `${keyof typeof senders}${number}`, bytes: number): AdmissionCandidate {
      const applicant = {
        connection: senders[name[0] as "a"],
        admit: () => void events.push(name),
        evict(): void {
          events.push(`evict ${name}`);
          admission.release(applicant);
        },
      };
      admission.request(applicant, bytes);
      return applicant;
    }
    const after = (ms: number): string => {
      clock.advance(ms);
      return events.splice(0).join();
    };
    return { admission, deadlines, senders, ask, after };
  }

  it("passes over a connection whose only waiting message was withdrawn", () => {
    const { admission, ask, after } = build({ admittedBytes: 10 });
    const [first, withdrawn] = [ask("a1", 10), ask("b1", 1), ask("c1", 1)];
    admission.release(withdrawn);
    admission.release(first);
    expect(after(0)).toBe("a1,c1");
  });

  it("gives a connection a quarter of its limit, lets others pass it, and stops sweeping when all are gone", () => {
    const { admission, deadlines, ask, after } = build({ heldBytesPerConnection: 40 });
    const all = [ask("a1", 6), ask("a2", 4), ask("a3", 1), ask("a4", 1), ask("b1", 99)];
    expect(after(0)).toBe("a1,a2,b1");
    admission.received(all[2] as AdmissionCandidate);
    admission.release(all[1] as AdmissionCandidate);
    expect(after(0)).toBe("a4");
    for (const applicant of all) admission.release(applicant);
    expect([after(100), deadlines.entries]).toEqual(["", 0]);
  });

  it.each([
    [131_071, "b1"],
    [131_072, ""],
  ])("after %i bytes in a sweep of the first sender admits '%s'", (bytes, admitted) => {
    const { senders, ask, after } = build({ admittedBytes: 10 });
    ask("a1", 10);
    ask("b1", 1);
    senders.a.dataBytes += bytes;
    expect([after(99), after(1)]).toEqual(["a1", admitted]);
  });

  it("evicts only as many stalled senders as it must, counted from their last byte", () => {
    const { senders, ask, after } = build({ heldBytesTotal: 20 });
    for (const name of ["a1", "a2", "b1"] as const) ask(name, 5);
    expect(after(100)).toBe("a1,a2");
    senders.a.dataBytes++;
    expect([after(599), after(1), after(2000)]).toEqual(["", "evict a1,b1", ""]);
  });

  it("counts a received message as active again, until its handler is overdue", () => {
    const { admission, ask, after } = build({ admittedBytes: 10 });
    const slow = ask("a1", 10);
    expect(after(200)).toBe("a1");
    admission.received(slow);
    ask("b1", 1);
    expect([after(499), after(1)]).toEqual(["", "b1"]);
  });
});
