// Every kind of call, interrupted in every way at each of its steps. Vitest fails on an error outside a call.
import { AsyncLocalStorage } from "node:async_hooks";
import { getEventListeners, once } from "node:events";
import { createReadStream } from "node:fs";
import { connect } from "node:http2";
import { Readable } from "node:stream";
import { setImmediate as nextIteration } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import {
  addService,
  type CallKind,
  Code,
  createGrpcClient,
  type GrpcContext,
  type GrpcInterceptor,
  withKind,
} from "../../src/index.js";
import { streamsRequests, streamsResponses } from "../../src/typed/method.js";
import { ManualClock } from "../support/manual-clock.js";
import { collect, method, rawMethod, serve } from "./support.js";

const kinds = ["unary", "server-stream", "client-stream", "bidi"] as const;
const statusAfter = {
  cancellation: "cancelled",
  "client deadline": Code.DeadlineExceeded,
  "server deadline": Code.DeadlineExceeded,
  "client close": Code.Unavailable,
  "server close": Code.Unavailable,
  GOAWAY: Code.OK,
  "GOAWAY, cancellation": "cancelled",
  "GOAWAY, client close": Code.Unavailable,
  "GOAWAY, server deadline": Code.DeadlineExceeded,
} as const;
type Cause = keyof typeof statusAfter;
const timeoutMs = 500;
const unknownMethod = { ...method, path: "/test.Service/Unknown" };
/** Larger than a stream's window in either direction. */
const large = Array.from({ length: 400_000 }, (_, index) => index).join();

function stepsOf(kind: CallKind): string[] {
  return [
    "connecting",
    "before the handler",
    "handler started",
    ...(streamsRequests(kind) ? ["request 0", "request 1", "request 2", "request window closed"] : []),
    "requests read",
    ...(streamsResponses(kind) ? ["response 0", "response 1", "response 2", "response window closed"] : []),
    "after the handler",
  ];
}

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await nextIteration();
}

/** Starts a call, and holds it at `step` until `proceed`. */
async function startHeldCall(kind: CallKind, source: string, step: string) {
  const [reached, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const running = { request: 0, response: 0, handler: 0 };
  const streams: Readable[] = [];
  const signals: AbortSignal[] = [];
  const received = { request: [] as string[], response: [] as string[] };
  const hold = async (name: string): Promise<void> => {
    if (name !== step) return;
    reached.resolve();
    await released.promise;
  };
  const messagesOf = (side: string) => (step === `${side} window closed` ? ["a", large, "b"] : ["a", "b"]);
  async function* generate(side: "request" | "response") {
    running[side]++;
    try {
      for (const [index, message] of messagesOf(side).entries()) {
        await hold(`${side} ${index}`);
        yield message;
      }
      await hold(`${side} 2`);
    } finally {
      await nextIteration();
      running[side]--;
    }
  }
  const produce = (side: "request" | "response", signal: AbortSignal): AsyncIterable<string> => {
    if (source === "generator") return generate(side);
    const stream = Readable.from(generate(side), { signal });
    streams.push(stream);
    return stream;
  };
  const handler = async (input: string | AsyncIterable<string>, { signal }: GrpcContext) => {
    await hold("handler started");
    await hold("request window closed");
    if (typeof input !== "string") received.request = await collect(input);
    await hold("requests read");
    return streamsResponses(kind) ? produce("response", signal) : "a";
  };
  const interceptor: GrpcInterceptor = async ({ signal }, next) => {
    signals.push(signal);
    running.handler++;
    try {
      await hold("before the handler");
      await next();
      await hold("after the handler");
    } finally {
      await nextIteration();
      running.handler--;
    }
  };
  const clocks = { server: new ManualClock(), client: new ManualClock() };
  const { server, address, errors } = await serve(
    (server) => addService(server, { handler: withKind(kind, method) }, { handler }),
    { interceptors: [interceptor] },
    clocks.server,
  );
  const client = createGrpcClient(address, {}, { clock: clocks.client });
  const abort = new AbortController();
  const options = { signal: abort.signal, timeoutMs };
  const read = (responses: AsyncIterable<string>) => hold("response window closed").then(() => collect(responses));
  const status = {
    unary: async () => [await client.unary(method, "a", options)],
    "server-stream": () => read(client.serverStream(method, "a", options)),
    "client-stream": async () => [await client.clientStream(method, produce("request", abort.signal), options)],
    bidi: () => read(client.bidi(method, produce("request", abort.signal), options)),
  }
    [kind]()
    .then(
      (responses) => {
        expect(responses).toEqual(streamsResponses(kind) ? messagesOf("response") : ["a"]);
        expect(received.request).toEqual(streamsRequests(kind) ? messagesOf("request") : []);
        return Code.OK;
      },
      (error) => (error === abort.signal.reason ? "cancelled" : error.status),
    );
  const roundTrip = () => client.unary(unknownMethod, "").catch((error) => error.status);
  if (step !== "connecting") {
    await reached.promise;
    for (let trip = 0; trip < (step.endsWith("closed") ? 8 : 1); trip++) await roundTrip();
  }
  return {
    server,
    client,
    clocks,
    abort,
    status,
    running,
    streams,
    signals,
    errors,
    roundTrip,
    proceed: released.resolve,
  };
}

async function interrupt(call: Awaited<ReturnType<typeof startHeldCall>>, cause: Cause): Promise<void> {
  if (cause.startsWith("GOAWAY")) {
    void call.server.close();
    while ((await call.roundTrip()) !== Code.Unavailable);
  }
  if (cause.endsWith("cancellation")) call.abort.abort();
  if (cause.endsWith("client close")) call.client.close();
  if (cause === "client deadline") call.clocks.client.advance(timeoutMs);
  if (cause.endsWith("server deadline")) call.clocks.server.advance(timeoutMs + 20);
  if (cause === "server close") {
    void call.server.close({ graceMs: 0 });
    await nextIteration();
    call.clocks.server.advance(0);
  }
}

describe.each(kinds)("%s", (kind) => {
  const cases = (kind === "unary" ? ["generator"] : ["generator", "stream"]).flatMap((source) =>
    stepsOf(kind).flatMap((step) =>
      (Object.keys(statusAfter) as Cause[])
        // The server knows nothing of a call that is still connecting.
        .filter((cause) => step !== "connecting" || !/GOAWAY|server deadline/.test(cause))
        .map((cause) => [cause, step, source] as const),
    ),
  );
  it.each(cases)("%s at: %s (%s)", async (cause, step, source) => {
    const call = await startHeldCall(kind, source, step);
    await interrupt(call, cause);
    if (cause !== "GOAWAY") await until(() => call.signals.every(({ aborted }) => aborted));
    call.proceed();
    const closed = call.server.close().then(() => ({ ...call.running }));
    expect(await call.status).toBe(statusAfter[cause]);
    expect(await closed).toMatchObject(source === "generator" ? { handler: 0, response: 0 } : { handler: 0 });
    call.client.close();
    await until(() => call.running.request + call.running.response === 0 && call.streams.every(({ closed }) => closed));
    expect(call.signals.map(({ aborted }) => aborted)).toEqual(step === "connecting" ? [] : [cause !== "GOAWAY"]);
    expect([call.errors, getEventListeners(call.abort.signal, "abort")]).toEqual([[], []]);
    expect([call.clocks.client.pending, call.clocks.server.pending]).toEqual([0, 0]);
  });

  it("finishes after the client's GOAWAY", async () => {
    const handler = async (input: string | AsyncIterable<string>) => {
      const requests = typeof input === "string" ? [input] : await collect(input);
      return streamsResponses(kind) ? requests : requests.join();
    };
    const { address } = await serve((server) => addService(server, { handler: withKind(kind, method) }, { handler }));
    const session = connect(`http://${address}`);
    const stream = session.request({ ":method": "POST", ":path": method.path, "content-type": "application/grpc" });
    const message = Buffer.from('\0\0\0\0\x03"a"');
    await new Promise((resolve) => stream.write(message, resolve));
    session.close();
    const [[trailers], body] = await Promise.all([once(stream, "trailers"), collect(stream.end())]);
    expect([trailers["grpc-status"], Buffer.concat(body)]).toEqual(["0", message]);
  });
});

it("closes the source of an upload that was cancelled before it began", async () => {
  const { client } = await serve(() => {});
  const signal = AbortSignal.abort();
  const files = [createReadStream(import.meta.filename, { signal }), createReadStream(import.meta.filename)];
  for (const file of files) await expect(client.clientStream(rawMethod, file, { signal })).rejects.toBe(signal.reason);
  await until(() => files.every(({ closed }) => closed));
});

it("closes a cancelled generator in the async context of its call", async () => {
  const [user, seen] = [new AsyncLocalStorage<string>(), Promise.withResolvers<string | undefined>()];
  async function* download() {
    try {
      for (;;) yield large;
    } finally {
      seen.resolve(user.getStore());
    }
  }
  const { client } = await serve((server) => server.serverStream(method, download), {
    interceptors: [(_, next) => user.run("ann", next)],
  });
  for await (const _ of client.serverStream(method, "")) break;
  expect(await seen.promise).toBe("ann");
});

const failedStream = () => new Readable().destroy(new Error("gone"));
it.each([
  ["handler", failedStream],
  ["async handler", async () => failedStream()],
])("fails only the call whose %s returns a failed stream", async (_, handler) => {
  const { client, errors } = await serve((server) => server.serverStream(method, handler));
  await expect(collect(client.serverStream(method, ""))).rejects.toMatchObject({ status: Code.Internal });
  expect(errors).toEqual([expect.stringContaining("gone")]);
});

it("abandons and names a handler that never ends", async () => {
  const started = Promise.withResolvers<void>();
  const { client, server, errors } = await serve((server) =>
    server.unary(method, () => new Promise(() => started.resolve())),
  );
  const status = client.unary(method, "").catch((error) => error.status);
  await started.promise;
  await server.close({ graceMs: 0, cleanupMs: 1 });
  expect([await status, errors]).toEqual([Code.Unavailable, [expect.stringContaining(method.path)]]);
});

it("waits for an HTTP handler at close, and cancels its late body", async () => {
  const [started, cancelled] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let hasEnded = false;
  const http = async (request: Request): Promise<Response> => {
    started.resolve();
    await until(() => request.signal.aborted);
    await response;
    hasEnded = true;
    return new Response(new ReadableStream({ cancel: cancelled.resolve }));
  };
  const { server, address } = await serve(() => {}, { http });
  const response: Promise<unknown> = fetch(`http://${address}`).catch(() => {});
  await started.promise;
  await server.close({ graceMs: 0, cleanupMs: 600_000 });
  expect(hasEnded).toBe(true);
  await cancelled.promise;
});
