import { silentLogger } from "@quorate/common";
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse, PutRequest, PutResponse, RangeResponse } from "@quorate/proto";
import { Code, GrpcServices, LocalCaller, type StreamCall } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";
import { DataGenerator } from "@quorate/tests-data";
import { describe, expect, it, vi } from "vitest";
import { Gateway, type GatewayOptions } from "../../src/gateway/gateway.js";
import { RealClock } from "@quorate/common";
import { FakeHttpCall } from "./fake-http-call.js";

const open: GatewayOptions = {
  corsOrigins: ["*"],
  hostWhitelist: ["*"],
  isGatewayOn: true,
  authenticatesByCertificate: true,
  messageBytesMax: 100,
  assembledBytesMax: 100,
};

/** A gateway before services that say what they were asked. */
function build(options: Partial<GatewayOptions> = {}, unsentBytes = () => 0) {
  const services = new GrpcServices();
  const calls: CallInfo[] = [];
  services.intercept((call) => {
    calls.push(call);
    return undefined;
  });
  services.unary("/etcdserverpb.KV/Put", (call, message) => {
    const { key, value } = PutRequest.decode(message);
    if (key.length === 0) return call.fail({ code: Code.InvalidArgument, message: "no key" });
    if (value.length === 0) return call.fail({ code: Code.Unauthenticated, message: "who?" });
    call.reply(PutResponse.encode({ prevKv: { key: key.slice(), value: value.slice(), version: 2n ** 62n } as never }));
  });
  services.bidi("/etcdserverpb.Lease/LeaseKeepAlive", (call) => {
    call.onMessage((message) => {
      const { ID } = LeaseKeepAliveRequest.decode(message);
      if (ID === 9n) call.fail({ code: Code.Unavailable, message: "no leader" });
      else call.send(LeaseKeepAliveResponse.encode({ ID }));
    });
    call.onHalfClose(() => call.end());
  });
  const clock = new RealClock();
  const caller = new LocalCaller({ services, maxReceiveBytes: 100 }, { clock, logger: silentLogger });
  const gateway = new Gateway(
    { ...open, ...options },
    { caller, isAuthEnabled: () => true, defer: (run) => void setImmediate(run), unsentBytes },
  );
  const ask = (call: FakeHttpCall, body = ""): FakeHttpCall => {
    expect(gateway.handle(call)).toBe(true);
    return call.send(body).finish();
  };
  return { gateway, services, calls, ask };
}

describe("a unary method", () => {
  it("is called with the JSON of its message, and answers with JSON", () => {
    const { ask } = build();
    const call = ask(new FakeHttpCall("/v3/kv/put"), '{"key":"YQ==","value":"Yg=="} and more');
    expect([call.status, call.body]).toEqual([
      200,
      '{"prev_kv":{"key":"YQ==","version":"4611686018427387904","value":"Yg=="}}',
    ]);
    expect(call.header("grpc-metadata-content-type")).toBe("application/grpc");
  });

  it("refuses a transaction with too many operations before it has read them all", () => {
    const { ask, calls } = build({ nestedMessagesMax: 2 });
    const call = ask(new FakeHttpCall("/v3/kv/txn"), '{"compare":[{},{},{} and more');
    expect([call.status, call.body, calls]).toEqual([
      400,
      '{"code":3,"message":"etcdserver: too many operations in txn request"}',
      [],
    ]);
  });

  it.each([["/v3/kv/put?x=1"], ["/v3beta/kv/put"], ["/v3/kv%2Fput"], ["http://other/v3/kv/put"]])(
    "is found at %s",
    (target) => {
      expect(build().ask(new FakeHttpCall(target), "{}").body).toBe('{"code":3,"message":"no key"}');
    },
  );

  it("reports a gRPC error with the matching HTTP status", () => {
    const { ask } = build();
    const rejected = ask(new FakeHttpCall("/v3/kv/put"), '{"key":"YQ=="}');
    expect([rejected.status, rejected.header("www-authenticate"), rejected.body]).toEqual([
      401,
      "who?",
      '{"code":16,"message":"who?"}',
    ]);
    const malformed = ask(new FakeHttpCall("/v3/kv/put"), '{"key":5}');
    expect([malformed.status, malformed.body]).toEqual([
      400,
      '{"code":3,"message":"malformed request body: $.key: not base64"}',
    ]);
  });

  it("treats an empty body as an empty message, and rejects invalid UTF-8", () => {
    const { gateway, ask } = build();
    expect(ask(new FakeHttpCall("/v3/kv/put"), " \n").body).toBe('{"code":3,"message":"no key"}');
    const broken = new FakeHttpCall("/v3/kv/put");
    gateway.handle(broken);
    broken.send(Buffer.from([0x7b, 0x22, 0xff, 0x22, 0x3a, 0x31, 0x7d])).finish();
    expect(broken.body).toBe('{"code":3,"message":"malformed request body: the text is not UTF-8"}');
  });

  it("refuses a message and a body that are too large", () => {
    const { ask } = build();
    const key = Buffer.alloc(150).toString("base64");
    expect(ask(new FakeHttpCall("/v3/kv/put"), `{"key":"${key}"}`).body).toBe(
      '{"code":8,"message":"grpc: received message larger than max (153 vs. 100)"}',
    );
    const long = ask(new FakeHttpCall("/v3/kv/put"), `{${" ".repeat(900)}}`);
    expect([long.status, long.body]).toEqual([429, '{"code":8,"message":"the body is larger than 800 bytes"}']);
  });
});

describe("headers", () => {
  it("become metadata, the token under the name that the server looks for", () => {
    const { ask, calls } = build();
    ask(
      new FakeHttpCall("/v3/kv/put", {
        Authorization: "Bearer t.1",
        "Grpc-Metadata-Hasleader": "true",
        "X-Forwarded-For": "10.0.0.1",
      }),
      "{}",
    );
    expect(calls[0]?.metadata.wireFields).toEqual([
      ["authorization", "Bearer t.1"],
      ["hasleader", "true"],
    ]);
  });

  it("carry a WebSocket's token as a subprotocol or a cookie", () => {
    const { gateway, calls } = build();
    for (const headers of [{ "Sec-WebSocket-Protocol": "Bearer, t.1" }, { Cookie: "a=b; token=t.1" }])
      gateway.handle(new FakeHttpCall("/v3/lease/keepalive", headers, { isWebSocket: true }));
    expect(calls.map(({ metadata }) => metadata.get("authorization"))).toEqual(["Bearer t.1", "Bearer t.1"]);
  });

  it.each([
    ["Grpc-Timeout", "soon", "invalid grpc-timeout: soon"],
    ["Grpc-Metadata-X-Bin", "!!", "invalid binary header Grpc-Metadata-X-Bin: illegal base64 data at input byte 0"],
  ])("are refused: %s: %s", (name, value, message) => {
    const call = new FakeHttpCall("/v3/kv/put", { [name]: value });
    build().gateway.handle(call);
    expect([call.status, call.body]).toEqual([400, JSON.stringify({ code: 3, message })]);
  });

  it("set a deadline", () => {
    const { gateway, calls } = build();
    for (const value of ["1S", "0m", "-1S"])
      gateway.handle(new FakeHttpCall("/v3/lease/keepalive", { "Grpc-Timeout": value }));
    expect(calls.map(({ deadlineMs }) => deadlineMs !== undefined)).toEqual([true, false, true]);
  });

  it("get CORS headers in the response if their origin is allowed", () => {
    const { ask } = build({ corsOrigins: ["http://a:1"] });
    const from = (origin: string) =>
      ask(new FakeHttpCall("/v3/kv/put", { Origin: origin })).header("access-control-allow-origin");
    expect([from("http://a:1"), from("http://b:1")]).toEqual(["http://a:1", undefined]);
  });
});

describe("a streaming method", () => {
  const path = "/v3/lease/keepalive";

  it("answers each message with a line as it comes, however the body is cut", () => {
    const { gateway } = build();
    const call = new FakeHttpCall(path);
    gateway.handle(call);
    expect(call.status).toBeUndefined();
    for (const part of ['{"I', 'D":1} {"ID":', "2}"]) call.send(part);
    expect([call.status, call.body]).toEqual([200, '{"result":{"ID":"1"}}\n{"result":{"ID":"2"}}\n']);
    expect(call.finish().isEnded).toBe(true);
  });

  it.each([["{x"], ["[]"], ["null"], ['{"ID":"x"}'], [""]])("ends without an error after %j", (body) => {
    const call = build().ask(new FakeHttpCall(path), `{"ID":1}${body}`);
    expect([call.status, call.body, call.isEnded]).toEqual([200, '{"result":{"ID":"1"}}\n', true]);
  });

  it("wraps an error, with its status when it comes first and as the last line when not", () => {
    const { ask } = build();
    const first = ask(new FakeHttpCall(path), '{"ID":9}');
    expect([first.status, first.body]).toEqual([503, '{"error":{"code":14,"message":"no leader"}}\n']);
    const later = ask(new FakeHttpCall(path), '{"ID":1}{"ID":9}');
    expect([later.status, later.body.split("\n")[1]]).toEqual([200, '{"error":{"code":14,"message":"no leader"}}']);
  });

  it("stops reading the body while the handler is paused", () => {
    const { gateway, services } = build();
    let watch: StreamCall | undefined;
    let seen = 0;
    services.bidi("/etcdserverpb.Watch/Watch", (call) => {
      watch = call;
      call.onMessage(() => {
        seen++;
        call.pauseReading();
      });
    });
    const call = new FakeHttpCall("/v3/watch");
    gateway.handle(call);
    call.send("{}{}{}");
    expect([seen, call.wantsMore]).toEqual([1, false]);
    for (let i = 0; i < 3; i++) watch?.resumeReading();
    expect([seen, call.wantsMore]).toEqual([3, true]);
  });

  it("is cancelled when the client disconnects", () => {
    const { gateway, services } = build();
    let cancelled = 0;
    services.serverStream("/etcdserverpb.Maintenance/Snapshot", (call) => call.onCancel(() => cancelled++));
    const call = new FakeHttpCall("/v3/maintenance/snapshot");
    gateway.handle(call);
    call.finish().leave();
    expect(cancelled).toBe(1);
  });
});

describe("a request that is not an RPC", () => {
  it("is left to the other HTTP handlers", () => {
    const { gateway } = build({ hostWhitelist: ["localhost"] });
    const here = { host: "localhost" };
    expect(gateway.handle(new FakeHttpCall("/v3/nosuch", {}, here))).toBe(false);
    expect(gateway.handle(new FakeHttpCall("/v3//kv/put", {}, here))).toBe(false);
    expect(gateway.handle(new FakeHttpCall("/v3/kv/put", {}, { ...here, method: "GET" }))).toBe(false);
    expect(gateway.handle(new FakeHttpCall("/v3/kv/put", {}, { host: "evil.example" }))).toBe(false);
    expect(gateway.handle(new FakeHttpCall("/v3/kv/put", {}, here))).toBe(true);
    const secure = { isTls: true, host: "evil.example" };
    expect(gateway.handle(new FakeHttpCall("/v3/kv/put", {}, secure))).toBe(true);
    expect(gateway.handle(new FakeHttpCall("/v3/kv/put", {}, { ...secure, commonName: "alice" }))).toBe(false);
  });

  it("does not include a call whose certificate has a common name, if that names no user", () => {
    const { gateway, calls } = build({ authenticatesByCertificate: false });
    const call = new FakeHttpCall("/v3/lease/keepalive", {}, { isTls: true, commonName: "alice" });
    expect([gateway.upgrades(call.info), gateway.handle(call)]).toEqual([true, true]);
    expect(calls.map(({ peer }) => peer.commonName)).toEqual([undefined]);
  });

  it("gets its error in a message if it is a WebSocket", () => {
    const { gateway } = build();
    const call = new FakeHttpCall("/v3/nosuch", {}, { isWebSocket: true });
    expect([gateway.upgrades(call.info), gateway.handle(call), call.body]).toEqual([
      true,
      true,
      '{"code":5,"message":"Not Found"}',
    ]);
  });
});

it("answers a range with its list", () => {
  const { services, ask } = build();
  services.unary("/etcdserverpb.KV/Range", (call) =>
    call.replyParts([RangeResponse.encode({ count: 1n }), new Uint8Array()]),
  );
  expect(ask(new FakeHttpCall("/v3/kv/range")).body).toBe('{"count":"1"}');
});

describe("the chunks of a unary response", () => {
  const data = new DataGenerator(1);
  const responseOf = (keys: number) =>
    RangeResponse.encode({
      kvs: Array.from({ length: keys }, () => ({ key: data.bytes(9), value: data.bytes(900) })),
    } as never);
  const [small, medium, large] = [responseOf(1), responseOf(3), responseOf(1500)];
  const roomy = { assembledBytesMax: 2_000_000 };

  /** The lengths of the chunks. There are none if the response has a Content-Length. */
  async function chunksOf(built: ReturnType<typeof build>, info = {}) {
    const call = new FakeHttpCall("/v3/kv/range", {}, info);
    const write = vi.spyOn(call, "write");
    built.ask(call);
    while (!call.isEnded) await new Promise(setImmediate);
    expect(JSON.parse(call.body).kvs).not.toEqual([]);
    return write.mock.calls.map(([text]: string[]) => text?.length).filter((length) => length !== 0);
  }

  function serving(response: Uint8Array, isInChunks: boolean, ...options: Parameters<typeof build>) {
    const built = build(...options);
    built.services.unary("/etcdserverpb.KV/Range", (call) => {
      if (!isInChunks) return call.reply(response);
      for (let at = 0; at < response.length; at += 100_000) {
        const chunk = response.subarray(at, at + 100_000);
        (call as unknown as StreamCall).sendPiece([chunk], response.length - at - chunk.length);
      }
      (call as unknown as StreamCall).end();
    });
    return built;
  }

  it("are used only beyond 2,048 bytes and over HTTP/1.1, as in etcd", async () => {
    expect(await chunksOf(serving(small, false))).toEqual([]);
    expect(await chunksOf(serving(medium, false))).toHaveLength(1);
    expect(await chunksOf(serving(medium, false), { protocol: "HTTP/2" })).toEqual([]);
  });

  describe.each([false, true])("if it is large (in pieces: %s)", (isInChunks) => {
    it("are a single one, and return their memory", async () => {
      const built = serving(large, isInChunks, roomy);
      for (let round = 0; round < 3; round++) expect(await chunksOf(built)).toHaveLength(1);
    });

    it("stay small if the message exceeds the budget, or while other clients do not read", async () => {
      for (const options of [[{ assembledBytesMax: 1_000_000 }], [roomy, () => 4_000_001]] as Parameters<
        typeof build
      >[]) {
        const lengths = await chunksOf(serving(large, isInChunks, ...options));
        expect(Math.max(...(lengths as number[]))).toBeLessThan(400_000);
      }
    });

    it("are several if only the JSON exceeds the budget", async () => {
      expect((await chunksOf(serving(large, isInChunks, { assembledBytesMax: 1_500_000 }))).length).toBeGreaterThan(1);
    });
  });

  it("are a single one for a short response, whatever other clients hold", async () => {
    expect(await chunksOf(serving(responseOf(150), true, roomy, () => 4_000_001))).toHaveLength(1);
  });

  it("are several if a single one would make memory tight", async () => {
    expect((await chunksOf(serving(large, true, roomy, () => 1_000_000))).length).toBeGreaterThan(1);
  });

  it("return their memory when the client leaves", async () => {
    const built = serving(large, false, roomy);
    const call = built.ask(new FakeHttpCall("/v3/kv/range"));
    for (let turn = 0; turn < 3; turn++) await new Promise(setImmediate);
    expect([call.status, call.body]).toEqual([200, ""]);
    call.leave();
    expect(await chunksOf(built)).toHaveLength(1);
  });
});

it("reads a long stream of requests only in its client's turns", async () => {
  const call = new FakeHttpCall("/v3/lease/keepalive");
  build().gateway.handle(call);
  for (let round = 0; round < 2; round++) {
    expect(call.send('{"ID":1}').wantsMore).toBe(true);
    expect(call.send('{"ID":1}'.repeat(2100)).wantsMore).toBe(false);
    await new Promise(setImmediate);
    expect(call.wantsMore).toBe(true);
  }
});
