import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";
import { afterEach, describe, expect, it, vi } from "vitest";
import WebSocket from "ws";
import { createListener, type Listener } from "../../src/index.js";
import type { HttpCall, HttpCalls } from "../../src/http/http-call.js";
import { realPorts } from "../support/ports.js";

const running: Listener[] = [];
afterEach(async () => {
  for (const listener of running.splice(0)) await listener.stop({ graceMs: 0 });
});

/**
 * Echoes a body whole, or piece by piece where the path says so; leaves other paths to the pages.
 */
const echo = (call: HttpCall): boolean => {
  const { target, method } = call.info;
  if (!target.startsWith("/echo")) return false;
  const parts: string[] = [];
  const isStream = target === "/echo/stream";
  if (isStream) call.head(200, [["x-kind", "stream"]]);
  call.readBody({
    chunk: (bytes) => {
      const text = Buffer.from(bytes).toString();
      if (isStream) call.write(`${text}\n`);
      else parts.push(text);
      setImmediate(() => call.resumeBody());
      return false; // one at a time
    },
    end: () => (isStream ? call.end() : call.answer(201, [["x-method", method]], parts.join(""))),
    fail: (error) => call.answer(400, [], error.message),
  });
  return true;
};

const calls: HttpCalls = {
  handle: echo,
  upgrades: ({ target }) => target.startsWith("/echo"),
  webSocketBytesMax: 100,
};

const fixture = (name: string): Buffer => readFileSync(new URL(`../fixtures/${name}`, import.meta.url));

async function start(options: { isTls?: boolean; handle?: HttpCalls["handle"] } = {}): Promise<number> {
  const context = { cert: fixture("server.crt"), key: fixture("server.key") };
  const listener = createListener(
    {
      http: (_, info) => new Response(`page ${info.target}`),
      httpCalls: { ...calls, handle: options.handle ?? echo },
      ...(options.isTls === true ? { tls: { context: () => context } } : {}),
    },
    realPorts(),
  );
  running.push(listener);
  return (await listener.listen({ host: "127.0.0.1", port: 0 })).port;
}

/** Sends bytes and gives back all that comes until the end. */
async function exchange(port: number, text: string): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  let seen = "";
  socket.on("data", (chunk) => {
    seen += chunk.toString("latin1");
  });
  socket.on("error", () => {});
  socket.write(text);
  await once(socket, "close");
  return seen;
}

const close = "Host: a\r\nConnection: close\r\n";

describe("HTTP without Fetch", () => {
  it("answers over HTTP/1.1, several times on one connection, and leaves what it does not take", async () => {
    const port = await start();
    const first = "POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nhello";
    const seen = await exchange(port, `${first}GET /page HTTP/1.1\r\n${close}\r\n`);
    expect(seen).toMatch(
      /^HTTP\/1\.1 201 Created\r\nX-Method: POST\r\nContent-Length: 5\r\n(?:[^\r]+\r\n)*\r\nhelloHTTP\/1\.1 200/s,
    );
    expect(seen.endsWith("page /page")).toBe(true);
  });

  it("answers requests that come together in their order, and unusual ones behind plain ones", async () => {
    const port = await start();
    const plain = (body: string): string =>
      `POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
    const chunked = `POST /echo HTTP/1.1\r\n${close}Transfer-Encoding: chunked\r\n\r\n3\r\nend\r\n0\r\n\r\n`;
    const seen = await exchange(port, plain("one") + plain("") + plain("two") + chunked);
    const [, ...responses] = seen.split("HTTP/1.1 201 Created");
    expect(responses.map((one) => one.slice(one.indexOf("\r\n\r\n") + 4))).toEqual(["one", "", "two", "end"]);
  });

  it.each([
    ["a second length", "Content-Length: 1\r\nContent-Length: 2\r\n"],
    ["a space before a colon", "Content-Length : 1\r\n"],
    ["a length that is no number", "Content-Length: +1\r\n"],
    ["a second host", "Host: b\r\n"],
    ["a folded line", "X: a\r\n b\r\nContent-Length: x\r\n"],
  ])("leaves the judgement to a full parser about %s", async (_, lines) => {
    const port = await start();
    expect(await exchange(port, `POST /echo HTTP/1.1\r\nHost: a\r\n${lines}\r\na`)).toMatch(/^HTTP\/1\.1 400 /);
  });

  it.each(["HTTP/1.1", "WebSocket"])("counts what a client does not read, and can drop it (%s)", async (protocol) => {
    const port = await start({
      handle: (call) => {
        call.head(200, []);
        call.write("x".repeat(30_000_000));
        return true;
      },
    });
    const listener = running.at(-1) as Listener;
    const upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n";
    const headers = protocol === "WebSocket" ? `${upgrade}Sec-WebSocket-Key: ${"A".repeat(22)}==\r\n` : "";
    const open = async () => {
      const socket = connect(port, "127.0.0.1").on("error", () => {});
      socket.write(`GET /echo HTTP/1.1\r\nHost: a\r\n${headers}\r\n`);
      await expect.poll(() => listener.unsentBytes(), { timeout: 10_000 }).toBeGreaterThan(30_000_000);
      return socket;
    };
    const reading = (await open()).resume();
    await expect.poll(() => listener.unsentBytes(), { timeout: 10_000 }).toBe(0);
    expect(listener.dropStalled(0)).toBe(false);
    const paused = await open();
    expect([listener.dropStalled(600_000), listener.dropStalled(0), listener.unsentBytes()]).toEqual([false, true, 0]);
    await once(paused.resume(), "close");
    expect(reading.destroyed).toBe(false);
    reading.destroy();
  });

  it("streams an answer to a plain request", async () => {
    const port = await start();
    const socket = connect(port, "127.0.0.1");
    socket.write("POST /echo/stream HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nhello");
    let seen = "";
    for await (const chunk of socket) {
      seen += (chunk as Buffer).toString();
      if (seen.endsWith("0\r\n\r\n")) break;
    }
    expect(seen).toMatch(/^HTTP\/1\.1 200 OK\r\nX-Kind: stream\r\n.*\r\n\r\n6\r\nhello\n\r\n0\r\n\r\n$/s);
  });

  it("closes a connection that was quiet between requests when it stops", async () => {
    const port = await start();
    const socket = connect(port, "127.0.0.1");
    socket.write("POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n");
    await once(socket, "data");
    const closed = once(socket, "close");
    await running.splice(0)[0]?.stop({ graceMs: 60_000 });
    await closed;
  });

  it("tells a client that waits to go on when the body is read", async () => {
    const port = await start();
    const seen = await exchange(
      port,
      `POST /echo HTTP/1.1\r\n${close}Expect: 100-continue\r\nContent-Length: 1\r\n\r\na`,
    );
    expect(seen.startsWith("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 201")).toBe(true);
  });

  it("says what is wrong with a body, and closes", async () => {
    const port = await start();
    const seen = await exchange(port, `POST /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n`);
    expect(seen).toMatch(/^HTTP\/1\.1 400 .*invalid byte in chunk length$/s);
  });

  it("says when the client has gone", async () => {
    let tell: () => void = () => {};
    const gone = new Promise<void>((resolve) => {
      tell = resolve;
    });
    const port = await start({
      handle: (call) => {
        call.onGone(tell);
        call.head(200, []);
        call.write("begun");
        return true;
      },
    });
    const socket = connect(port, "127.0.0.1");
    socket.write("GET /echo HTTP/1.1\r\nHost: a\r\n\r\n");
    await once(socket, "data");
    socket.destroy();
    await gone;
  });

  it("answers over HTTP/2, whole and piece by piece", async () => {
    const client = connectHttp2(`https://127.0.0.1:${await start({ isTls: true })}`, { rejectUnauthorized: false });
    const ask = async (path: string, parts: readonly string[]): Promise<string> => {
      const stream = client.request({ ":method": "POST", ":path": path });
      let seen = "";
      stream.on("response", (headers) => {
        seen += `${headers[":status"]} ${headers["x-method"] ?? headers["x-kind"]} `;
      });
      stream.on("data", (chunk: Buffer) => {
        seen += chunk.toString();
      });
      for (const part of parts) {
        stream.write(part);
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
      stream.end();
      await once(stream, "close");
      return seen;
    };
    expect(await ask("/echo", ["a", "b", "c"])).toBe("201 POST abc");
    expect((await ask("/echo/stream", ["a", "b"])).replaceAll("\n", "")).toBe("200 stream ab");
    expect(await ask("/page", [])).toContain("page /page");
    client.close();
    await once(client, "close");
  });
});

describe("WebSockets", () => {
  it("are a body that never ends, and each piece of the answer is a message", async () => {
    const port = await start();
    const socket = new WebSocket(`ws://127.0.0.1:${port}/echo/stream`);
    await once(socket, "open");
    for (const text of ["one", "two", "three"]) {
      socket.send(text);
      const [data] = (await once(socket, "message")) as [Buffer];
      expect(data.toString()).toBe(text);
    }
    socket.close();
    await once(socket, "close");
  });

  it("end when a message is too long, and the member goes on", async () => {
    const port = await start();
    const socket = new WebSocket(`ws://127.0.0.1:${port}/echo/stream`);
    await once(socket, "open");
    socket.send("x".repeat(101));
    const [code] = (await once(socket, "close")) as [number];
    expect(code).toBe(1009);
    expect(await exchange(port, `GET /page HTTP/1.1\r\n${close}\r\n`)).toContain("page /page");
  });

  it("are ordinary requests where they are not granted", async () => {
    const port = await start();
    const upgrade = "Upgrade: websocket\r\nConnection: Upgrade, close\r\nSec-WebSocket-Version: 13\r\n";
    const key = "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
    expect(await exchange(port, `GET /page HTTP/1.1\r\nHost: a\r\n${upgrade}${key}\r\n`)).toContain("page /page");
    expect(await exchange(port, `GET /echo HTTP/1.1\r\nHost: a\r\n${upgrade}Sec-WebSocket-Key: x\r\n\r\n`)).toMatch(
      /^HTTP\/1\.1 400 /,
    );
  });
});

describe("a WebSocket's call", () => {
  async function open() {
    const { promise, resolve } = Promise.withResolvers<HttpCall>();
    const handle = (call: HttpCall): boolean => {
      resolve(call);
      return call.info.target === "/echo";
    };
    const url = `ws://127.0.0.1:${await start({ handle })}/echo`;
    const socket = new WebSocket(url, { headers: { "X-Name": "value" } });
    const messages: string[] = [];
    socket.on("message", (data, isBinary) => messages.push(isBinary ? "binary" : data.toString()));
    await once(socket, "open");
    return { url, socket, messages, call: await promise };
  }

  it("sends a message that follows a pong, which TLS has not written yet", async () => {
    const socket = new WebSocket(`wss://127.0.0.1:${await start({ isTls: true })}/echo/stream`, {
      rejectUnauthorized: false,
    });
    const [[response]] = await Promise.all([once(socket, "upgrade"), once(socket, "open")]);
    // The server reads both frames at once.
    response.socket.cork();
    socket.ping();
    socket.send("event");
    response.socket.uncork();
    expect(String((await once(socket, "message"))[0])).toBe("event");
    socket.terminate();
  });

  it("frames no message while the socket is full, and sends them in order afterwards", async () => {
    const { socket, messages, call } = await open();
    socket.pause();
    const send = vi.spyOn(WebSocket.prototype, "send");
    const written: string[] = [];
    for (let hasRoom = true; hasRoom && written.length === send.mock.calls.length;) {
      written.push(`${written.length}`.padEnd(10_000, "."));
      hasRoom = call.write(written.at(-1) ?? "");
    }
    const framed = send.mock.calls.length;
    send.mockRestore();
    expect(framed).toBe(written.length - 1);
    socket.resume();
    await expect.poll(() => messages.length, { timeout: 60_000 }).toBe(written.length);
    expect(messages).toEqual(written);
    socket.terminate();
  });

  it.each(["whole\n", Uint8Array.from(Buffer.from("whole\n"))])(
    "joins parts, and ends with its answer %j",
    async (body) => {
      const { socket, messages, call } = await open();
      expect(call.info).toMatchObject({ method: "POST", isWebSocket: true, protocol: "HTTP/1.1" });
      expect(call.headers).toContainEqual(["X-Name", "value"]);
      call.onGone(() => messages.push("gone"));
      expect([call.write(" a ", { isPart: true }), call.write("b\n")]).toEqual([true, true]);
      call.answer(200, [], body);
      expect(call.write("late")).toBe(true);
      await once(socket, "close");
      expect(messages).toEqual([" a b", "whole"]);
    },
  );

  it("waits for a slow client, and hears when it has gone", async () => {
    const { socket, call } = await open();
    socket.pause();
    const text = "x".repeat(1 << 20);
    while (call.write(text));
    socket.resume();
    await new Promise<void>((resolve) => call.onDrain(resolve));
    expect(call.write("more")).toBe(true);
    const failed = new Promise((fail) => call.readBody({ chunk: () => true, end() {}, fail }));
    socket.close();
    await new Promise<void>((resolve) => call.onGone(resolve));
    expect(await failed).toMatchObject({ name: "AbortError", message: "the client is gone" });
  });

  it("is closed if nobody takes it", async () => {
    const { url, socket } = await open();
    socket.close();
    expect((await once(new WebSocket(`${url}/other`), "close"))[0]).toBe(1005);
  });
});

it("shows the headers of an HTTP/1.1 call as sent but without its length, and fails its reader when the client goes", async () => {
  const { promise, resolve } = Promise.withResolvers<HttpCall>();
  const socket = connect(await start({ handle: (call) => resolve(call) ?? true }), "127.0.0.1");
  socket.write("POST /echo HTTP/1.0\r\nhOst: a\r\nContent-Length: 1\r\n\r\n");
  const call = await promise;
  expect([call.info.protocol, call.headers]).toEqual(["HTTP/1.0", [["hOst", "a"]]]);
  const failed = new Promise((fail) => call.readBody({ chunk: () => true, end() {}, fail }));
  socket.destroy();
  expect(await failed).toMatchObject({ code: "transport/bad-body", cause: expect.any(Error) });
});

it("closes the connection after an answer to a client that still waits to send its body", async () => {
  const port = await start({ handle: (call) => [1, 2].every((count) => call.answer(400 + count, [], "no") ?? true) });
  const seen = await exchange(port, "POST / HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n");
  expect(seen).toMatch(/^HTTP\/1\.1 401 .*\r\nConnection: close\r\n.*no$/s);
});

it("survives a handler that writes after its answer", async () => {
  const handle = (call: HttpCall): boolean => {
    call.answer(200, [], "whole");
    call.write("late");
    return true;
  };
  expect(await exchange(await start({ handle }), `GET / HTTP/1.1\r\n${close}\r\n`)).toMatch(/\r\n\r\nwhole$/);
});

it("says that a call waits behind an earlier response of its pipeline", async () => {
  const calls: HttpCall[] = [];
  const handle = (call: HttpCall): boolean => {
    if (calls.push(call) < 2) return true;
    const states = calls.map(({ isQueued }) => String(isQueued));
    for (const [at, one] of calls.entries()) one.answer(200, [], states[at] ?? "");
    return true;
  };
  const request = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n";
  const seen = await exchange(await start({ handle }), `${request}\r\n${request}Connection: close\r\n\r\n`);
  expect(seen).toMatch(/\r\n\r\nfalseHTTP.*\r\n\r\ntrue$/s);
});
