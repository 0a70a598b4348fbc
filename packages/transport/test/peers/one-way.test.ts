import { createServer, type AddressInfo, connect } from "node:net";
import type { PeerReceiver, SnapshotSource } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { decodeReverseFrame, encodeReverseFrame, type ReverseFrame } from "../../src/peers/reverse-frames.js";
import { atEnd, startPeer, startRelay, type TestPeer, until, untilLinked } from "./support.js";

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const patient = { timeoutMs: 60_000 };

/** `closed` can connect to `open`, through a relay, but not the other way round. */
async function oneWay(receiver: Partial<PeerReceiver> = {}, limits = {}) {
  const open = await startPeer(1, { receiver: { capabilities: ["a"] } });
  const closed = await startPeer(2, { receiver, limits });
  const relay = await startRelay(open.port);
  const firewall = createServer((socket) => socket.resetAndDestroy());
  await new Promise<void>((resolve) => firewall.listen(0, "127.0.0.1", resolve));
  atEnd(() => firewall.close());
  const urls = [`http://127.0.0.1:${(firewall.address() as AddressInfo).port}`];
  open.network.setPeers([{ member: closed.id, urls }]);
  closed.network.setPeers([{ member: open.id, urls: [relay.url] }]);
  await until(() => open.network.status(closed.id)?.inboundSinceMs !== undefined);
  return { open, closed, relay };
}

/** A snapshot of several windows, and a receiver that can resume it. */
function snapshotOf(onChunk: (receivedBytes: number) => void = () => {}) {
  const bytes = Buffer.alloc(5_000_000, "snapshot");
  const received: Uint8Array[] = [];
  const receivedBytes = (): number => received.reduce((sum, { length }) => sum + length, 0);
  const source: SnapshotSource = {
    header: Buffer.from("header"),
    sizeBytes: bytes.length,
    async *chunks(fromByte) {
      yield bytes.subarray(fromByte);
    },
    close: () => {},
  };
  const snapshot: PeerReceiver["snapshot"] = () => ({
    receivedBytes: receivedBytes(),
    write: async (chunk) => {
      received.push(chunk);
      onChunk(receivedBytes());
    },
    finish: async () => {},
    abort: () => {},
  });
  const send = (from: TestPeer, to: TestPeer): Promise<boolean> =>
    new Promise((resolve) => from.network.sendSnapshot(to.id, source, resolve));
  return { snapshot, send, isWhole: () => Buffer.concat(received).equals(bytes) };
}

describe("a member that cannot be dialed", () => {
  it("answers questions, also of a member that does not list it", async () => {
    const { open, closed } = await oneWay();
    expect(open.network.status(closed.id)?.isConnected).toBe(false);
    const responses = ["a", "b"].map((request) => open.network.ask(closed.id, Buffer.from(request), patient));
    expect((await Promise.all(responses)).map(text)).toEqual(["1 asked a", "1 asked b"]);
    open.network.setPeers([]);
    expect(text(await open.network.ask(closed.id, Buffer.from("c"), patient))).toBe("1 asked c");
  });

  it("tells a refusal from a timeout and from a lost connection", async () => {
    const asked: string[] = [];
    const { open, closed, relay } = await oneWay({
      answer: (_, request) => {
        asked.push(text(request));
        return text(request) === "refused" ? Promise.reject(new Error("no")) : new Promise(() => {});
      },
    });
    const fault = (request: string, options = patient): Promise<unknown> =>
      open.network.ask(closed.id, Buffer.from(request), options).catch((error: { fault: unknown }) => error.fault);
    expect(await fault("refused")).toMatchObject({ code: "peer/refused", reason: "no" });
    expect(await fault("late", { timeoutMs: 1 })).toMatchObject({ code: "peer/timeout" });
    const lost = fault("lost");
    await until(() => asked.includes("lost"));
    relay.cut();
    expect(await lost).toMatchObject({ code: "peer/unreachable" });
  });

  it("does not count finished questions against its limit", async () => {
    const { open, closed } = await oneWay({}, { questionsMax: 1 });
    for (const request of "abcd")
      expect(text(await open.network.ask(closed.id, Buffer.from(request), patient))).toBe(`1 asked ${request}`);
  });

  it("takes a snapshot while it has the most questions that it allows", async () => {
    const { snapshot, send, isWhole } = snapshotOf();
    const [asked, response] = [Promise.withResolvers<void>(), Promise.withResolvers<Uint8Array>()];
    const respond = (): Promise<Uint8Array> => {
      asked.resolve();
      return response.promise;
    };
    const { open, closed } = await oneWay({ snapshot, answer: respond }, { questionsMax: 1 });
    const request = open.network.ask(closed.id, Buffer.from("a"), patient);
    await asked.promise;
    expect([await send(open, closed), isWhole()]).toEqual([true, true]);
    response.resolve(Buffer.from("b"));
    expect(text(await request)).toBe("b");
  });

  it("gets messages of several megabytes, in order", async () => {
    const { open, closed } = await oneWay();
    for (const letter of "abc") expect(open.network.send(closed.id, [Buffer.alloc(3_000_000, letter)])).toBe(true);
    await until(() => closed.messages.length === 3);
    expect(closed.messages.map((message) => message.slice(0, 3))).toEqual(["1:a", "1:b", "1:c"]);
  });

  it("gets a snapshot, which resumes after a broken connection", async () => {
    let cut: (() => void) | undefined;
    const { snapshot, send, isWhole } = snapshotOf((receivedBytes) => {
      if (receivedBytes < 2_000_000) return;
      cut?.();
      cut = undefined;
    });
    const { open, closed, relay } = await oneWay({ snapshot });
    cut = relay.cut;
    expect([await send(open, closed), isWhole(), cut]).toEqual([true, true, undefined]);
  });

  it("declares its capabilities, and learns those of the other member", async () => {
    const { open, closed } = await oneWay({ capabilities: ["b"] });
    expect([open.network.status(closed.id)?.capabilities, closed.network.status(open.id)?.capabilities]).toEqual([
      ["b"],
      ["a"],
    ]);
  });

  it("refuses the calls of a member whose data differs", async () => {
    const { open, closed } = await oneWay({ origins: { claim: () => "a", refusal: () => "it differs" } });
    await expect(open.network.ask(closed.id, Buffer.from("a"), patient)).rejects.toMatchObject({
      fault: { code: "peer/unreachable", reason: "data origin mismatch" },
    });
  });
});

describe("a member that takes no new connections", () => {
  it("gets a snapshot on one that exists", async () => {
    const { snapshot, send, isWhole } = snapshotOf();
    const [from, to] = [await startPeer(1), await startPeer(2, { receiver: { snapshot } })];
    const firewall = createServer((socket) => {
      const onward = connect(to.port, "127.0.0.1");
      for (const end of [socket, onward]) atEnd(() => end.destroy());
      socket
        .on("error", () => {})
        .pipe(onward.on("error", () => {}))
        .pipe(socket);
    });
    await new Promise<void>((resolve) => firewall.listen(0, "127.0.0.1", resolve));
    from.network.setPeers([{ member: to.id, urls: [`http://127.0.0.1:${(firewall.address() as AddressInfo).port}`] }]);
    await untilLinked(from, to);
    firewall.close();
    expect([await send(from, to), isWhole()]).toEqual([true, true]);
  });
});

describe("frames of a reverse stream", () => {
  const frames: ReverseFrame[] = [
    { kind: "open", call: 1, path: "/a/B", metadata: [["name", "value"]] },
    { kind: "message", call: 2 ** 32 - 1, bytes: Buffer.from("bytes") },
    { kind: "half-close", call: 3 },
    { kind: "cancel", call: 4 },
    { kind: "status", call: 5, status: { code: 10, message: "no" } },
  ];

  it.each(frames)("are read as they were written: $kind", (frame) => {
    expect(decodeReverseFrame(encodeReverseFrame(frame))).toEqual(frame);
  });

  it("are refused when they are cut off or of an unknown kind", () => {
    expect([Buffer.of(1, 0), Buffer.of(9, 0, 0, 0, 1)].map(decodeReverseFrame)).toEqual([undefined, undefined]);
  });
});
