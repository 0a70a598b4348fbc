import { once } from "node:events";
import { connect } from "node:http2";
import { expect, it } from "vitest";
import { Code, type GrpcContext, GrpcError, type GrpcInterceptor } from "../../src/index.js";
import { method, serve } from "./support.js";

/** The header blocks of a response, without the fields of the protocol other than the status. */
async function blocksOf(address: string): Promise<string[][]> {
  const session = connect(`http://${address}`);
  const head = { ":method": "POST", ":path": method.path, "content-type": "application/grpc", te: "trailers" };
  const stream = session.request(head);
  const blocks: string[][] = [];
  for (const event of ["response", "trailers"]) {
    stream.on(event, (_fields: unknown, _flags: number, raw: string[]) => {
      blocks.push(
        raw.flatMap((name, at) => (at % 2 === 0 && /^x-|^grpc-status/.test(name) ? `${name}=${raw[at + 1]}` : [])),
      );
    });
  }
  await once(stream.end(Buffer.from('\0\0\0\0\x03"a"')).resume(), "close");
  session.close();
  return blocks;
}

const interceptor =
  (name: string): GrpcInterceptor =>
  async (call, next) => {
    call.setHeaders({ "x-by": name, [`x-${name}-bin`]: Buffer.from(name) });
    call.setTrailers({ "x-by": `before ${name}`, [`x-${name}`]: "1" });
    await next().finally(() => call.setTrailers({ "x-by": `after ${name}` }));
  };

const kinds = ["unary", "clientStream", "serverStream", "bidi"] as const;

it.each(kinds.flatMap((kind) => [Code.OK, Code.NotFound].map((status) => ({ kind, status }))))(
  "sends the metadata of all interceptors and the handler: $kind, status $status",
  async ({ kind, status }) => {
    const handler = (_: unknown, call: GrpcContext) => {
      call.setHeaders({ "X-By": "handler", "x-cache": "miss" });
      call.setTrailers({ "x-rows-bin": Buffer.from([255]) });
      expect(() => call.setTrailers({ "x-partial": "1", "no spaces": "1" })).toThrow(TypeError);
      if (status !== Code.OK) throw new GrpcError(status, "none");
      return ["a"];
    };
    const { address } = await serve((server) => server[kind](method, handler as never), {
      interceptors: [interceptor("a"), interceptor("b")],
    });
    expect(await blocksOf(address)).toEqual([
      ["x-a-bin=YQ", "x-b-bin=Yg", "x-by=handler", "x-cache=miss"],
      [`grpc-status=${status}`, "x-a=1", "x-b=1", "x-rows-bin=/w", "x-by=after a"],
    ]);
  },
);

it("fails with trailers only if no header has been set", async () => {
  const { address } = await serve((server) =>
    server.unary(method, (_, call) => {
      call.setHeaders({});
      call.setTrailers({ "x-by": "first" });
      call.setTrailers({ "x-by": "second" });
      throw new GrpcError(Code.Unavailable, "later");
    }),
  );
  expect(await blocksOf(address)).toEqual([["grpc-status=14", "x-by=second"]]);
});

it("sends only the last value of a name that a handler updates", async () => {
  const { address } = await serve((server) =>
    server.unary(method, (request, call) => {
      for (const state of ["miss", "hit"]) call.setHeaders({ "x-cache": state });
      for (let rows = 1; rows <= 1000; rows++) call.setTrailers({ "x-rows": `${rows}` });
      return request;
    }),
  );
  expect(await blocksOf(address)).toEqual([["x-cache=hit"], ["grpc-status=0", "x-rows=1000"]]);
});
