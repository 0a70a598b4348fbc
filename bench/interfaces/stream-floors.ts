// The floors of the rows that use a stream. Their servers send prepared responses, so most of the time is the client's.
import { once } from "node:events";
import { connect, createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { WatchCreateRequest, WatchRequest, WatchResponse } from "@quorate/proto";
import { WebSocketServer } from "ws";
import { grpcMessage } from "../load/wire.mjs";
import type { Floor } from "./floors.ts";
import type { Flags, Target } from "./side.ts";

const watchPath = "/etcdserverpb.Watch/Watch";
const grpcType = { "content-type": "application/grpc" };
/** A gRPC message follows a flag and its length. */
const prefixBytes = 5;

/** @returns the member's messages for a watch of all keys from the first revision, with their prefixes. */
async function recordHistory({ endpoint, keys }: Target): Promise<Buffer[]> {
  const session = connect(endpoint);
  const stream = session.request(
    { ":method": "POST", ":path": watchPath, ...grpcType },
    { signal: AbortSignal.timeout(600_000) },
  );
  const value = WatchCreateRequest.create({
    key: Buffer.from("/data/"),
    rangeEnd: Buffer.from("/data0"),
    startRevision: 1n,
  });
  stream.write(grpcMessage(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } })));
  const messages: Buffer[] = [];
  let [unread, events] = [Buffer.alloc(0), 0];
  try {
    for await (const chunk of stream) {
      unread = Buffer.concat([unread, chunk]);
      while (unread.length >= prefixBytes && unread.length >= prefixBytes + unread.readUInt32BE(1)) {
        const message = unread.subarray(0, prefixBytes + unread.readUInt32BE(1));
        unread = unread.subarray(message.length);
        messages.push(message);
        events += WatchResponse.decode(message.subarray(prefixBytes)).events.length;
      }
      if (events >= keys) return messages;
    }
    throw new Error(`The watch ended after ${events} of ${keys} events.`);
  } finally {
    session.destroy();
  }
}

let recording: Promise<Buffer[]> | undefined;

export const recordedHistory: Floor = {
  name: "bare `node:http2` with the recorded responses",
  async measure(side) {
    const store = await side.store();
    recording ??= recordHistory(store);
    const messages = await recording;
    await using server = createServer({ maxSessionMemory: 100_000 });
    server.on("stream", (stream: ServerHttp2Stream, headers) => {
      stream.on("error", () => {}); // The client exits without ending its watch. An earlier failure fails its load.
      stream.once("wantTrailers", () => stream.sendTrailers({ "grpc-status": 0 }));
      stream.once("data", () => {
        stream.respond(grpcType, { waitForTrailers: true });
        if (headers[":path"] === watchPath) for (const message of messages) stream.write(message);
        else stream.end(grpcMessage(Buffer.alloc(0))); // The client opens its connection with a get.
      });
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    return await side.load("watch-history", { endpoint, keys: store.keys });
  },
};

/** Lease renewals against a server that answers each message with a constant of the real response's size. */
export function bareWebSocket(flags: Flags): Floor {
  const id = "7587870152021180417";
  const header = { cluster_id: id, member_id: id, revision: "200000", raft_term: "2" };
  const response = JSON.stringify({ result: { header, ID: id, TTL: "600" } });
  const measure: Floor["measure"] = async (side) => {
    const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
    server.on("connection", (socket) => socket.on("message", () => socket.send(response)));
    await once(server, "listening");
    try {
      const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
      return await side.load("websocket-keep-alive", { endpoint, keys: 0 }, { ...flags, lease: id });
    } finally {
      server.close();
    }
  };
  return { name: "bare `ws`", measure };
}
