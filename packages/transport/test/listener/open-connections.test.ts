import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { connect as connectTls } from "node:tls";
import { describe, expect, it, onTestFinished } from "vitest";
import { clientPreface } from "../../src/http2/protocol.js";
import { ConnectionRoom, createListener, type ListenerOptions, type RoomSize } from "../../src/index.js";
import { EchoService } from "../support/echo-services.js";
import { ManualClock } from "../support/manual-clock.js";
import { realPorts } from "../support/ports.js";
import { settings, unaryRequest } from "../support/raw-peer.js";

const file = (name: string): Buffer => readFileSync(new URL(`../fixtures/${name}`, import.meta.url));
const context = { cert: file("server.crt"), key: file("server.key") };
const get = (path: string, headers = ""): string => `GET ${path} HTTP/1.1\r\nHost: a\r\n${headers}\r\n`;
const call = (method: string): Buffer =>
  Buffer.concat([clientPreface, settings([]), unaryRequest(1, `/t.S/${method}`, Buffer.from("served"))]);
const upgrade = get(
  "/socket",
  "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n",
);
const endless = () => new ReadableStream({ start: (body) => body.enqueue(Buffer.from("served")) });
const pages: ListenerOptions = {
  http: ({ url }) => new Response(url.endsWith("/endless") ? endless() : "served"),
  httpCalls: { handle: ({ info }) => info.target === "/socket", upgrades: () => true, webSocketBytesMax: 100 },
};

describe.each([false, true])("at the connection limit (TLS: %s)", (isTls) => {
  function share(size: RoomSize) {
    const [room, clock, service] = [new ConnectionRoom(size), new ManualClock(), new EchoService()];
    async function listen() {
      const options = { ...pages, room, services: service.services, ...(isTls && { tls: { context: () => context } }) };
      const listener = createListener(options, { ...realPorts(), clock });
      const address = { host: "127.0.0.1", ...(await listener.listen({ host: "127.0.0.1", port: 0 })) };
      onTestFinished(async () => {
        const stopped = listener.stop({ graceMs: 0 });
        clock.advance(1);
        await stopped;
      });
      /** Resolves when the connection has received `awaited` or is closed. */
      const open = async (request: string | Buffer = get("/"), awaited = "served") => {
        clock.advance(1);
        const socket = isTls ? connectTls({ ...address, ca: file("ca.crt") }) : connect(address);
        let seen = "";
        // The time of a new connection begins again with its handshake.
        let isReady = !isTls;
        socket
          .on("error", () => {})
          .on("secureConnect", () => {
            isReady = true;
          })
          .on("data", (chunk) => {
            seen += chunk;
          })
          .write(request);
        await expect.poll(() => (isReady && seen.includes(awaited)) || socket.closed, { interval: 2 }).toBe(true);
        return { socket, isServed: seen.includes(awaited), seen: () => seen };
      };
      return { open, stats: () => listener.stats() };
    }
    return { room, clock, service, listen };
  }

  it("closes the connection that has been idle longest", async () => {
    const { open } = await share({ max: 3 }).listen();
    const [first, second, third] = [await open(), await open(), await open()];
    const fourth = await open();
    second.socket.write(get("/"));
    await once(second.socket, "data");
    const all = [first, second, third, fourth, await open()];
    await expect.poll(() => all.map(({ socket }) => socket.closed)).toEqual([true, false, true, false, false]);
  });

  it("keeps running calls, responses and WebSockets", async () => {
    const { listen, clock, service } = share({ max: 3 });
    const { open } = await listen();
    const busy = [await open(call("Hold"), "\0"), await open(get("/endless")), await open(upgrade, "101")];
    await expect.poll(() => service.held.length).toBe(1);
    clock.advance(10_000);
    expect((await open()).isServed).toBe(false);
    expect(busy.map(({ socket }) => socket.closed)).toEqual([false, false, false]);
  });

  it.each([
    { kind: "an HTTP/2 connection", request: call("Echo"), response: "served", afterMs: 1000, last: /max_idle$/ },
    { kind: "a silent connection", request: "", response: "", afterMs: 5000, last: /^$/ },
  ])("closes $kind only after $afterMs ms", async ({ request, response, afterMs, last }) => {
    const { listen, clock } = share({ max: 1 });
    const { open, stats } = await listen();
    const idle = await open(request, response);
    await expect.poll(() => stats().connections).toBe(1);
    clock.advance(afterMs - 2);
    expect([(await open()).isServed, (await open()).isServed]).toEqual([false, true]);
    await expect.poll(() => idle.socket.closed).toBe(true);
    expect(idle.seen()).toMatch(last);
  });

  it("leaves each listener its reserve, and closes another's idle connections beyond it", async () => {
    const { listen, room } = share({ max: 1, reserved: 1 });
    const [a, b, c] = [await listen(), await listen(), await listen()];
    const all = [await a.open(), await a.open()];
    for (let i = 0; i < 3; i++) all.push(await b.open(get("/endless")));
    all.push(await c.open());
    expect(all.map(({ isServed }) => isServed)).toEqual([true, true, true, true, false, true]);
    await expect.poll(() => all.map(({ socket }) => socket.closed)).toEqual([true, false, false, false, true, false]);
    for (const { socket } of all) socket.destroy();
    await expect.poll(() => [a, b, c].map(({ stats }) => stats().connections)).toEqual([0, 0, 0]);
    expect(room.size.taken[0]).toBe(0);
  });
});
