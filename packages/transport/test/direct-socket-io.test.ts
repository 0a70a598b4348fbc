import { createHash } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { PassThrough } from "node:stream";
import { buffer } from "node:stream/consumers";
import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, it, onTestFinished } from "vitest";
import { DirectWriter, readDirectly } from "../src/direct-socket-io.js";

const much = createHash("shake128", { outputLength: 3_000_000 }).digest();

async function buildPair() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const client = connect((server.address() as AddressInfo).port, "127.0.0.1");
  const [accepted] = (await once(server, "connection")) as [Socket];
  onTestFinished(() => {
    client.destroy();
    accepted.destroy();
    server.close();
  });
  return { client, accepted };
}

describe("readDirectly", () => {
  it("hands over what the stream held, then the rest without the stream, then the end", async () => {
    const { client, accepted } = await buildPair();
    client.write(much.subarray(0, 10));
    await once(accepted, "readable");
    const chunks: Buffer[] = [];
    readDirectly(accepted, (chunk) => chunks.push(chunk.length < 65_536 ? chunk : Buffer.from(chunk)));
    let streamed = 0;
    accepted.on("data", () => streamed++);
    client.end(much.subarray(10));
    await once(accepted, "end");
    expect(Buffer.concat(chunks).equals(much)).toBe(true);
    expect(streamed).toBe(0);
  });

  it.each(["before", "after"])("takes one read at most from a socket that was paused %s it began", async (when) => {
    const { client, accepted } = await buildPair();
    let bytes = 0;
    if (when === "before") accepted.pause();
    readDirectly(accepted, (chunk) => {
      bytes += chunk.length;
    });
    if (when === "after") accepted.pause();
    client.end(much);
    for (let turn = 0; turn < 50; turn++) await nextTurn();
    expect(bytes).toBeLessThanOrEqual(65_536);
    await once(accepted.resume(), "end");
    expect(bytes).toBe(much.length);
  });

  it("uses the stream of what is no socket of Node's", async () => {
    const stream = new PassThrough();
    const chunks: string[] = [];
    readDirectly(stream, (chunk) => chunks.push(String(chunk)));
    expect(new DirectWriter(stream).write(much, 1)).toBe(0);
    await once(stream.end("all"), "end");
    expect(chunks).toEqual(["all"]);
  });
});

describe("DirectWriter", () => {
  it("says how much a socket took until it was full", async () => {
    const { client, accepted } = await buildPair();
    const writer = new DirectWriter(accepted);
    const sent: Buffer[] = [];
    for (let taken = -1; taken !== 0; sent.push(much.subarray(0, taken))) taken = writer.write(much, 100_000);
    accepted.end();
    expect(sent.length).toBeGreaterThan(1);
    expect((await buffer(client)).equals(Buffer.concat(sent))).toBe(true);
  });

  it("does not overtake what waits in the stream", async () => {
    const { accepted } = await buildPair();
    accepted.cork();
    accepted.write("first");
    expect(new DirectWriter(accepted).write(much, 10)).toBe(0);
  });

  it("does not write to the descriptor of a closed socket, which another one may have by now", async () => {
    const { accepted } = await buildPair();
    const writer = new DirectWriter(accepted);
    accepted.destroy();
    await buildPair();
    expect(writer.write(much, 10)).toBe(0);
  });
});
