// Calls a member's methods from inside the process, as member 2.
import type { ClusterId, MemberId, PeerReceiver } from "@quorate/common";
import type { SnapshotSink } from "@quorate/common/internal";
import { describe, expect, it } from "vitest";
import { LocalCaller } from "../../src/grpc/local-call.js";
import { Metadata } from "../../src/grpc/metadata.js";
import { Code, createPeerNetwork, GrpcServices, type PeerLimits } from "../../src/index.js";
import { readFrames, sealBatch } from "../../src/peers/batch.js";
import { callHeaders } from "../../src/peers/handshake.js";
import { decodeReverseFrame, encodeReverseFrame } from "../../src/peers/reverse-frames.js";
import { crcDigestHeader, SnapshotDigest } from "../../src/peers/snapshot-digest.js";
import { decodeReceiverFrame, encodeSenderFrame, type SenderFrame } from "../../src/peers/snapshot-frames.js";
import { buildRecorder, settle } from "../support/recorder.js";

const [self, other] = [1n, 2n] as [MemberId, MemberId];
const identity = { self, cluster: 0xc1n as ClusterId, version: { server: "3.7.1", minCluster: "3.0.0" } };
const peer = { remoteAddress: "127.0.0.1", remotePort: 7, isTls: false, commonName: undefined };
const batch = sealBatch(Buffer.of(0, 0, 0, 0, 0, 0, 0, 1, 65));
const unavailable = (message: string) => ({ code: Code.Unavailable, message });

/** Without `given`, the member is still starting. */
function build(given?: Partial<PeerReceiver>, limits: Partial<PeerLimits> = {}) {
  const recorder = buildRecorder();
  const removed = new Set<MemberId>();
  const network = createPeerNetwork({ ...identity, limits, isRemoved: (id) => removed.has(id) }, recorder.ports);
  if (given !== undefined) network.receive(given as PeerReceiver);
  const services = new GrpcServices();
  network.register(services);
  const caller = new LocalCaller({ services, maxReceiveBytes: 1000 }, recorder.ports);
  function call(method: string, ...headers: (readonly [string, string])[]) {
    const metadata = Metadata.fromWire([...headers, ...callHeaders({ ...identity, self: other }, self)]);
    const heard = { messages: [] as Buffer[], status: undefined as unknown };
    const local = caller.call(
      `/quorate.peer.v1.Peer/${method}`,
      { metadata, peer, timeoutMs: undefined },
      {
        message: (parts) => heard.messages.push(Buffer.concat(parts)) > 0,
        end: (status) => Object.assign(heard, { status }),
      },
    );
    return Object.assign(heard, { local });
  }
  return { ...recorder, network, removed, call };
}

describe.each(["Messages", "Reverse"])("a stream of %s", (method) => {
  type Member = ReturnType<typeof build>;

  it.each<[string, (member: Member, stream: ReturnType<Member["call"]>) => unknown]>([
    ["another stream of the same member has come", ({ call }) => call(method)],
    ["the stream has ended", (_, stream) => stream.local.halfClose()],
    ["the member stops", ({ network }) => network.stop()],
    ["removed member", ({ network, removed }) => removed.add(other) && network.setPeers([])],
  ])("ends with '%s'", (reason, cause) => {
    const member = build();
    const stream = member.call(method);
    member.network.setPeers([]);
    member.call("Messages", ["quorate-lane", "urgent"]);
    expect(stream.status).toBeUndefined();
    cause(member, stream);
    expect(stream.status).toEqual(unavailable(reason));
  });
});

describe("a stream of messages", () => {
  it("is counted, and ends at a malformed batch", () => {
    const messages: unknown[] = [];
    const { call, values, lines } = build({ message: (from, bytes) => void messages.push([from, ...bytes]) });
    const stream = call("Messages");
    for (const bytes of [batch, Buffer.of(1)]) stream.local.request(bytes);
    expect(messages).toEqual([[2n, 65]]);
    expect(values).toEqual({ "peer.received From=2": 10, "peer.receive_failures From=2": 1 });
    const fields = { "local-member-id": "1", "remote-peer-id": "2", lane: "ordered" };
    expect(lines).toEqual([["warn: failed to read a batch of messages from remote peer", fields]]);
  });

  it("carries messages back while it is open, up to their limit", () => {
    const { call, network } = build(undefined, { messageBytesMax: 2 });
    const send = (...bytes: number[]) => network.send(other, [Buffer.from(bytes)], "urgent");
    const [ordered, urgent] = [call("Messages"), call("Messages", ["quorate-lane", "urgent"])];
    ordered.local.request(batch);
    expect([send(1, 2), send(1, 2, 3)]).toEqual([true, false]);
    const received: number[] = [];
    for (const bytes of ordered.messages) readFrames(bytes, (message) => received.push(...message));
    expect([received, urgent.messages]).toEqual([[1, 2], []]);
    ordered.local.cancel();
    expect(send(1)).toBe(false);
  });
});

it("logs the refusal of a caller every five seconds, with both sides' versions", () => {
  const { call, lines, clock } = build();
  const counts = [0, 4999, 1].map((ms) => {
    clock.advance(ms);
    call("Probe", ["quorate-to", "9"], ["quorate-server-version", "3.6.0"]).local.request(batch);
    return lines.length;
  });
  expect(counts).toEqual([1, 1, 2]);
  expect(lines[0]?.[1]).toEqual({
    "local-member-id": "1",
    "local-member-cluster-id": "c1",
    "local-member-server-version": "3.7.1",
    "local-member-server-minimum-cluster-version": "3.0.0",
    "remote-peer-server-name": "2",
    "remote-peer-server-version": "3.6.0",
    "remote-peer-server-minimum-cluster-version": "3.0.0",
    "remote-peer-cluster-id": "c1",
    "remote-peer-id-stream-handler": "9",
    "remote-addr": "127.0.0.1:7",
  });
});

it.each<[string, string, string]>([
  ["quorate-to", "9", "data origin mismatch"],
  ["quorate-cluster-id", "c2", "data origin mismatch"],
  ["quorate-to", "x", "cannot process message to mismatch member"],
  ["quorate-server-version", "2.999.999", "incompatible version"],
  ["quorate-min-cluster-version", "3.7.2", "incompatible version"],
  ["quorate-server-version", "v3.7.1", "malformed peer headers"],
  ["quorate-min-cluster-version", "", "malformed peer headers"],
  ["quorate-from", "x2", "malformed peer headers"],
  ["quorate-from", "2x", "malformed peer headers"],
])("asks about the origin of the data only where a caller is well-formed: %s %s", (name, value, message) => {
  const origins = { claim: () => "", refusal: () => undefined, mismatch: () => "other data" };
  const { call, lines } = build({ origins });
  expect(call("Messages", [name, value]).status).toEqual({ code: Code.FailedPrecondition, message });
  expect(lines[0]?.[1]?.error).toBe(message === "data origin mismatch" ? "other data" : undefined);
});

describe("a question", () => {
  const ask = ({ call }: ReturnType<typeof build>) => {
    const request = call("Ask");
    request.local.request(batch);
    return request;
  };

  it("is refused by a member that is starting", () => {
    expect(ask(build()).status).toEqual(unavailable("the member is starting"));
  });

  it("counts against the limit until it is answered, even if its caller has gone", async () => {
    const responses: PromiseWithResolvers<Uint8Array>[] = [];
    const respond = () => (responses[responses.push(Promise.withResolvers()) - 1] as (typeof responses)[0]).promise;
    const member = build({ answer: respond }, { questionsMax: 2 });
    const tooMany = { code: Code.ResourceExhausted, message: "too many questions" };
    ask(member).local.cancel();
    const second = ask(member);
    expect(ask(member).status).toEqual(tooMany);
    responses[1]?.reject(new Error("no"));
    await settle();
    expect(second.status).toEqual({ code: Code.Aborted, message: "no" });
    expect([ask(member).status, ask(member).status]).toEqual([undefined, tooMany]);
    for (const { resolve } of responses) resolve(batch);
    await settle();
    expect([ask(member).status, ask(member).status, ask(member).status]).toEqual([undefined, undefined, tooMany]);
  });
});

describe("a question on a reverse stream", () => {
  type Asked = ReturnType<ReturnType<typeof build>["call"]> & Pick<ReturnType<typeof build>, "clock">;
  const status = (code: number) => encodeReverseFrame({ kind: "status", call: 1, status: { code, message: "why" } });
  const unreachable = (reason: string) => ({ code: "peer/unreachable", member: 2n, reason });

  it.each<[object, (asked: Asked) => unknown, string[]]>([
    [unreachable("the member's connection has ended"), ({ local }) => local.cancel(), []],
    [unreachable("malformed frame"), ({ local }) => local.request(Buffer.of(1)), []],
    [unreachable("malformed frame"), ({ local }) => local.request(encodeReverseFrame({ kind: "cancel", call: 1 })), []],
    [unreachable("why"), ({ local }) => local.request(status(Code.OK)), []],
    [{ code: "peer/refused", member: 2n, reason: "why" }, ({ local }) => local.request(status(Code.Aborted)), []],
    [{ code: "peer/timeout", member: 2n }, ({ clock }) => clock.advance(50), ["cancel"]],
  ])("fails with %o", async (fault, cause, lastFrames) => {
    const { call, network, clock } = build();
    const stream = call("Reverse");
    const asked = network.ask(other, batch, { timeoutMs: 50 });
    cause({ ...stream, clock });
    await expect(asked).rejects.toMatchObject({ fault });
    expect(stream.messages.map((bytes) => decodeReverseFrame(bytes)?.kind)).toEqual(["open", "message", ...lastFrames]);
    expect(clock.pending).toBe(0);
  });

  it("is refused beyond the limits on questions and bytes, and without a stream", async () => {
    const { call, network } = build(undefined, { questionsMax: 1, queueBytesMax: 9 });
    const ask = (length: number) => network.ask(other, Buffer.alloc(length), { timeoutMs: 50 });
    await expect(ask(1)).rejects.toMatchObject({ fault: { code: "peer/unknown", member: 2n } });
    const { local } = call("Reverse");
    await expect(ask(10)).rejects.toMatchObject({ fault: unreachable("too many questions") });
    const asked = ask(9);
    await expect(ask(1)).rejects.toMatchObject({ fault: unreachable("too many questions") });
    for (const number of [7, 1])
      local.request(encodeReverseFrame({ kind: "message", call: number, bytes: Buffer.of(number) }));
    local.request(status(Code.OK));
    expect([...(await asked)]).toEqual([1]);
  });
});

describe("a snapshot", () => {
  const begin = { kind: "begin", sizeBytes: 4, header: Buffer.from("h") } as const;
  const chunk = (offset: number, text: string) => ({ kind: "chunk", offset, data: Buffer.from(text) }) as const;
  const ids = { "local-member-id": "1", "remote-snapshot-sender-id": "2" };

  function end(digestFrom: number, text: string): SenderFrame {
    const hash = new SnapshotDigest();
    hash.update(Buffer.from(text));
    return { kind: "end", digestFrom, digest: hash.digest() };
  }

  function buildReceiver(changes: Partial<SnapshotSink> = {}, limits: Partial<PeerLimits> = {}) {
    const told: string[] = [];
    let receivedBytes = 0;
    const snapshot = (): SnapshotSink => ({
      receivedBytes,
      async write(bytes) {
        told.push(`write ${Buffer.from(bytes)}`);
        receivedBytes += bytes.length;
      },
      finish: async () => void told.push("finish"),
      abort: (options) => void told.push(options?.isCorrupt ? "corrupt" : "abort"),
      ...changes,
    });
    const member = build({ snapshot }, limits);
    async function send(...frames: SenderFrame[]) {
      const attempt = member.call("Snapshot", crcDigestHeader);
      const room = frames.map((frame) => attempt.local.request(encodeSenderFrame(frame)));
      await settle();
      return Object.assign(attempt, { room });
    }
    return { ...member, told, send };
  }

  it("is resumed with the digest of the whole, and its attempts are logged and counted", async () => {
    const { send, told, lines, values, clock } = buildReceiver();
    const first = await send(begin, chunk(0, "a"));
    expect(values["snapshot.receive.running From=2"]).toBe(1);
    clock.advance(100);
    const second = await send(begin, chunk(1, "b"), chunk(2, "cd"));
    clock.advance(500);
    second.local.request(encodeSenderFrame(end(0, "abcd")));
    await settle();
    expect([first.status, second.status]).toEqual([
      { code: Code.Canceled, message: "cancelled" },
      { code: Code.OK, message: "" },
    ]);
    expect(told.join()).toMatch(/^write a,abort,write b(,write )?cd,finish$/);
    const responses = second.messages.map(decodeReceiverFrame);
    expect(responses[0]).toEqual({ kind: "begun", receivedBytes: 1, digestFrom: 0 });
    expect(responses.at(-1)).toEqual({ kind: "taken", receivedBytes: 4 });
    const sized = { ...ids, "incoming-snapshot-bytes": 4 };
    expect(lines).toEqual([
      ["info: receiving database snapshot", { ...sized, "received-bytes": 0 }],
      ["warn: failed to receive database snapshot", { ...ids, "received-bytes": 1, error: "cancelled" }],
      ["info: receiving database snapshot", { ...sized, "received-bytes": 1 }],
      ["info: received and saved database snapshot", sized],
    ]);
    expect(values).toEqual({
      "peer.received From=2": 4,
      "snapshot.receive.running From=2": 0,
      "snapshot.receive.failures From=2": 1,
      "snapshot.receive.success From=2": 1,
      "snapshot.receive.duration From=2": 0.5,
    });
  });

  it("with another header gets a digest of its own", async () => {
    const { send } = buildReceiver();
    await send(begin, chunk(0, "a"));
    const attempt = await send({ ...begin, header: Buffer.from("i") }, chunk(1, "bcd"), end(1, "bcd"));
    expect(decodeReceiverFrame(attempt.messages[0] as Buffer)).toMatchObject({ digestFrom: 1 });
    expect(attempt.status).toMatchObject({ code: Code.OK });
  });

  it.each<[string, SenderFrame[], string[]]>([
    ["chunk out of place", [chunk(0, "")], []],
    ["chunk out of place", [begin, chunk(0, "abcde")], ["abort"]],
    ["the snapshot's checksum is wrong", [end(0, "")], []],
    ["the snapshot's checksum is wrong", [begin, chunk(0, "abc"), end(0, "abc")], ["write abc", "corrupt"]],
    ["the snapshot's checksum is wrong", [begin, chunk(0, "abcd"), end(1, "abcd")], ["write abcd", "corrupt"]],
    ["the snapshot is cut off", [begin, chunk(0, "abcd")], ["write abcd", "abort"]],
  ])("ends with '%s' (%#)", async (message, frames, expected) => {
    const { send, told, lines } = buildReceiver();
    const attempt = await send(...frames);
    attempt.local.halfClose();
    await settle();
    expect([attempt.status, told, lines.length]).toMatchObject([{ message }, expected, expected.length && 2]);
  });

  it("is refused by a member that is starting, or does not want it", () => {
    expect(build().call("Snapshot").status).toMatchObject({ message: expect.stringContaining("through 0.6.0") });
    expect(build().call("Snapshot", crcDigestHeader).status).toEqual(unavailable("the member is starting"));
    const attempt = build({ snapshot: () => undefined }).call("Snapshot", crcDigestHeader);
    attempt.local.request(encodeSenderFrame(begin));
    expect(attempt.status).toEqual({ code: Code.FailedPrecondition, message: "the snapshot is not wanted" });
  });

  it("is not read beyond its window, and not replaced, while the sink writes", async () => {
    const writing = Promise.withResolvers<void>();
    const { send, told } = buildReceiver({ write: () => writing.promise }, { snapshotWindowBytes: 28 });
    const first = await send(begin, chunk(0, "a"), chunk(1, "b"), chunk(2, "c"));
    expect(first.room).toEqual([true, true, true, false]);
    expect([(await send()).status, told]).toEqual([unavailable("the attempt before is not over"), []]);
    writing.resolve();
    await settle();
    expect([first.status, told]).toMatchObject([{ code: Code.Canceled }, ["abort"]]);
    expect((await send()).status).toBeUndefined();
  });

  it("ignores what a replaced attempt still sends", async () => {
    const writing = Promise.withResolvers<void>();
    const { send } = buildReceiver({ write: () => writing.promise });
    const first = await send(begin, chunk(0, "a"));
    await send();
    first.local.request(Buffer.from("malformed"));
    writing.resolve();
    await settle();
    expect(first.status).toMatchObject({ code: Code.Canceled });
  });

  it("is aborted when the member stops", async () => {
    const { send, told, network } = buildReceiver();
    await send(begin);
    await network.stop();
    expect(told).toEqual(["abort"]);
  });

  it.each([
    ["write", ["abort"]],
    ["finish", ["write abcd"]],
  ])("fails with the error of its sink's %s", async (step, expected) => {
    const { send, told } = buildReceiver({ [step]: () => Promise.reject(new Error("disk full")) });
    const { status } = await send(begin, chunk(0, "abcd"), end(0, "abcd"));
    expect([status, told]).toEqual([{ code: Code.Internal, message: "disk full" }, expected]);
  });
});
