import type { ClusterId, MemberId, PeerReceiver, SnapshotSource } from "@quorate/common";
import { describe, expect, it, vi } from "vitest";
import { Code, createPeerNetwork, type GrpcServices, Metadata, type PeerLimits } from "../../src/index.js";
import { sealBatch } from "../../src/peers/batch.js";
import { callHeaders } from "../../src/peers/handshake.js";
import type { LinkHost } from "../../src/peers/peer-link.js";
import { decodeReverseFrame, encodeReverseFrame } from "../../src/peers/reverse-frames.js";
import { FakeChannel, type FakeStream } from "../support/fake-channel.js";
import { buildRecorder, settle } from "../support/recorder.js";

const [self, peer, third] = [1n, 2n, 3n] as [MemberId, MemberId, MemberId];
const identity = { self, cluster: 0xc1n as ClusterId, version: { server: "3.7.1", minCluster: "3.0.0" } };
const batch = sealBatch(Buffer.of(0, 0, 0, 0, 0, 0, 0, 1, 65));

/** A network with one peer, whose connections in both directions are objects that the test drives. */
function build(limits: Partial<PeerLimits> = {}, hasReceiver = true) {
  const recorder = buildRecorder();
  const onRemoved = vi.fn();
  const network = createPeerNetwork({ ...identity, limits, ...(hasReceiver && { onRemoved }) }, recorder.ports);
  const opened: { channel: FakeChannel; reject: (() => void) | undefined }[] = [];
  vi.spyOn(network as unknown as LinkHost, "open").mockImplementation((_, reject) => {
    const channel = new FakeChannel();
    opened.push({ channel, reject });
    return channel;
  });
  const receiver = { message: vi.fn(), linkLost: vi.fn(), connectionRefused: vi.fn() };
  if (hasReceiver) network.receive(receiver as unknown as PeerReceiver);
  const handlers = new Map<string, (call: unknown) => void>();
  const add = (path: string, handler: (call: unknown) => void) => handlers.set(path.replace(/.*\//, ""), handler);
  network.register({ bidi: add, unary: add } as unknown as GrpcServices);
  function accept(method: string, ...headers: (readonly [string, string])[]) {
    const call = {
      metadata: Metadata.fromWire([...headers, ...callHeaders({ ...identity, self: peer }, self)]),
      peer: { remoteAddress: "192.0.2.1", remotePort: 7 },
      ...{ queuedBytes: 0, isOver: false, send: vi.fn(), sendHead: vi.fn(), fail: vi.fn(), reply: vi.fn() },
      ...{ onMessage: vi.fn(), onHalfClose: vi.fn(), onCancel: vi.fn() },
    };
    handlers.get(method)?.(call);
    return Object.assign(call, { cancel: () => call.onCancel.mock.lastCall?.[0]() });
  }
  network.setPeers([self, peer].map((member) => ({ member, urls: ["a"] })));
  const stream = (place: number, number = 0) => opened.at(place)?.channel.streams[number] as FakeStream;
  const up = (): void => [-2, -1].forEach((place) => void stream(place).events.begun?.());
  const end = (code: number = Code.Unavailable, message = "why") => stream(-1).events.ended({ code, message });
  const reject = (): void => {
    opened.at(-1)?.reject?.();
    end();
  };
  return { ...recorder, network, receiver, onRemoved, opened, accept, stream, up, end, reject };
}

describe("the list of peers", () => {
  it("leaves out the member itself, logs its changes, and stays empty after a stop", async () => {
    const { network, lines, opened, up, clock } = build();
    expect(network.stats()).toEqual({ links: 1, linksUp: 0, queuedBytes: 0 });
    network.setPeers([]);
    expect(opened.map(({ channel }) => channel.isClosed)).toEqual([true, true]);
    expect(lines).toEqual([
      ["info: added remote peer", { "local-member-id": "1", "remote-peer-id": "2", "remote-peer-urls": ["a"] }],
      ["info: removed remote peer", { "local-member-id": "1", "removed-remote-peer-id": "2" }],
    ]);
    network.setPeers([{ member: third, urls: ["b"] }]);
    up();
    network.send(third, [batch]);
    expect(network.stats()).toEqual({ links: 1, linksUp: 1, queuedBytes: 9 });
    await network.stop();
    network.setPeers([{ member: third, urls: ["b"] }]);
    expect([network.stats().links, clock.pending]).toEqual([0, 0]);
  });

  it("knows nothing of other members", async () => {
    const { network, values } = build();
    network.suspect(third);
    expect([network.status(third), await network.passesSmallPackets(third, 1)]).toEqual([undefined, false]);
    expect([network.send(third, [batch]), network.send(peer, [batch])]).toEqual([false, false]);
    expect(values).toEqual({ "peer.send_failures To=2": 1 });
  });
});

describe("a message", () => {
  it("takes the ordered lane unless it is sent separately, and leaves at a flush", () => {
    const { network, up, stream } = build({ messageBytesMax: 9 });
    up();
    network.send(peer, [batch]);
    network.sendSeparately(peer, [Buffer.of(1)]);
    expect(network.stats().queuedBytes).toBe(10);
    network.flush();
    const lanes = [-1, -2].map((place) => [
      stream(place).request.metadata.get("quorate-lane"),
      stream(place).written[0]?.length,
    ]);
    expect(lanes).toEqual([
      ["ordered", 17],
      ["urgent", 9],
    ]);
  });

  it.each([
    [9, 0],
    [8, 1],
  ])("that is urgent overtakes a queue only beyond the batch size %i", (batchBytesMax, overtakes) => {
    const { network, up, stream } = build({ batchBytesMax });
    up();
    network.send(peer, [batch]);
    network.send(peer, [batch]);
    network.flush();
    network.send(peer, [batch]);
    network.send(peer, [batch], "urgent");
    network.flush();
    expect(stream(-2).written).toHaveLength(overtakes);
  });

  it.each([true, false])(
    "that comes back on a link is counted, and reaches a receiver if there is one: %s",
    async (has) => {
      const { network, stream, receiver, values, up, reject, accept } = build({}, has);
      const { events } = stream(-1);
      for (const bytes of [batch, Buffer.of(1)]) events.message(bytes);
      expect(values).toEqual({ "peer.received From=2": 10, "peer.receive_failures From=2": 1 });
      up();
      reject();
      await network.stop();
      events.message(batch);
      expect([receiver.message.mock.calls, receiver.linkLost.mock.calls]).toEqual(
        has ? [[[2n, Buffer.of(65)]], [[2n]]] : [[], []],
      );
      const late = accept("Messages");
      expect([network.send(peer, [batch]), late.send.mock.calls]).toEqual([false, []]);
    },
  );

  it("without a link takes the peer's own streams, by their backlog", () => {
    const { network, accept } = build({ batchBytesMax: 10, unsentBytesMax: 20, queueBytesMax: 60 });
    const ordered = accept("Messages");
    const laneOf = (send: () => boolean | undefined): string => {
      const before = ordered.send.mock.calls.length;
      return send() ? (ordered.send.mock.calls.length > before ? "ordered" : "urgent") : "none";
    };
    const at = (queuedBytes: number, length: number, urgency: "urgent" | "ordered") => {
      ordered.queuedBytes = queuedBytes;
      return laneOf(() => network.send(peer, [Buffer.alloc(length)], urgency));
    };
    const separately = () => laneOf(() => network.sendSeparately(peer, [batch]));
    expect(separately()).toBe("ordered");
    accept("Messages", ["quorate-lane", "urgent"]);
    expect([separately(), at(10, 1, "urgent"), at(11, 1, "urgent")]).toEqual(["urgent", "ordered", "urgent"]);
    expect([at(20, 99, "ordered"), at(21, 9, "ordered"), at(21, 10, "ordered")]).toEqual([
      "ordered",
      "ordered",
      "none",
    ]);
    ordered.isOver = true;
    expect(at(0, 1, "ordered")).toBe("none");
  });
});

describe("a peer's own stream", () => {
  it.each([
    ["ordered", 2],
    ["urgent", 0],
  ])("on the %s lane ends the pause of a refused link: %i new connections", (lane, count) => {
    const { end, accept, clock, opened, onRemoved } = build();
    end(Code.FailedPrecondition, "cluster ID mismatch");
    expect(accept("Messages", ["quorate-lane", lane]).sendHead).toHaveBeenCalledOnce();
    clock.advance(100);
    expect([opened.length - 2, onRemoved.mock.calls]).toEqual([count, []]);
  });

  it.each(["ordered", "urgent"])("on the %s lane delays the report of a closed port until it ends", (lane) => {
    const { reject, accept, receiver } = build();
    const [replaced, current] = [1, 2].map(() => accept("Messages", ["quorate-lane", lane]));
    reject();
    replaced?.cancel();
    expect(receiver.connectionRefused).not.toHaveBeenCalled();
    current?.cancel();
    expect(receiver.connectionRefused.mock.calls).toEqual([[2n]]);
  });

  it("for reverse calls is shown in the status, and outlives the one that it replaces", () => {
    const { network, accept, clock } = build();
    const replaced = accept("Reverse");
    clock.advance(5);
    const current = accept("Reverse");
    replaced.cancel();
    expect([network.status(peer)?.inboundSinceMs, current.sendHead.mock.calls.length]).toEqual([
      clock.monotonicMs(),
      1,
    ]);
    current.cancel();
    expect(network.status(peer)?.inboundSinceMs).toBeUndefined();
  });

  it.each(["Messages", "Reverse", "Snapshot", "Ask", "Probe"])(
    "for %s gets only a refusal from another cluster",
    (method) => {
      const call = build().accept(method, ["quorate-cluster-id", "c2"]);
      expect(call.fail.mock.calls).toMatchObject([
        [{ message: "cluster ID mismatch" }, { wireFields: [["quorate-cluster-id", "c1"]] }],
      ]);
      expect([call.onCancel, call.reply].flatMap(({ mock }) => mock.calls)).toEqual([]);
    },
  );

  it("is logged with short fields when it is refused, and at most 64 callers are remembered", () => {
    const { accept, lines } = build();
    const refuse = (from: string) => accept("Probe", ["quorate-from", from]);
    for (let caller = 0; caller < 64; caller++) refuse(`x${caller}`);
    lines.length = 0;
    for (const from of ["x0", "y".repeat(16), "y".repeat(17), "x0"]) refuse(from);
    expect(lines.map(([, fields]) => fields?.["remote-peer-server-name"])).toEqual(["y".repeat(16), "x0"]);
    const names = ["from", "to", "cluster-id", "server-version", "min-cluster-version"];
    accept("Probe", ...names.map((name) => [`quorate-${name}`, "z".repeat(65)] as const));
    expect(Object.values(lines[2]?.[1] ?? {}).filter((value) => value === "z".repeat(64))).toHaveLength(5);
  });
});

describe("a link of the network", () => {
  it("that finds a closed port tries again within 200 ms, however often, until the network stops", async () => {
    const { network, reject, clock, opened, receiver } = build();
    for (let round = 0; round < 4; round++) {
      reject();
      clock.advance(200);
    }
    expect([opened.length, receiver.connectionRefused.mock.calls.length]).toEqual([10, 4]);
    reject();
    expect(await network.passesSmallPackets(peer, 1)).toBe(false);
    await network.stop();
    expect(clock.pending).toBe(0);
  });

  it.each([true, false])("logs that the member was removed, and tells an owner who listens: %s", (listens) => {
    const { stream, lines, onRemoved, receiver } = build({}, listens);
    const trailers = [{ name: "other" }, { name: "quorate-cluster-id", value: "c".repeat(17) }];
    stream(-1).events.ended({ code: Code.FailedPrecondition, message: "removed member" }, trailers as never);
    const ids = { "local-member-id": "1", "local-member-cluster-id": "c1", "remote-peer-id": "2" };
    expect(lines[1]?.[1]).toEqual({ ...ids, "remote-peer-cluster-id": "c".repeat(16) });
    expect([onRemoved.mock.calls, receiver.connectionRefused.mock.calls]).toEqual([listens ? [[2n]] : [], []]);
  });

  it("refuses a reverse call of an unknown method", () => {
    const { up, stream } = build();
    up();
    stream(-2, 1).events.message(encodeReverseFrame({ kind: "open", call: 1, path: "/p", metadata: [] }));
    const status = { code: Code.Unimplemented, message: "unknown method" };
    expect(stream(-2, 1).written.map(decodeReverseFrame)).toEqual([{ kind: "status", call: 1, status }]);
  });

  it("is preferred to the reverse stream for a question while it is up", () => {
    const { network, up, accept, opened } = build();
    const reverse = accept("Reverse");
    up();
    void network.ask(peer, batch, { timeoutMs: 7 });
    expect([opened[0]?.channel.calls.at(-1)?.request, reverse.send.mock.calls]).toMatchObject([
      { message: batch, timeoutMs: 7 },
      [],
    ]);
  });
});

describe("a snapshot of the network", () => {
  function send(network: ReturnType<typeof build>["network"], to: MemberId) {
    const [close, done] = [vi.fn(), vi.fn()];
    network.sendSnapshot(to, { header: batch, sizeBytes: 0, close } as unknown as SnapshotSource, done);
    return () => [close.mock.calls.length, ...done.mock.calls.flat()];
  }

  it("for an unknown member is closed at once, and fails in a later turn", () => {
    const { network, clock } = build();
    const outcome = send(network, third);
    expect(outcome()).toEqual([1]);
    clock.advance(0);
    expect(outcome()).toEqual([1, false]);
  });

  it("ends with its own peer, or with the network", async () => {
    const { network } = build();
    network.setPeers([peer, third].map((member) => ({ member, urls: ["a"] })));
    const outcomes = [send(network, peer), send(network, third)];
    network.setPeers([{ member: third, urls: ["a"] }]);
    await settle();
    expect(outcomes.map((outcome) => outcome())).toEqual([[1, false], [0]]);
    await network.stop();
    await settle();
    expect(outcomes[1]?.()).toEqual([1, false]);
  });

  it("alternates between a new connection and the link's while it gets no answer", async () => {
    const { network, up, opened, stream, clock } = build();
    up();
    send(network, peer);
    for (const attempt of [() => stream(2), () => stream(1, 1)]) {
      attempt().events.ended({ code: Code.Unavailable, message: "why" });
      await settle();
      clock.advance(400);
      await settle();
    }
    expect(opened.map(({ channel }) => channel.isClosed)).toEqual([false, false, true, false]);
  });

  it("for an unlisted member takes the reverse stream, and fails once that is gone", async () => {
    const { network, accept, clock, lines } = build({ snapshotAttemptsMax: 2 });
    network.setPeers([]);
    const reverse = accept("Reverse");
    const outcome = send(network, peer);
    expect(reverse.send.mock.calls.map(([bytes]) => decodeReverseFrame(bytes)?.kind)).toEqual(["open", "message"]);
    reverse.cancel();
    await settle();
    clock.advance(200);
    await settle();
    expect([outcome(), lines.at(-1)?.[1]?.error, reverse.send.mock.calls.length]).toEqual([
      [1, false],
      "peer/unknown: member 2 is not a known peer",
      2,
    ]);
  });
});
