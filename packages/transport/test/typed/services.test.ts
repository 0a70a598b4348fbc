import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { setImmediate as nextIteration } from "node:timers/promises";
import { loadSync } from "@grpc/proto-loader";
import { expect, it, vi } from "vitest";
import {
  addService,
  Code,
  createGrpcServer,
  GrpcError,
  type GrpcInterceptor,
  jsonMethod,
  protoService,
  type ServiceHandlers,
  withKind,
} from "../../src/index.js";
import { collect, method, serve } from "./support.js";

const service = {
  length: jsonMethod<string, number>("/test.Text/Length"),
  split: withKind("server-stream", jsonMethod<string, string>("/test.Text/Split")),
  join: withKind("client-stream", jsonMethod<string, string>("/test.Text/Join")),
  echo: withKind("bidi", jsonMethod<string, string>("/test.Text/Echo")),
};

class Text implements ServiceHandlers<typeof service> {
  readonly #separator = ",";
  length(text: string) {
    return text.length;
  }
  split(text: string) {
    return text.split(this.#separator);
  }
  async join(parts: AsyncIterable<string>) {
    return (await collect(parts)).join(this.#separator);
  }
  echo(parts: AsyncIterable<string>) {
    return parts;
  }
}

it("serves a class as a service, behind one token check", async () => {
  const check: GrpcInterceptor = async ({ metadata, kind, path }, next) => {
    await nextIteration();
    if (metadata.get("token") !== "good") throw new GrpcError(Code.Unauthenticated, `${kind} ${path}`);
    await next();
  };
  const { client } = await serve((server) => addService(server, service, new Text()), { interceptors: [check] });
  const callAll = (token: string) => {
    const options = { metadata: { token } };
    return Promise.all(
      [
        client.unary(service.length, "abc", options),
        collect(client.serverStream(service.split, "a,b", options)),
        client.clientStream(service.join, ["a", "b"], options),
        collect(client.bidi(service.echo, ["a"], options)),
      ].map((call) => call.catch(({ message }) => message)),
    );
  };
  expect(await callAll("good")).toEqual([3, ["a", "b"], "a,b", ["a"]]);
  expect(await callAll("bad")).toEqual([
    "unary /test.Text/Length",
    "server-stream /test.Text/Split",
    "client-stream /test.Text/Join",
    "bidi /test.Text/Echo",
  ]);
});

it("refuses an incomplete or unknown service before it adds anything", () => {
  const server = createGrpcServer();
  // @ts-expect-error three handlers are missing
  expect(() => addService(server, service, { length: () => 0 })).toThrow("handlers.split");
  addService(server, service, new Text());
  // @ts-expect-error a unary handler returns no stream
  addService(server, { method }, { method: () => ["a"] });
  const definitions = loadSync(`${import.meta.dirname}/../demo.proto`);
  for (const name of ["Greeter", "demo.Text"])
    expect(() => protoService(definitions, name)).toThrow(/found: demo.Greeter$/);
  expect(() => withKind("unary", service.echo)).toThrow("not a unary method");
  expect(() => createGrpcServer({ interceptors: [undefined as never] })).toThrow("an interceptor");
});

it("nests interceptors around a whole stream", async () => {
  const user = new AsyncLocalStorage<string>();
  const interceptors: GrpcInterceptor[] = [
    (_, next) => user.run("ann", next),
    (_, next) =>
      next().catch(({ message }) =>
        Promise.reject(new GrpcError(Code.PermissionDenied, `${user.getStore()} ${message}`)),
      ),
  ];
  const { client, errors } = await serve(
    (server) =>
      server.serverStream(method, function* () {
        yield `${user.getStore()}`;
        throw new Error("is denied");
      }),
    { interceptors },
  );
  const received: string[] = [];
  await expect(collect(client.serverStream(method, ""), received)).rejects.toMatchObject({
    status: Code.PermissionDenied,
    message: "ann is denied",
  });
  expect([received, errors]).toEqual([["ann"], []]);
});

it.each<[string, GrpcInterceptor, string, number]>([
  ["omits next", async () => {}, "must call next", 0],
  ["retries", (_, next) => next().catch(next), "next twice", 1],
  ["does not await next", async (_, next) => void next(), "broken", 1],
  ["swallows the error", (_, next) => next().catch(() => {}), "broken", 1],
])("fails the call if an interceptor %s", async (_, interceptor, logged, runs) => {
  const handler = vi.fn(() => Promise.reject(new Error("broken")));
  const { client, errors } = await serve((server) => server.unary(method, handler), { interceptors: [interceptor] });
  await expect(client.unary(method, "")).rejects.toMatchObject({ status: Code.Internal });
  expect([errors, handler.mock.calls.length]).toEqual([[expect.stringContaining(logged)], runs]);
});

it("cancels a handler that its interceptor gives up, and still tracks it", async () => {
  let aborted: Promise<unknown> | undefined;
  const { client, server, errors } = await serve(
    (server) =>
      server.unary(method, (_, { signal }) => {
        aborted = once(signal, "abort");
        return new Promise(() => {});
      }),
    { interceptors: [(_, next) => Promise.race([next(), Promise.reject(new GrpcError(Code.Aborted, "late"))])] },
  );
  await expect(client.unary(method, "")).rejects.toThrow("late");
  await aborted;
  await server.close({ cleanupMs: 0 });
  expect(errors).toEqual([expect.stringContaining(method.path)]);
});

it("refuses JSON messages that would not arrive the same, and no others", () => {
  const { requestSerialize, responseSerialize } = jsonMethod(method.path);
  for (const value of [
    new Map([[1, 2]]),
    new Set(),
    Promise.resolve(1),
    new Error("a"),
    /a/,
    [1].values(),
    new ArrayBuffer(1),
    new Date(0),
    Buffer.of(1),
    Number.NaN,
  ]) {
    expect(() => requestSerialize(value)).toThrow("JSON cannot represent the message");
    expect(() => responseSerialize([{ users: value }])).toThrow("message[0].users is");
  }
  const kept = [{}, "{}", { a: undefined }];
  expect(String(requestSerialize(kept))).toBe(JSON.stringify(kept));
});
