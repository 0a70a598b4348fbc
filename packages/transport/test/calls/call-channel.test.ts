import { createServer as createHttp2Server } from "node:http2";
import { connect, createServer, type Server, type Socket } from "node:net";
import { RealClock, silentLogger, silentMeter } from "@quorate/common";
import { SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  type CallChannel,
  type CallChannelOptions,
  Code,
  createCallChannel,
  createListener,
  GrpcServices,
} from "../../src/index.js";
import type { CallRequest } from "../../src/calls/call-outcome.js";
import type { LostConnection } from "../../src/calls/lost-connection.js";

const clock = new RealClock();
const text = (bytes: Uint8Array) => Buffer.from(bytes).toString();

function channelTo(port: number, more: Partial<CallChannelOptions> = {}): CallChannel {
  const open = (): Promise<Socket> =>
    new Promise((resolve, reject) => {
      const socket = connect(port, "127.0.0.1", () => resolve(socket));
      socket.once("error", reject);
    });
  const limits = { connectTimeoutMs: 5_000, answerBytesMax: 100_000_000, ...more };
  const channel = createCallChannel({ scheme: "http", authority: "here", connect: open, ...limits }, { clock });
  onTestFinished(() => channel.close());
  return channel;
}

const request = (path: string, message = "", more: Partial<CallRequest> = {}): CallRequest => {
  const rest = { metadata: new Map(), timeoutMs: undefined, signal: undefined };
  return { path: `/demo.Test/${path}`, message: Buffer.from(message), ...rest, ...more };
};

/** A server of ours with a few methods. */
async function serve(limits = {}) {
  const services = new GrpcServices();
  services.unary("/demo.Test/Echo", (call, message) => {
    const name = call.metadata.get("name") ?? "";
    call.reply(Buffer.concat([Buffer.from(name), message]));
  });
  services.unary("/demo.Test/Fail", (call) => call.fail({ code: Code.NotFound, message: "nö: 100%" }));
  const cancelled: string[] = [];
  services.unary("/demo.Test/Wait", (call, message) => {
    const name = text(message);
    call.onCancel(() => cancelled.push(name));
  });
  const ports = { clock, logger: silentLogger, meter: silentMeter, random: new SimulatedRandom(1) };
  const listener = createListener({ services, limits: { maxReceiveBytes: 50_000_000, ...limits } }, ports);
  const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
  const stop = () => listener.stop({ graceMs: 1_000 });
  onTestFinished(stop);
  return { port, stop, cancelled };
}

/** Something that listens and does what the test says. */
async function listen(take: (socket: Socket) => void): Promise<number> {
  const server: Server = createServer(take);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  const address = server.address();
  return typeof address === "object" && address !== null ? address.port : 0;
}

describe("CallChannel", () => {
  it("carries many calls at once, with their metadata", async () => {
    const channel = channelTo((await serve()).port);
    const responses = await Promise.all(
      Array.from({ length: 500 }, (_, i) =>
        channel.call(request("Echo", `${i}`, { metadata: new Map([["name", "n"]]) })),
      ),
    );
    expect(responses.map((one) => (one.kind === "answer" ? text(one.message) : one.failure))).toEqual(
      Array.from({ length: 500 }, (_, i) => `n${i}`),
    );
  });

  it("opens more connections when the server takes fewer calls on each than wait", async () => {
    const channel = channelTo((await serve({ maxConcurrentStreams: 10 })).port);
    const responses = await Promise.all(Array.from({ length: 95 }, () => channel.call(request("Echo"))));
    expect(responses.filter(({ kind }) => kind !== "answer")).toEqual([]);
  });

  it("keeps to the windows of both sides when messages are long", async () => {
    const channel = channelTo((await serve()).port);
    const long = "x".repeat(4_000_000);
    const responses = await Promise.all([channel.call(request("Echo", long)), channel.call(request("Echo", long))]);
    for (const one of responses) expect(one.kind === "answer" && text(one.message) === long).toBe(true);
  });

  it("tells what the server says of a failure", async () => {
    const channel = channelTo((await serve()).port);
    expect(await channel.call(request("Fail"))).toEqual({
      kind: "failed",
      failure: { status: Code.NotFound, message: "nö: 100%", wasSent: true },
    });
    expect(await channel.call(request("Nope"))).toMatchObject({ failure: { status: Code.Unimplemented } });
  });

  it("knows what a balancer means that answers without the server", async () => {
    const balancer = createHttp2Server((asked, response) => {
      response.writeHead(Number(asked.url.split("/").at(-1)));
      response.end("no server");
    });
    await new Promise<void>((resolve) => balancer.listen(0, "127.0.0.1", resolve));
    onTestFinished(() => void balancer.close());
    const { port } = balancer.address() as { port: number };
    const channel = channelTo(port);
    const message = "unexpected HTTP status code received from server: 503";
    expect(await channel.call(request("503"))).toMatchObject({ failure: { status: Code.Unavailable, message } });
    expect(await channel.call(request("500"))).toMatchObject({ failure: { status: Code.Unknown } });
  });

  it("tells the server of calls that are cancelled or late", async () => {
    const { port, cancelled } = await serve();
    const channel = channelTo(port);
    const over = new AbortController();
    const waiting = channel.call(request("Wait", "cancelled", { signal: over.signal }));
    expect(await channel.call(request("Wait", "late", { timeoutMs: 50 }))).toMatchObject({
      failure: { status: Code.DeadlineExceeded },
    });
    over.abort();
    expect(await waiting).toMatchObject({ failure: { status: Code.Canceled, wasSent: true } });
    await expect.poll(() => cancelled.sort()).toEqual(["cancelled", "late"]);
  });

  it("refuses an answer that is too long, and goes on", async () => {
    const channel = channelTo((await serve()).port, { answerBytesMax: 10 });
    expect(await channel.call(request("Echo", "12345678901"))).toMatchObject({
      failure: { status: Code.ResourceExhausted, message: "grpc: received message larger than max (11 vs. 10)" },
    });
    expect(await channel.call(request("Echo", "1234567890"))).toMatchObject({ kind: "answer" });
  });

  it("lets running calls end when the server stops, and says of new ones that they have not left", async () => {
    const { port, stop } = await serve();
    const channel = channelTo(port);
    await channel.call(request("Echo"));
    const running = channel.call(request("Wait", "", { timeoutMs: 500 }));
    await new Promise((resolve) => setTimeout(resolve, 50));
    const stopped = stop();
    expect(await running).toMatchObject({ failure: { status: Code.DeadlineExceeded } });
    await stopped;
    expect(await channel.call(request("Echo"))).toMatchObject({
      failure: { status: Code.Unavailable, wasSent: false },
    });
  });

  it("connects again after its connection is lost", async () => {
    const { port } = await serve();
    const sockets: Socket[] = [];
    const between = await listen((socket) => {
      const server = connect(port, "127.0.0.1");
      socket.pipe(server).pipe(socket);
      for (const one of [socket, server]) one.on("error", () => {});
      sockets.push(socket);
    });
    const channel = channelTo(between);
    const running = channel.call(request("Wait"));
    await channel.call(request("Echo"));
    sockets[0]?.destroy();
    expect(await running).toMatchObject({ failure: { status: Code.Unavailable, wasSent: true } });
    expect(await channel.call(request("Echo", "again"))).toMatchObject({ kind: "answer" });
  });

  it("says in its user's words why there is no connection", async () => {
    const describe = (lost: LostConnection): string => `lost: ${lost.kind}`;
    const leaving = await listen((socket) => socket.destroy());
    const silent = await listen((socket) => socket.resume());
    const reasonAt = async (port: number): Promise<unknown> => {
      const outcome = await channelTo(port, { describe, connectTimeoutMs: 500 }).call(request("Echo"));
      return outcome.kind === "failed" && outcome.failure.message;
    };
    expect(await Promise.all([reasonAt(1), reasonAt(silent)])).toEqual(["lost: failed", "lost: late"]);
    expect(await reasonAt(leaving)).toMatch(/^lost: (closed|failed)$/); // what was on its way may be answered by a reset
  });

  it("ends a connection on which nobody answers", async () => {
    const port = await listen((socket) => {
      socket.write(Buffer.of(0, 0, 0, 4, 0, 0, 0, 0, 0)); // empty settings
      socket.resume();
    });
    const channel = channelTo(port, { pings: { everyMs: 20, timeoutMs: 20 } });
    const message = "error reading from server: the server gives no sign of life";
    expect(await channel.call(request("Echo"))).toMatchObject({ failure: { status: Code.Unavailable, message } });
  });

  it("sends nothing to a server that takes connections and does not serve yet", async () => {
    const port = await listen((socket) => socket.resume());
    const failure = { status: Code.Unavailable, message: "no connection within 50 ms", wasSent: false };
    expect(await channelTo(port, { connectTimeoutMs: 50 }).call(request("Echo"))).toEqual({ kind: "failed", failure });
  });

  it("ends a connection that speaks something else", async () => {
    const port = await listen((socket) => socket.end("HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n"));
    expect(await channelTo(port).call(request("Echo"))).toMatchObject({ failure: { status: Code.Unavailable } });
  });

  const frame = (type: number, flags: number, id: number, ...payload: number[]) =>
    Buffer.of(0, payload.length >> 8, payload.length & 0xff, type, flags, 0, 0, 0, id, ...payload);
  const settings = frame(4, 0, 0);
  const broken: [string, Buffer, string][] = [
    ["a reset without its reason", frame(3, 0, 1), "reset of a wrong size"],
    ["a window update that is cut", frame(8, 0, 0, 1), "window update of a wrong size"],
    ["a goodbye that names no call", frame(7, 0, 0, 0), "goaway of a wrong size"],
    ["a continuation of nothing", frame(9, 4, 1), "continuation of nothing"],
    ["frames without room", frame(4, 0, 0, 0, 5, 0, 0, 0, 0), "frame size out of range"],
    [
      "headers without end",
      Buffer.concat([frame(1, 0, 1), ...Array(70).fill(frame(9, 0, 1, ...Array(16_000).fill(0)))]),
      "header block too large",
    ],
  ];
  it("says that a server which leaves at once has not seen the call, and why it leaves", async () => {
    const reason = [...Buffer.from("full")];
    for (const [code, message] of [
      [0, "the server ends the connection"],
      [11, "the server ends the connection: full"],
    ] as const) {
      const goodbye = frame(7, 0, 0, 0, 0, 0, 0, 0, 0, 0, code, ...reason);
      const port = await listen((socket) => socket.on("error", () => {}).write(Buffer.concat([settings, goodbye])));
      const failure = { status: Code.Unavailable, message, wasSent: false };
      const channel = channelTo(port);
      expect(await channel.call(request("Echo"))).toEqual({ kind: "failed", failure });
      const ended = Promise.withResolvers<unknown>();
      channel.stream({ path: "/test.Calls/Echo", metadata: new Map() }, { message: () => {}, ended: ended.resolve });
      expect(await ended.promise).toMatchObject({ message });
    }
  });

  for (const [title, bytes, reason] of broken) {
    it(`ends a connection on which the server sends ${title}`, async () => {
      const port = await listen((socket) => {
        socket.on("error", () => {}); // the other side has heard enough
        socket.write(settings);
        socket.on("data", (chunk) => void (chunk.includes("hello") && socket.write(bytes)));
      });
      expect(await channelTo(port).call(request("Echo", "hello"))).toMatchObject({
        failure: { status: Code.Unavailable, message: expect.stringContaining(reason) },
      });
    });
  }
});

describe("CallChannel.stream", () => {
  /** Answers each message with itself, and ends when the client does. */
  async function serveEcho() {
    const cancelled: string[] = [];
    const services = new GrpcServices();
    services.bidi("/demo.Test/Chat", (call) => {
      const name = call.metadata.get("name") ?? "";
      call.sendHead();
      call.onMessage((message) => void call.send(Buffer.from(message)));
      call.onHalfClose(() => call.end());
      call.onCancel(() => cancelled.push(name));
    });
    services.bidi("/demo.Test/Refuse", (call) => call.fail({ code: Code.FailedPrecondition, message: "not you" }));
    const ports = { clock, logger: silentLogger, meter: silentMeter, random: new SimulatedRandom(1) };
    const listener = createListener({ services, limits: { maxReceiveBytes: 50_000_000 } }, ports);
    const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
    onTestFinished(() => listener.stop({ graceMs: 0 }));
    return { port, cancelled };
  }

  function open(channel: CallChannel, path: string, name = "") {
    const seen: string[] = [];
    const lengths: number[] = [];
    const stream = channel.stream(
      { path: `/demo.Test/${path}`, metadata: new Map([["name", name]]) },
      {
        begun: () => void seen.push("begun"),
        message: (bytes) => {
          lengths.push(bytes.length);
          if (bytes.length < 100) seen.push(text(bytes));
        },
        ended: ({ code, message }) => void seen.push(`ended ${code} ${message}`),
      },
    );
    return { stream, seen, lengths };
  }

  it("carries messages both ways until the client ends, those from before the connection too", async () => {
    const { stream, seen } = open(channelTo((await serveEcho()).port), "Chat");
    stream.write(Buffer.from("a"));
    stream.write(Buffer.alloc(0));
    stream.write(Buffer.from("b"));
    await expect.poll(() => seen).toEqual(["begun", "a", "", "b"]);
    stream.end();
    await expect.poll(() => seen.at(-1)).toBe("ended 0 ");
  });

  it("cuts messages out of whatever pieces come, and says when the system has taken each", async () => {
    const { stream, lengths } = open(channelTo((await serveEcho()).port), "Chat");
    const sizes = [1, 16_379, 16_380, 3_000_000, 4, 70_000, 1_100_000, 5];
    const taken: number[] = [];
    for (const size of sizes) stream.write(Buffer.alloc(size, "x"), () => taken.push(size));
    await expect.poll(() => lengths, { timeout: 5000 }).toEqual(sizes);
    expect(taken).toEqual(sizes);
  });

  it("tells why the server does not want it, and why there is no server", async () => {
    const { port } = await serveEcho();
    const refused = open(channelTo(port), "Refuse");
    const nowhere = open(channelTo(1), "Chat");
    await expect.poll(() => refused.seen).toEqual(["ended 9 not you"]);
    await expect.poll(() => nowhere.seen).toEqual(["ended 14 connect ECONNREFUSED 127.0.0.1:1"]);
  });

  it("hears nothing more after it was cancelled, which the server is told", async () => {
    const { port, cancelled } = await serveEcho();
    const { stream, seen } = open(channelTo(port), "Chat", "me");
    stream.write(Buffer.from("a"));
    await expect.poll(() => seen).toEqual(["begun", "a"]);
    stream.write(Buffer.from("b"));
    stream.cancel();
    await expect.poll(() => cancelled).toEqual(["me"]);
    expect(seen).toEqual(["begun", "a"]);
  });

  it("ends with its channel, also when there is no connection yet", async () => {
    const { port } = await serveEcho();
    const channel = channelTo(port);
    const early = open(channel, "Chat");
    channel.close();
    await expect.poll(() => early.seen).toEqual(["ended 14 the connection was closed by this client"]);
  });

  it("holds the server up while it is paused", async () => {
    const services = new GrpcServices();
    let sent = 0;
    services.bidi("/demo.Test/Flood", (call) => {
      const flood = (): void => {
        let hasRoom = true;
        for (; sent < 200 && hasRoom; sent++) hasRoom = call.send(Buffer.alloc(10_000));
        if (sent === 200) call.end();
      };
      call.onDrain(flood);
      flood();
    });
    const ports = { clock, logger: silentLogger, meter: silentMeter, random: new SimulatedRandom(1) };
    const listener = createListener({ services }, ports);
    const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
    onTestFinished(() => listener.stop({ graceMs: 0 }));
    let received = 0;
    let end: number | undefined;
    const stream = channelTo(port, { answerWindow: 100_000 }).stream(
      { path: "/demo.Test/Flood", metadata: new Map() },
      {
        message: (bytes) => {
          received += bytes.length;
        },
        ended: ({ code }) => {
          end = code;
        },
      },
    );
    stream.pause();
    await expect.poll(() => received).toBe(90_000); // the window lets no tenth message through
    stream.resume();
    await expect.poll(() => end).toBe(Code.OK);
    expect(received).toBe(2_000_000);
  });

  it("says whether the server may have seen it", async () => {
    const nowhere = open(channelTo(1), "Chat");
    const there = open(channelTo((await serveEcho()).port), "Refuse");
    expect(there.stream.wasSent).toBe(false);
    await expect.poll(() => [nowhere.seen.length, there.seen.length]).toEqual([1, 1]);
    expect([nowhere.stream.wasSent, there.stream.wasSent]).toEqual([false, true]);
  });

  for (const [title, status, type, expected] of [
    ["a page", 200, "text/html", 'ended 2 unexpected content-type "text/html": is a member listening there?'],
    ["a balancer's regret", 503, "text/plain", "ended 14 unexpected HTTP status code received from server: 503"],
    [
      "an answer without an end",
      200,
      "application/grpc",
      "ended 14 error reading from server: the answer ends without a status",
    ],
  ] as const) {
    it(`takes ${title} for no answer`, async () => {
      const web = createHttp2Server((_, response) => {
        response.writeHead(status, { "content-type": type });
        response.end(type === "application/grpc" ? "" : "hello, nobody is here");
      });
      await new Promise<void>((resolve) => web.listen(0, "127.0.0.1", resolve));
      onTestFinished(() => void web.close());
      const { seen } = open(channelTo((web.address() as { port: number }).port), "Chat");
      await expect.poll(() => seen.at(-1)).toBe(expected);
    });
  }

  it("refuses a message that is too long", async () => {
    const { port } = await serveEcho();
    const { stream, seen } = open(channelTo(port, { answerBytesMax: 10 }), "Chat");
    stream.write(Buffer.alloc(11));
    await expect.poll(() => seen.at(-1)).toBe("ended 8 grpc: received message larger than max (11 vs. 10)");
  });
});
