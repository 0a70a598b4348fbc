import type { ClusterId, MemberId } from "@quorate/common";
import { describe, expect, it, vi } from "vitest";
import { Code } from "../../src/index.js";
import type { IncomingStream, IncomingUnary } from "../../src/peers/peer-calls.js";
import { defaultPeerLimits, type PeerLimits } from "../../src/peers/peer-limits.js";
import { type LinkHost, PeerLink } from "../../src/peers/peer-link.js";
import { PeerMetrics } from "../../src/peers/peer-metrics.js";
import { probeResponse } from "../../src/peers/prober.js";
import { decodeReverseFrame, encodeReverseFrame, type ReverseFrame } from "../../src/peers/reverse-frames.js";
import { FakeChannel, type FakeStream } from "../support/fake-channel.js";
import { buildRecorder, settle } from "../support/recorder.js";
import { PathCheck } from "../../src/peers/path-check.js";
import { often, serveTcp } from "../support/loopback.js";

const identity = { self: 1n as MemberId, cluster: 1n as ClusterId, version: { server: "3.7.1", minCluster: "3.0.0" } };
const ids = { "local-member-id": "1", "remote-peer-id": "2" };

/** A link to member 2, whose connections lead to the test. */
function build(limits: Partial<PeerLimits> = {}, urls = ["a"]) {
  const recorder = buildRecorder();
  const { clock, ports } = recorder;
  const opened: { url: string; channel: FakeChannel; reject: (() => void) | undefined }[] = [];
  const told: string[] = [];
  const served: (IncomingStream & IncomingUnary)[] = [];
  const host: LinkHost = {
    ...ports,
    identity,
    limits: { ...defaultPeerLimits, ...limits },
    metrics: new PeerMetrics(ports.meter),
    open(url, reject) {
      const channel = new FakeChannel();
      opened.push({ url, channel, reject });
      return channel;
    },
    flushLater: () => void told.push("flush"),
    batch: (from, bytes) => void told.push(`batch ${from} ${bytes}`),
    receiver: () => undefined,
    serve: (_, call) => void served.push(call),
    linkLost: () => void told.push("lost"),
    refused: (_, rejection) => void told.push(`refused ${rejection}`),
    disconnected: () => void told.push("disconnected"),
  };
  const link = new PeerLink(2n as MemberId, urls, host);
  const channel = (lane: "urgent" | "ordered") => opened.at(lane === "urgent" ? -2 : -1)?.channel as FakeChannel;
  const stream = (lane: "urgent" | "ordered", place = 0) => channel(lane).streams[place] as FakeStream;
  return {
    ...recorder,
    ...{ link, opened, told, served, channel, stream },
    up(): void {
      for (const lane of ["urgent", "ordered"] as const) stream(lane).events.begun?.();
    },
    end({ isRejected = false, code = Code.Unavailable as number, message = "why" } = {}): void {
      if (isRejected) opened.at(-1)?.reject?.();
      stream("ordered").events.ended({ code, message });
    },
    /** Advances to the next attempt. @returns how long that took. */
    pauseMs(): number {
      const [before, startMs] = [opened.length, clock.monotonicMs()];
      for (clock.advance(0); opened.length === before;) clock.advance(5);
      return clock.monotonicMs() - startMs;
    },
  };
}

describe("a link", () => {
  it("is up only with both lanes, and logs and counts its changes", () => {
    const { link, stream, end, up, pauseMs, lines, values, told, opened, clock } = build();
    stream("urgent").events.begun?.();
    expect([link.isUp, link.sharedClient(), link.send([], 0, "ordered")]).toEqual([false, undefined, false]);
    stream("ordered").events.begun?.();
    expect(link.status()).toEqual({ isConnected: true, activeSinceMs: clock.monotonicMs() });
    expect(values).toEqual({ "peer.active Local=1 Remote=2": 1 });
    stream("urgent").events.message(Buffer.from("back"));
    end();
    expect(opened.map(({ channel }) => channel.isClosed && channel.streams.every((one) => one.isCancelled))).toEqual([
      true,
      true,
    ]);
    expect(lines).toEqual([
      ["info: peer became active", { "peer-id": "2" }],
      ["info: established TCP streaming connection with remote peer", ids],
      ["warn: lost TCP streaming connection with remote peer", { ...ids, error: "why" }],
      ["warn: peer became inactive (message send to peer failed)", { "peer-id": "2", error: "why" }],
    ]);
    pauseMs();
    up();
    link.close();
    expect(lines.at(-1)).toEqual(["info: stopped remote peer", { "remote-peer-id": "2" }]);
    expect([told, clock.pending]).toEqual([["batch 2 back", "lost", "disconnected"], 0]);
    expect(values).toEqual({
      "peer.active Local=1 Remote=2": 0,
      "peer.disconnected Local=1 Remote=2": 2,
      "peer.send_failures To=2": 1,
    });
  });

  it("doubles its pause after each round of URLs, until it has been up for a while", () => {
    const { end, up, pauseMs, opened, clock } = build({ reconnectMaxMs: 300 }, ["a", "b"]);
    const fail = () => {
      end();
      return `${pauseMs()} ${opened.at(-1)?.url}`;
    };
    expect(Array.from({ length: 5 }, fail)).toEqual(["100 b", "100 a", "200 b", "200 a", "300 b"]);
    for (const [upMs, expected] of [
      [300, "300 a"],
      [301, "100 b"],
    ] as const) {
      up();
      clock.advance(upMs);
      expect(fail()).toBe(expected);
    }
  });

  it.each([
    [99, [100, 200]],
    [100, [0, 5, 20, 100]],
  ])("that the peer closes after %i ms pauses for %j", (upMs, expected) => {
    const { link, end, up, pauseMs, clock } = build();
    up();
    clock.advance(upMs);
    const refusing: boolean[] = [];
    const pauses = expected.map(() => {
      end({ isRejected: true });
      refusing.push(link.isRefusing);
      return pauseMs();
    });
    expect([pauses, refusing.slice(0, 2)]).toEqual([expected, [false, true]]);
    end();
    expect(link.isRefusing).toBe(false);
  });

  it("waits long after a refusal, unless it is woken", () => {
    const { link, end, up, pauseMs, told } = build();
    const rejection = { code: Code.FailedPrecondition, message: "removed member" };
    end(rejection);
    expect([link.status().isTurnedAway, told, pauseMs()]).toEqual([true, ["refused removed", "disconnected"], 5000]);
    link.reconnectSoon();
    end(rejection);
    link.reconnectSoon();
    expect(pauseMs()).toBe(100);
    up();
    expect(link.status()).not.toHaveProperty("isTurnedAway");
  });

  it("gives an attempt up after connectMs, and tells that to those who ask", async () => {
    const { link, pauseMs, clock } = build({ connectMs: 50 });
    const reasonOf = () => link.ask(Buffer.of(), 1).catch((error) => error.fault.reason);
    expect(await reasonOf()).toBe("not connected yet");
    clock.advance(50);
    expect([await reasonOf(), pauseMs()]).toEqual(["no answer within 50 ms", 100]);
  });

  it("connects anew only when its URLs change", () => {
    const { link, up, opened, lines } = build({}, ["a", "b"]);
    up();
    for (const urls of [["a", "b"], ["c", "b"], ["c"]]) link.setUrls(urls);
    expect(opened.map(({ url }) => url).join("")).toBe("aacccc");
    const fields = { "local-member-id": "1", "updated-remote-peer-id": "2", "updated-remote-peer-urls": ["c", "b"] };
    expect(lines.slice(2, 4)).toEqual([
      ["info: updated remote peer", fields],
      [expect.any(String), { ...ids, error: "its URLs have changed" }],
    ]);
  });

  it.each([{ unsentBatchesMax: 1 }, { unsentBytesMax: 10 }])("lets urgent messages overtake beyond %j", (limits) => {
    const { link, up, stream, told, values } = build(limits);
    up();
    const send = (...urgencies: ("urgent" | "ordered")[]) => {
      for (const urgency of urgencies) link.send([Buffer.of(1, 2)], 2, urgency);
      link.flush();
      return [stream("ordered").written.length, stream("urgent").written.length, link.queuedBytes];
    };
    expect(send("urgent")).toEqual([1, 0, 0]);
    expect(send("ordered", "urgent", "ordered")).toEqual([1, 1, 4]);
    expect(send("urgent")).toEqual([1, 1, 6]);
    for (const lane of ["ordered", "urgent"] as const) stream(lane).untaken.shift()?.();
    expect([link.queuedBytes, values["peer.sent To=2"], told]).toEqual([0, 46, ["flush", "flush", "flush"]]);
  });

  it("reports a message for which there is no room, once", () => {
    const { link, up, told, lines, values } = build({ queueMessagesMax: 1 });
    up();
    expect([1, 2].map(() => link.send([Buffer.of(1)], 1, "ordered"))).toEqual([true, false]);
    link.flush();
    link.flush();
    expect([told, values["peer.send_failures To=2"]]).toEqual([["flush", "lost"], 1]);
    expect(lines.at(-1)).toMatchObject([
      "warn: dropped internal Raft message since sending buffer is full",
      { ...ids, "remote-peer-active": true, "queued-bytes": 1, error: "the peer receives too slowly" },
    ]);
  });

  it("limits the questions that wait for an answer", async () => {
    const { link, up, channel } = build({ questionsMax: 1 });
    up();
    for (const byte of [1, 2]) {
      const asked = link.ask(Buffer.of(), 9);
      await expect(link.ask(Buffer.of(), 9)).rejects.toMatchObject({ fault: { reason: "too many questions" } });
      channel("urgent")
        .calls.at(-1)
        ?.resolve({ kind: "answer", message: Buffer.of(byte) });
      expect([...(await asked)]).toEqual([byte]);
    }
  });
});

describe("the probes of a link", () => {
  const probed = { "round-tripper-name": "ROUND_TRIPPER_RAFT_MESSAGE", "remote-peer-id": "2" };

  it.each([1000, 1500, -1500])("measure the round trip, and a clock that is %i ms ahead", async (aheadMs) => {
    const { link, up, channel, clock, lines, values } = build();
    up();
    const message = probeResponse({ wallMs: () => clock.wallMs() + 10 + aheadMs });
    clock.advance(20);
    channel("urgent").calls[0]?.resolve({ kind: "answer", message });
    await settle();
    expect(link.status()).toMatchObject({ roundTripMs: 20, clockDifferenceMs: aheadMs });
    expect(values["peer.round_trip To=2"]).toBe(0.02);
    const warning = ["warn: prober found high clock drift", { ...probed, "clock-drift": "1.5s", rtt: "0.02s" }];
    expect(lines.slice(2)).toEqual(aheadMs === 1000 ? [] : [warning]);
  });

  it("run one at a time, and log each failure until the link is closed", async () => {
    const { link, up, channel, clock, lines } = build();
    up();
    const { calls } = channel("urgent");
    const failure = (status: number) =>
      ({ kind: "failed", failure: { status, message: "why", wasSent: true } }) as const;
    for (const outcome of [{ kind: "answer", message: Buffer.of(1) } as const, failure(14), failure(4), failure(14)]) {
      clock.advance(8000);
      if (calls.length === 4) link.close();
      calls.at(-1)?.resolve(outcome);
      await settle();
    }
    const errors = ["malformed answer to a probe", "why", expect.stringContaining("peer/timeout")];
    expect(lines.filter(([line]) => line.startsWith("warn"))).toEqual(
      errors.map((error) => ["warn: prober detected unhealthy status", { ...probed, rtt: "0s", error }]),
    );
  });
});

describe("the reverse stream of a link", () => {
  function buildReverse(limits: Partial<PeerLimits> = {}) {
    const built = build(limits);
    built.up();
    const reverse = built.stream("urgent", 1);
    const receive = (frame: ReverseFrame) => reverse.events.message(encodeReverseFrame(frame));
    const heard: string[] = [];
    function open(number: number) {
      receive({
        kind: "open",
        call: number,
        path: "/p",
        metadata: [
          ["quorate-from", "9"],
          ["a", "b"],
        ],
      });
      const call = built.served.at(-1) as IncomingStream & IncomingUnary;
      call.onMessage((bytes) => heard.push(`${number} message ${bytes.length}`));
      call.onHalfClose(() => heard.push(`${number} half-close`));
      call.onCancel(() => heard.push(`${number} cancel`));
      return call;
    }
    const sent = () => reverse.written.splice(0).map(decodeReverseFrame);
    return { ...built, reverse, receive, open, heard, sent };
  }
  const status = (call: number, code: number, message: string) => ({ kind: "status", call, status: { code, message } });

  it("serves calls as those of the peer, and says nothing after their end", () => {
    const { open, receive, heard, sent, link } = buildReverse({ messageBytesMax: 1 });
    const [first, second, third] = [open(1), open(2), open(3), open(4)];
    expect([first.metadata.get("quorate-from"), first.metadata.get("a")]).toEqual(["2", "b"]);
    for (const call of [1, 9]) {
      receive({ kind: "message", call, bytes: Buffer.of(1) });
      receive({ kind: "half-close", call });
    }
    for (const call of [2, 2]) receive({ kind: "cancel", call });
    for (const call of [first, first, second]) call.reply(Buffer.of(7));
    third.reply(Buffer.of(7, 7));
    link.close();
    expect(heard).toEqual(["1 message 1", "1 half-close", "2 cancel", "4 cancel"]);
    expect(sent()).toEqual([
      { kind: "message", call: 1, bytes: Buffer.of(7) },
      status(1, Code.OK, ""),
      status(3, Code.ResourceExhausted, "the response is too large"),
    ]);
  });

  it("limits its calls, and what a paused one receives", () => {
    const { open, receive, heard, sent } = buildReverse({ questionsMax: 0, snapshotWindowBytes: 1 });
    const call = open(1);
    receive({ kind: "open", call: 2, path: "/p", metadata: [] });
    expect(sent()).toEqual([status(2, Code.ResourceExhausted, "too many calls")]);
    for (const step of ["resumeReading", "pauseReading", "resumeReading", "pauseReading", "pauseReading"] as const) {
      call[step]();
      receive({ kind: "message", call: 1, bytes: Buffer.alloc(16) });
    }
    expect(heard).toEqual([...Array(4).fill("1 message 16"), "1 cancel"]);
    expect(sent()).toEqual([status(1, Code.ResourceExhausted, "the caller does not wait for responses")]);
    expect(open(3)).not.toBe(call);
  });

  it.each<[string | undefined, (built: ReturnType<typeof buildReverse>) => void]>([
    ["malformed frame", ({ reverse }) => reverse.events.message(Buffer.of(9, 0, 0, 0, 1))],
    ["malformed frame", ({ receive }) => receive(status(1, 0, "") as ReverseFrame)],
    ["why", ({ reverse }) => reverse.events.ended({ code: Code.Internal, message: "why" })],
    [undefined, ({ reverse }) => reverse.events.ended({ code: Code.Unimplemented, message: "an older release" })],
    ["responses are not read", ({ open }) => [1, 2].map((call) => open(call).reply(Buffer.of()))],
    [
      undefined,
      ({ open, reverse }) => [1, 2].map((call) => [open(call).reply(Buffer.of()), reverse.untaken.map((run) => run())]),
    ],
  ])("breaks its link with %s (%#)", (reason, cause) => {
    const built = buildReverse({ queueBytesMax: 5 });
    cause(built);
    expect([built.link.isUp, built.lines[2]?.[1]?.error]).toEqual([reason === undefined, reason]);
  });
});

describe("a link whose path is in doubt", () => {
  it.each([
    ["answers", 2],
    ["fails", 4],
    ["is silent", 4],
    ["is closed", 2],
  ])("and that %s has opened %i connections after the path returns", async (outcome, count) => {
    const { address } = await serveTcp();
    const { link, up, clock, channel, opened, lines } = build({}, [`http://${address}`]);
    up();
    link.suspect();
    clock.advance(900);
    link.suspect();
    const { calls } = channel("ordered");
    await expect.poll(() => calls[0]?.request.timeoutMs, often).toBe(150);
    if (outcome === "answers") calls[0]?.resolve({ kind: "answer", message: Buffer.of() });
    if (outcome === "fails") calls[0]?.resolve({ kind: "failed", failure: { status: 14, message: "", wasSent: true } });
    if (outcome === "is closed") link.close();
    await settle();
    clock.advance(outcome === "fails" ? 0 : 150);
    await settle();
    const reason = count === 4 ? "it is silent, and a new connection is not" : undefined;
    expect([opened.length, lines[2]?.[1]?.error]).toEqual([count, reason]);
  });

  it("is not checked while the peer refuses it, and no longer once it is up or closed", () => {
    const [run, cancel] = [
      vi.spyOn(PathCheck.prototype, "run").mockResolvedValue(),
      vi.spyOn(PathCheck.prototype, "cancel"),
    ];
    const { link, up, end, pauseMs } = build();
    link.suspect();
    for (const cause of [{ isRejected: true }, { code: Code.FailedPrecondition, message: "removed member" }]) {
      end(cause);
      link.suspect();
      pauseMs();
    }
    up();
    link.close();
    expect([run.mock.calls.length, cancel.mock.calls.length]).toEqual([1, 2]);
  });

  it.each([
    [1499, false],
    [1500, true],
  ])("and whose attempt failed after %i ms passes small packets: %s", async (ms, passes) => {
    const { address } = await serveTcp((socket) => socket.write("hello"));
    const { link, end, clock, pauseMs, up } = build({}, [`http://${address}`]);
    clock.advance(ms);
    end();
    const { pending } = clock;
    expect([await link.passesSmallPackets(10), clock.pending]).toEqual([passes, pending]);
    pauseMs();
    up();
    expect(await link.passesSmallPackets(10)).toBe(true);
  });

  it("gives a greeting up at its timeout, at the next one, and when it is closed", async () => {
    const { link, clock } = build({}, [`http://${(await serveTcp()).address}`]);
    for (const interrupt of [() => clock.advance(10), () => void link.passesSmallPackets(10), () => link.close()]) {
      const passes = link.passesSmallPackets(10);
      interrupt();
      expect(await passes).toBe(false);
    }
  });
});

it("starts at the first of its new URLs, with the shortest pause and no earlier rejection", () => {
  const { link, end, pauseMs, opened } = build({}, ["a", "b"]);
  for (const _ of [1, 2, 3]) {
    end({ isRejected: true });
    pauseMs();
  }
  link.setUrls(["c", "d"]);
  expect([opened.at(-1)?.url, link.isRefusing]).toEqual(["c", false]);
  end({ isRejected: true });
  expect([link.isRefusing, pauseMs()]).toEqual([false, 100]);
});

it("forgets its queued messages and its last probe when it breaks", async () => {
  const { link, up, end, channel, clock } = build();
  up();
  channel("urgent").calls[0]?.resolve({ kind: "answer", message: probeResponse(clock) });
  await settle();
  link.send([Buffer.of(1)], 1, "ordered");
  end();
  clock.advance(4000);
  await settle();
  expect([link.queuedBytes, link.status().roundTripMs]).toEqual([0, undefined]);
});
