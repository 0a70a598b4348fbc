import type { MemberId } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { lengthPrefix } from "../../src/rafthttp/frames.js";
import { settle } from "../support/recorder.js";
import { buildMember, chunks, peer, removed } from "./support.js";

const stream = "/raft/stream/message";
const head = Buffer.concat([lengthPrefix(1), Buffer.from("m")]);
const ownHeaders = { "x-etcd-cluster-id": "c1", "x-server-version": "3.4.0" };
const never = () => new Promise(() => {});
const textOf = async (response: Promise<Response>) => `${(await response).status} ${await (await response).text()}`;

describe("a request", () => {
  const tooLarge = "413 error reading body (the body exceeds the limit of 10 bytes)";

  it.each<[string, string, Record<string, string>, (string | Buffer)[]?]>([
    ["404 404 page not found", `/x${stream}/2`, {}],
    ["404 404 page not found", `${stream}/2/x`, {}],
    ["404 invalid from", `${stream}/0`, {}],
    ["404 invalid from", `${stream}/x2`, {}],
    ["404 invalid from", `${stream}/2x`, {}],
    ["404 error sender not found", `${stream}/7`, {}],
    ["404 error sender not found", "/raft/snapshot", { "x-server-from": "7" }, [head]],
    ["400 invalid from", "/raft", { "x-server-from": "" }, []],
    ["400 invalid", "/raft", {}, ["bad"]],
    ["400 failed to decode raft message (unexpected EOF)", "/raft/snapshot", {}, []],
    ["403 cannot process message from removed member", "/raft", { "x-server-from": "dead" }, []],
    ["405 Method Not Allowed", `${stream}/2`, {}, []],
    ["409 Quorate members use their own peer protocol with each other", `${stream}/5`, {}],
    ["412 incompatible version", `${stream}/2`, { "x-server-version": "v3.4.0" }],
    ["412 incompatible version", `${stream}/2`, { "x-server-version": "3.4.x" }],
    ["412 incompatible version", `${stream}/2`, { "x-min-cluster-version": "3.10.0" }],
    [tooLarge, "/raft", { "content-length": "11" }, []],
    [tooLarge, "/raft", {}, ["123456", "78901"]],
  ])("is refused with '%s' (%#)", async (expected, path, headers, body) => {
    const { serve } = buildMember([], { messageBytesMax: 10 });
    expect(await textOf(serve(path, headers, body && chunks(...body)))).toBe(`${expected}\n`);
  });

  it("is served at the limits of size and version", async () => {
    const { serve, values } = buildMember([], { messageBytesMax: 10 });
    const headers = { "content-length": "10", "x-server-version": "3.0.0", "x-min-cluster-version": "3.4.9" };
    for (const _ of [1, 2, 3]) {
      const response = await serve("/raft", headers, chunks("12345", "67890"));
      expect([response.status, Object.fromEntries(response.headers)]).toEqual([204, ownHeaders]);
    }
    await serve("/raft", { "x-server-from": "7" }, chunks("bad"));
    expect(values).toEqual({
      "peer.received From=2": 30,
      "peer.received From=0": 3,
      "peer.receive_failures From=0": 1,
    });
  });

  it("that is refused closes its connection, and is logged every five seconds", async () => {
    const { serve, lines, clock } = buildMember();
    const long = "f".repeat(100);
    const refuse = () => serve(`/${long}`, { "x-server-from": long, "x-etcd-cluster-id": `c${long}` });
    const closing = { "content-type": "text/plain; charset=utf-8", connection: "close" };
    expect(Object.fromEntries((await refuse()).headers)).toEqual({ ...ownHeaders, ...closing });
    for (const ms of [4999, 1]) {
      expect(lines.length).toBe(1);
      clock.advance(ms);
      await refuse();
    }
    const fields = {
      "local-member-id": "1",
      "local-member-cluster-id": "c1",
      "remote-peer-id": "f".repeat(16),
      "remote-peer-cluster-id": "c".padEnd(16, "f"),
      "url.path": "/".padEnd(64, "f"),
      error: "404 page not found",
    };
    expect(lines).toEqual(Array(2).fill(["warn: rejected a request in etcd's peer protocol", fields]));
  });

  it("is refused if its body stalls, trickles, or needs too much memory", async () => {
    const { serve, clock } = buildMember([], { messageBytesMax: 2, keepAliveTimeoutMs: 10, snapshotStallMs: 5 });
    const post = (...pieces: Parameters<typeof chunks>) => textOf(serve("/raft", {}, chunks(...pieces)));
    const stalled = [post("ab", never), post("ab", never)];
    await settle();
    expect(await post("a")).toBe("503 too many requests are being received\n");
    clock.advance(10);
    expect(await Promise.all(stalled)).toEqual(Array(2).fill("400 error reading body (no data within 10 ms)\n"));
    expect(await post(() => clock.advance(5), "a")).toBe("204 ");
    expect(await post(() => clock.advance(6), "a")).toBe("408 the body arrives too slowly\n");
  });

  it("of another route gets its whole body", async () => {
    const { wire } = buildMember();
    const call = (body?: AsyncIterable<Uint8Array>) => ({ method: "POST", path: "/", headers: new Headers(), body });
    const echo = (body: Uint8Array) => new Response(Buffer.from(body));
    expect(await textOf(wire.routes.withBody(call(chunks("a", "b")), 2, echo))).toBe("200 ab");
    expect(await textOf(wire.routes.withBody(call(), 2, echo))).toBe("200 ");
    await expect(wire.routes.withBody(call(), 2, () => Promise.reject(new Error("own")))).rejects.toThrow("own");
  });

  it("for a probe gets the time, and learns that this is Quorate", async () => {
    const response = await buildMember().serve("/raft/probing");
    expect(await response.json()).toEqual({ OK: true, Now: "1970-01-01T00:16:40.000Z" });
    expect(Object.fromEntries(response.headers)).toMatchObject({ ...ownHeaders, "x-quorate-server": "true" });
  });
});

describe("a snapshot", () => {
  it("is counted with its duration", async () => {
    const { serve, clock, values, events } = buildMember();
    expect(
      await textOf(
        serve(
          "/raft/snapshot",
          {},
          chunks(head, () => clock.advance(500), "file"),
        ),
      ),
    ).toBe("204 ");
    expect(events).toEqual(["file of 1 chunks"]);
    expect(values).toMatchObject({ "snapshot.receive.success From=2": 1, "snapshot.receive.duration From=2": 0.5 });
  });

  it("makes way for the next one once its sender has been silent for the keep-alive timeout", async () => {
    const { serve, clock, values } = buildMember();
    const old = textOf(serve("/raft/snapshot", {}, chunks(head, never)));
    for (const ms of [4999, 1]) {
      await settle();
      expect(values["snapshot.receive.running From=2"]).toBe(1);
      clock.advance(ms);
      expect(await textOf(serve("/raft/snapshot", {}, chunks(head)))).toBe("503 another snapshot is being received\n");
    }
    expect(await old).toBe("500 failed to save KV snapshot (the sender is silent, and another one waits)\n");
    expect(values["snapshot.receive.failures From=2"]).toBe(1);
  });
});

describe("a stream that the peer has dialed", () => {
  const readerOf = async (response: Promise<Response>) =>
    ((await response).body as ReadableStream<Uint8Array>).getReader();
  const lengthOf = async (reader: ReadableStreamDefaultReader<Uint8Array>) => (await reader.read()).value?.length;

  it.each([{ queueMessagesMax: 2 }, { queueBytesMax: 21 }])(
    "queues up to %j, and sends it in batches",
    async (limits) => {
      const { serve, wire, values, clock } = buildMember([], { ...limits, batchBytesMax: 18 });
      const send = () => wire.send(peer, Buffer.from("0123456789").subarray(0, 2), { needsLink: true });
      expect(send()).toBe(false);
      const reader = await readerOf(serve(`${stream}/2`));
      expect(await lengthOf(reader)).toBe(10);
      expect([send(), send(), send()]).toEqual([true, true, false]);
      clock.advance(1500);
      expect([await lengthOf(reader), await lengthOf(reader)]).toEqual([18, 2]);
      const heartbeat = lengthOf(reader);
      await settle();
      clock.advance(1500);
      expect([await heartbeat, values]).toEqual([10, { "peer.sent To=2": 4, "peer.send_failures To=2": 2 }]);
    },
  );

  it("replaces the one before, and is a loss only if it has carried messages", async () => {
    const { serve, wire, events, clock } = buildMember();
    const [appends, first] = [await readerOf(serve("/raft/stream/msgapp/2")), await readerOf(serve(`${stream}/2`))];
    expect(await lengthOf(appends)).toBe(1);
    await appends.cancel();
    expect(events).toEqual([]);
    const second = await readerOf(serve(`${stream}/2`));
    await expect(first.read()).rejects.toMatchObject({ code: "transport/closed", message: "the stream was closed" });
    expect(wire.programOf(peer)).toEqual({ kind: "etcd", version: "3.4.23", clusterVersion: "" });
    wire.stop();
    await expect(second.read()).rejects.toThrow("closed");
    expect([events, clock.pending]).toEqual([["lost 2"], 0]);
  });
});

it("answers at most eight unlisted members, until they are removed or it stops", async () => {
  const gone = new Set<MemberId>([removed]);
  const { serve, wire, values } = buildMember([], {}, { isRemoved: (member) => gone.has(member) });
  const post = (from: number) => textOf(serve("/raft", { "x-server-from": from.toString(16) }, chunks("m")));
  const known = () => [2, 10, 11, 12, 18].filter((member) => wire.status(BigInt(member) as MemberId));
  for (const from of [2, 10, 10, 11, 12, 13, 14, 15, 16, 17, 18]) await post(from);
  expect([known(), values["peer.received From=0"]]).toEqual([[2, 11, 12, 18], 10]);
  gone.add(11n as MemberId);
  wire.setPeers([{ member: 12n as MemberId, urls: [] }]);
  expect(known()).toEqual([12, 18]);
  wire.setPeers([]);
  expect(known()).toEqual([18]);
  wire.stop();
  wire.setPeers([{ member: peer, urls: [] }]);
  expect([await post(2), known(), wire.programOf(peer)]).toEqual(["400 the member stops\n", [], undefined]);
  expect(wire.send(peer, head, { needsLink: false })).toBe(false);
});
