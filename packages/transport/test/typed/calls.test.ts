import { createHash } from "node:crypto";
import { EventEmitter, on, once } from "node:events";
import { readFileSync } from "node:fs";
import { PassThrough } from "node:stream";
import { Client, credentials, Server, ServerCredentials, type ServerDuplexStream } from "@grpc/grpc-js";
import { AssertionError } from "@quorate/common";
import { expect, it, onTestFinished } from "vitest";
import { Code, createGrpcClient, createGrpcServer, GrpcError, jsonMethod, type Metadata } from "../../src/index.js";
import { collect, method, rawMethod, serve } from "./support.js";

const noise = (outputLength: number): Buffer =>
  createHash("shake128", { outputLength }).update(`${outputLength}`).digest();
const digest = (messages: readonly Buffer[]) => messages.map((one) => createHash("sha1").update(one).digest("hex"));
const messages = [0, 1, 70_000, 3_000_000, ...Array.from({ length: 600 }, (_, at) => at)].map(noise);
const ping = { ...method, path: "/test.Service/Ping" };

it("serves grpc-js a stream whose messages the handler keeps, with headers and trailers", async () => {
  const { address } = await serve((server) =>
    server.bidi(rawMethod, (requests, { setHeaders, setTrailers }) => {
      setHeaders({ first: "1" });
      setTrailers({ last: "2" });
      return collect(requests);
    }),
  );
  const client = new Client(address, credentials.createInsecure());
  onTestFinished(() => client.close());
  const call = client.makeBidiStreamRequest(method.path, rawMethod.requestSerialize, rawMethod.responseDeserialize);
  for (const message of messages) call.write(message);
  call.end();
  const [[headers], [status], responses] = await Promise.all([
    once(call, "metadata"),
    once(call, "status"),
    collect(call),
  ]);
  expect([headers.get("first"), status.metadata.get("last"), digest(responses)]).toEqual([
    ["1"],
    ["2"],
    digest(messages),
  ]);
});

it("calls a grpc-js server", async () => {
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  const echo = { ...rawMethod, requestStream: true, responseStream: true };
  server.addService({ echo }, { echo: (call: ServerDuplexStream<unknown, unknown>) => call.pipe(call) });
  const port = await new Promise((resolve) =>
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (_, bound) => resolve(bound)),
  );
  using client = createGrpcClient(`127.0.0.1:${port}`);
  expect(digest(await collect(client.bidi(echo, messages)))).toEqual(digest(messages));
});

it("lets both sides reuse the buffers that they send", async () => {
  function* reusing(): Generator<Buffer> {
    const buffer = Buffer.alloc(20_000);
    for (let count = 0; count < 100; count++) yield buffer.fill(noise(count + 1));
  }
  const received: Buffer[] = [];
  const { client } = await serve((server) =>
    server.bidi(rawMethod, (requests) => collect(requests, received).then(reusing)),
  );
  const expected = digest(Array.from(reusing(), (buffer) => Buffer.from(buffer)));
  expect([digest(await collect(client.bidi(rawMethod, reusing()))), digest(received)]).toEqual([expected, expected]);
});

it.each([new Error("secret"), new AssertionError("secret"), undefined, Object.create(null)])(
  "hides and logs the failure %#",
  async (error) => {
    const { client, errors } = await serve((server) => server.unary(method, () => Promise.reject(error)));
    await expect(client.unary(method, "")).rejects.toMatchObject({ status: Code.Internal, message: "internal error" });
    expect(errors).toHaveLength(1);
  },
);

it("reports messages that cannot be decoded or encoded", async () => {
  const { client, errors } = await serve((server) => {
    server.unary(method, () => Symbol() as never);
    server.unary({ ...rawMethod, path: ping.path }, () => Buffer.from("{"));
  });
  await expect(client.unary(rawMethod, Buffer.from("{"))).rejects.toMatchObject({ status: Code.InvalidArgument });
  await expect(client.unary(method, "")).rejects.toMatchObject({ status: Code.Internal });
  await expect(client.unary(ping, "")).rejects.toThrow("the response cannot be decoded");
  expect(errors).toEqual([expect.stringContaining("JSON cannot represent")]);
});

it("delivers the responses before a failure", async () => {
  const { client } = await serve((server) =>
    server.serverStream(method, function* (request, { metadata }) {
      yield* [request, `${metadata.get("user")}`];
      throw new GrpcError(Code.NotFound, "nö");
    }),
  );
  const received: string[] = [];
  await expect(
    collect(client.serverStream(method, "a", { metadata: { User: "ann" } }), received),
  ).rejects.toMatchObject({ status: Code.NotFound, message: "nö" });
  expect(received).toEqual(["a", "ann"]);
  await expect(client.unary(method, "a")).rejects.toThrow("exactly one response");
});

it.each(["abort", "failed source", "oversized message", "client close", "server close"] as const)(
  "a handler never sees a complete stream after: %s",
  async (cause) => {
    const received: string[] = [];
    const outcome = Promise.withResolvers<unknown>();
    const { client, server, errors } = await serve(
      (server) =>
        server.clientStream(method, async (requests, { signal }) => {
          outcome.resolve(await collect(requests, received).catch(() => signal.reason));
          return "";
        }),
      { limits: { maxReceiveBytes: 10 } },
    );
    const [source, abort] = [new PassThrough({ objectMode: true }), new AbortController()];
    const result = client.clientStream(method, source, { signal: abort.signal }).catch((error) => error);
    source.write("a");
    await expect.poll(() => received).toEqual(["a"]);
    await {
      abort: () => abort.abort(new Error("stop")),
      "failed source": () => source.destroy(new Error("stop")),
      "oversized message": () => source.end("longer than the limit"),
      "client close": () => client.close(),
      "server close": () => server.close({ graceMs: 0 }),
    }[cause]();
    expect([await outcome.promise, await result, errors]).toEqual([expect.any(GrpcError), expect.any(Error), []]);
  },
);

it("closes an idle source when the client returns from an idle stream", async () => {
  const events = new EventEmitter();
  const { client } = await serve((server) =>
    server.serverStream(method, () => on(events, "news") as AsyncIterable<never>),
  );
  const responses = client.serverStream(method, "");
  const pending = responses.next();
  await expect.poll(() => events.listenerCount("news")).toBe(1);
  await responses.return?.();
  expect((await pending).done).toBe(true);
  await expect.poll(() => events.listenerCount("news")).toBe(0);
});

it("stops an endless source while nobody reads, in both directions", async () => {
  const { client } = await serve((server) => {
    server.bidi(rawMethod, (requests) => requests);
    server.unary(ping, (request) => request);
  });
  const message = noise(65_536);
  let produced = 0;
  const closed = Promise.withResolvers<void>();
  function* endless(): Generator<Buffer> {
    try {
      for (; ; produced++) yield message;
    } finally {
      closed.resolve();
    }
  }
  const responses = client.bidi(rawMethod, endless());
  for (let trip = 0; trip < 300; trip++) await client.unary(ping, "");
  expect(produced).toBeLessThan(100);
  for await (const _ of responses) if (produced > 200) break;
  await closed.promise;
});

it("enforces a timeout, and lets running calls finish at close", async () => {
  const [started, release] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
  const { client, server } = await serve((server) =>
    server.unary(method, (request) => {
      if (request === "second") started.resolve();
      return release.promise;
    }),
  );
  await expect(client.unary(method, "first", { timeoutMs: 20 })).rejects.toMatchObject({
    status: Code.DeadlineExceeded,
  });
  const running = client.unary(method, "second", { timeoutMs: Number.POSITIVE_INFINITY });
  await started.promise;
  const closing = server.close({ graceMs: 600_000 });
  setImmediate(() => release.resolve("done"));
  expect(await running).toBe("done");
  await closing;
  client.close();
  await expect(client.unary(method, "")).rejects.toMatchObject({ status: Code.Unavailable });
});

it("verifies certificates in both directions", async () => {
  const file = (name: string): Buffer => readFileSync(new URL(`../fixtures/${name}`, import.meta.url));
  const identity = (name: string) => ({ cert: file(`${name}.crt`), key: file(`${name}.key`), ca: file("ca.crt") });
  const { address } = await serve((server) => server.unary(method, (_, { peer }) => `${peer.isTls}`), {
    tls: { context: () => identity("server"), clientCertificate: "verify" },
  });
  const outcomes: unknown[] = [];
  for (const change of [{}, { ca: undefined }, { serverName: "other" }, { cert: undefined, key: undefined }]) {
    using client = createGrpcClient(address, { tls: { ...identity("client"), ...change } });
    outcomes.push(await client.unary(method, "").catch(({ status }) => status));
  }
  expect(outcomes).toEqual(["true", Code.Unavailable, Code.Unavailable, Code.Unavailable]);
});

it("refuses mistakes", async () => {
  const { server, client, address } = await serve(() => {});
  expect(() => server.unary(method, String)).toThrow("before calling listen");
  expect(() => server.unary(method.path as never, String)).toThrow("method");
  expect(() => server.unary({ ...method, responseStream: true }, String)).toThrow("not a unary method");
  expect(() => createGrpcServer({ ssl: {} } as never)).toThrow('"ssl"');
  expect(() => createGrpcClient(`http://${address}`, { tls: {} })).toThrow("contradicts");
  expect(() => new GrpcError(Code.OK, "")).toThrow("status");
  await expect(client.unary(method, "", { metadata: new Map() as never })).rejects.toThrow("plain object");
  await expect(client.clientStream(method, "text" as never)).rejects.toThrow("iterable");
  await expect(client.unary(method, "")).rejects.toMatchObject({ status: Code.Unimplemented });
});

it("refuses TLS options and limits that it would ignore", () => {
  const context = () => ({});
  for (const [name, options] of [
    ["requestCert", { tls: { context, requestCert: true } }],
    ["requestCert", { tls: { context: () => ({ requestCert: true }) } }],
    ["clientCertificate", { tls: { context, clientCertificate: "require" } }],
    ["clientCertificate", { tls: { context, checkClient: () => "no" } }],
    ["maxBytes", { limits: { maxBytes: 1 } }],
  ] as const)
    expect(() => createGrpcServer(options as never)).toThrow(name);
  expect(() => createGrpcClient("127.0.0.1:1", { tls: { checkServerIdentity: String } as never })).toThrow(
    "checkServerIdentity",
  );
});

it("carries void messages", async () => {
  const notify = jsonMethod<void, void>(method.path);
  const { client } = await serve((server) => server.unary(notify, async () => {}));
  await expect(client.unary(notify, undefined)).resolves.toBeUndefined();
});

it.each(["Node", "web"])("destroys an idle %s stream on both sides of a cancelled call", async (kind) => {
  let closed = 0;
  const onClose = () => void closed++;
  const source = () => {
    if (kind === "web") return new ReadableStream({ start: (controller) => controller.enqueue("a"), cancel: onClose });
    const stream = new PassThrough({ objectMode: true }).on("close", onClose);
    stream.write("a");
    return stream;
  };
  const { client, errors } = await serve((server) => server.bidi(method, source));
  for await (const _ of client.bidi(method, source())) break;
  await expect.poll(() => closed).toBe(2);
  expect(errors).toEqual([]);
});

it("fails a reader that outlives its handler", async () => {
  let reading: Promise<unknown> | undefined;
  const { client } = await serve((server) =>
    server.clientStream(method, (requests) => {
      reading = collect(requests).catch((error) => error);
      return "early";
    }),
  );
  expect(await client.clientStream(method, new PassThrough())).toBe("early");
  expect(await reading).toBeInstanceOf(GrpcError);
});

it("delivers no buffered response after an abort", async () => {
  const { client } = await serve((server) => server.serverStream(method, () => ["a", "b"]));
  const abort = new AbortController();
  const responses = client.serverStream(method, "", { signal: abort.signal });
  await collect(client.serverStream(method, ""));
  abort.abort(new Error("stop"));
  await expect(responses.next()).rejects.toThrow("stop");
});

it("shows a handler its deadline, and the client the trailers of a success and of a failure", async () => {
  const remaining: (number | undefined)[] = [];
  const { client } = await serve((server) =>
    server.unary(rawMethod, (request, { remainingMs, setTrailers }) => {
      remaining.push(remainingMs());
      setTrailers({ "cost-bin": request });
      if (request.length > 1) throw new GrpcError(Code.NotFound, "no");
      return request;
    }),
  );
  const seen: unknown[] = [];
  const onTrailers = (trailers: Metadata) => seen.push(...trailers.entries());
  await client.unary(rawMethod, Buffer.of(1), { onTrailers, timeoutMs: 3_600_000 });
  await expect(client.unary(rawMethod, Buffer.of(1, 2), { onTrailers })).rejects.toMatchObject({
    status: Code.NotFound,
  });
  expect(seen).toEqual([
    ["cost-bin", Buffer.of(1)],
    ["cost-bin", Buffer.of(1, 2)],
  ]);
  expect(remaining.map((ms) => ms && Math.round(ms / 3_600_000))).toEqual([1, undefined]);
  await expect(client.unary(rawMethod, Buffer.of(1), { onTrailers: () => JSON.parse("{") })).rejects.toThrow(
    SyntaxError,
  );
});
