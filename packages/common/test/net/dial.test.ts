import { once } from "node:events";
import { type AddressInfo, createServer, Socket } from "node:net";
import { text } from "node:stream/consumers";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { dial } from "../../src/index.js";
import { firstConnected } from "../../src/net/dial.js";

const signal = new AbortController().signal;
const host = "127.0.0.1";

async function serve(accept: (socket: Socket) => void): Promise<{ host: string; port: number }> {
  const server = createServer((socket) => accept(socket.on("error", () => {}))).listen(0, host);
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return { host, port: (server.address() as AddressInfo).port };
}

async function closedPort(): Promise<number> {
  const server = createServer().listen(0, host);
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

/** Resolves no name, as where only the proxy knows the members. */
const literalsOnly = async (name: string) => (name === host ? [name] : Promise.reject(new Error(`no ${name}`)));

describe("dial", () => {
  it("tries each address of a name", async () => {
    const { port } = await serve((socket) => socket.end("here"));
    const lookUp = async () => ["::1", host];
    expect(await text(await dial({ host: "db.test", port }, { signal, lookUp }))).toBe("here");
  });

  it("reports the refusal when no address connects", async () => {
    const lookUp = async () => ["::1", host];
    const dialing = dial({ host: "db.test", port: await closedPort() }, { signal, lookUp });
    await expect(dialing).rejects.toThrow("ECONNREFUSED");
  });

  it("stops waiting for a lookup when it is aborted", async () => {
    const over = new AbortController();
    const dialing = dial({ host: "db.test", port: 1 }, { signal: over.signal, lookUp: () => new Promise(() => {}) });
    over.abort();
    await expect(dialing).rejects.toThrow("no connection in time");
  });

  it("reaches an abstract socket", async ({ skip }) => {
    skip(process.platform !== "linux", "only Linux has abstract sockets");
    const server = createServer((socket) => socket.end("here")).listen(`\0dial-test-${process.pid}`);
    onTestFinished(() => void server.close());
    await once(server, "listening");
    expect(await text(await dial({ path: `@dial-test-${process.pid}` }, { signal }))).toBe("here");
  });
});

describe("dial through a proxy", () => {
  const place = { host: "db.test", port: 2379 };
  const respond = (response: string) => serve((socket) => socket.once("data", () => socket.end(response)));

  it("leaves the name to the proxy, authenticates, and keeps what came with the response", async () => {
    let request = "";
    const address = await serve((socket) =>
      socket.once("data", (chunk) => {
        request = String(chunk);
        socket.end("HTTP/1.0 200 Connection established\r\nVia: p\r\n\r\nearly");
      }),
    );
    const proxy = { ...address, credentials: "ann:secret" };
    expect(await text(await dial(place, { signal, proxy, lookUp: literalsOnly }))).toBe("early");
    expect(request).toBe(
      "CONNECT db.test:2379 HTTP/1.1\r\nHost: db.test:2379\r\nProxy-Authorization: Basic YW5uOnNlY3JldA==\r\n\r\n",
    );
  });

  it.each(["HTTP/1.1 200 OK\n\n", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"])(
    "accepts %j, and keeps the tunnel after a later abort",
    async (response) => {
      const proxy = await respond(`${response}early`);
      const dialing = new AbortController();
      const socket = await dial(place, { signal: dialing.signal, proxy, lookUp: literalsOnly });
      dialing.abort();
      expect(await text(socket)).toBe("early");
    },
  );

  it.each([
    ["407 Proxy Authentication Required", "HTTP/1.1 407 Proxy Authentication Required\r\n\r\n"],
    ["the response is not HTTP", "x".repeat(70_000)],
    ["the proxy closed the connection", "HTTP/1.1 200"],
  ])("fails with: %s", async (reason, response) => {
    const proxy = { ...(await respond(response)), credentials: "ann:secret" };
    const message = `HTTP proxy ${host}:${proxy.port}: no tunnel to db.test:2379: ${reason}`;
    await expect(dial(place, { signal, proxy })).rejects.toMatchObject({ code: "EPROXY", message });
  });

  it("sends an international name in its ASCII form", async () => {
    const proxy = await respond("HTTP/1.1 403 Forbidden\r\n\r\n");
    await expect(dial({ ...place, host: "例え.test" }, { signal, proxy })).rejects.toThrow(
      "no tunnel to xn--r8jz45g.test:2379: 403 Forbidden",
    );
  });

  it("names a proxy that is down, and does not go around it", async () => {
    const [server, port] = [await serve((socket) => socket.end()), await closedPort()];
    await expect(dial(server, { signal, proxy: { host, port } })).rejects.toThrow(
      `HTTP proxy ${host}:${port}: connect`,
    );
  });

  it("uses a fallback proxy only when there is no direct connection", async () => {
    const route = { signal, isDirectFirst: true, lookUp: literalsOnly };
    const server = await serve((socket) => socket.end("direct"));
    expect(await text(await dial(server, { ...route, proxy: { host, port: await closedPort() } }))).toBe("direct");
    const proxy = await respond("HTTP/1.1 200 OK\r\n\r\ntunnel");
    expect(await text(await dial(place, { ...route, proxy }))).toBe("tunnel");
  });
});

describe("firstConnected", () => {
  it("lets a slow attempt go on after the next has started, and closes the loser", async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const connects: ((socket: Socket) => void)[] = [];
    const attempt = () => new Promise<Socket>((resolve) => connects.push(resolve));
    const result = firstConnected([attempt, attempt, attempt], 300, signal);
    await vi.advanceTimersByTimeAsync(599);
    const sockets = connects.map((connect) => {
      const socket = new Socket();
      connect(socket);
      return socket;
    });
    expect(await result).toBe(sockets[0]);
    await vi.runAllTimersAsync();
    expect([connects.length, ...sockets.map(({ destroyed }) => destroyed)]).toEqual([2, false, true]);
  });
});
