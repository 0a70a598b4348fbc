import { expect, it } from "vitest";
import { createCallChannel } from "../src/calls/call-channel.js";
import { Metadata, toMetadata } from "../src/grpc/metadata.js";
import * as transport from "../src/index.js";
import { peerTarget } from "../src/peers/peer-client.js";
import { buildRecorder } from "./support/recorder.js";

/** Calls a function with arguments that its type forbids. */
const call = (run: (...given: never[]) => unknown, ...given: unknown[]): unknown => run(...(given as never[]));
const on = (target: object, name: string, ...given: unknown[]) => Reflect.get(target, name).apply(target, given);

const { ports } = buildRecorder();
const nothing = () => {};
const method = transport.jsonMethod("/a.B/C");
const context = () => ({});
const identity = { self: 1n, cluster: 1n, version: { server: "3.7.1", minCluster: "3.0.0" } };
const channelOptions = { connect: nothing, authority: "a", connectTimeoutMs: 1, answerBytesMax: 1 };
const request = { path: "/a.B/C", metadata: new Map() };

const listener = (options: unknown = {}) => call(transport.createListener, options, ports) as object;
const network = (fields: object = {}) => call(transport.createPeerNetwork, { ...identity, ...fields }, ports) as object;
const channel = (fields: object = {}) => call(createCallChannel, { ...channelOptions, ...fields }, ports) as object;
const server = (options: object = {}) => call(transport.createGrpcServer, options) as object;
const client = (options: object = {}, address: unknown = "127.0.0.1:1") =>
  call(transport.createGrpcClient, address, options) as object;
const services = () => new transport.GrpcServices();

it.each<[string, () => unknown]>([
  ["ports (such as systemPorts()) must be an object", () => call(transport.createListener, {})],
  ["options must be an object", () => listener(null)],
  ["options.services must be a GrpcServices", () => listener({ services: null })],
  ["options.http must be a function", () => listener({ http: 1 })],
  ["options.tls.context must be a function", () => listener({ tls: null })],
  ["limits must be an object", () => listener({ limits: 1 })],
  ["limits.idleMs must be a number", () => listener({ limits: { headersMs: undefined, idleMs: "1" } })],
  ["address must be an object", () => on(listener(), "listen", 80)],
  ["address.host must be a string", () => on(listener(), "listen", { port: 0 })],
  ["address.port must be an integer", () => on(listener(), "listen", { host: "127.0.0.1" })],
  ["options.graceMs must be a number", () => on(listener(), "stop")],
  ["options.graceMs must be a number", () => on(listener(), "suspendHttp2")],

  ["options.self must be a bigint", () => call(transport.createPeerNetwork)],
  ["options.cluster must be a bigint", () => network({ cluster: 1 })],
  ["options.version.server must be a string", () => network({ version: undefined })],
  ["options.version.minCluster must be a string", () => network({ version: { server: "3.7.1" } })],
  ["limits.connectMs must be a number", () => network({ limits: { connectMs: "1" } })],
  ["ports (such as systemPorts()) must be an object", () => call(transport.createPeerNetwork, identity)],
  ["peers must be an array", () => on(network(), "setPeers", {})],
  ["the member of a peer must be a bigint", () => on(network(), "setPeers", [{ member: 2 }])],
  ["the urls of a peer must be an array", () => on(network(), "setPeers", [{ member: 2n }])],
  ["to must be a bigint", () => on(network(), "send", 2, [])],
  ["the parts of a message must be an array", () => on(network(), "send", 2n, "text")],
  ["a message must be a Uint8Array", () => on(network(), "send", 2n, ["text"])],
  ["to must be a bigint", () => on(network(), "ask", 2, Buffer.of(), {})],
  ["question must be a Uint8Array", () => on(network(), "ask", 2n, "text", {})],
  ["receiver must be an object", () => on(network(), "receive")],
  ["not a peer URL: ftp://http:", () => peerTarget("ftp://http:", undefined)],
  ["not a peer URL: http://a:b: ", () => peerTarget("http://a:b", undefined)],

  ["options.connect must be a function", () => call(createCallChannel)],
  ["options.authority must be a string", () => channel({ authority: 1 })],
  ["options.connectTimeoutMs must be a number", () => channel({ connectTimeoutMs: "1" })],
  ["options.answerBytesMax must be a number", () => channel({ answerBytesMax: "1" })],
  ["ports.clock must be an object", () => call(createCallChannel, channelOptions)],
  ["request.path must be a string", () => on(channel(), "stream")],
  ["request.metadata must be a Map", () => on(channel(), "call", { path: "/a.B/C" })],
  ["request.message must be a Uint8Array", () => on(channel(), "call", request)],

  ["handler must be a function", () => on(services(), "unary", "/a.B/C")],
  ["an interceptor must be a function", () => on(services(), "intercept")],
  ...["a.B/C", "x/a.B/C", "/a.B/C/D", "/a.B/"].map((path): [string, () => unknown] => [
    `not a gRPC method: ${path}`,
    () => services().unary(path, nothing),
  ]),
  ["already there: /a.B/C", () => [services()].map((one) => [1, 2].map(() => one.bidi("/a.B/C", nothing)))],
  ["metadata must be an object", () => call(toMetadata, "text")],
  ["metadata must be a plain object", () => call(toMetadata, new Map())],
  ["metadata must be a plain object", () => call(toMetadata, new Metadata())],
  ['metadata key "a b"', () => toMetadata({ "a b": "" })],
  ['metadata key "grpc-a"', () => toMetadata({ "GRPC-a": "" })],
  ["bytes for metadata key a", () => toMetadata({ a: Buffer.of() })],
  ["text for metadata key a-bin", () => toMetadata({ "a-bin": "" })],
  ["value of metadata key a", () => toMetadata({ a: "x\ny" })],

  ['must be one of "tls", "limits", "http", "interceptors"', () => server({ other: 1 })],
  ['must be one of "context", "clientCertificate", "checkClient", "allowsPlain"', () => server({ tls: { key: 1 } })],
  ["options.http must be a function", () => server({ http: 1 })],
  ["options.interceptors must be an array", () => server({ interceptors: 1 })],
  ["an interceptor must be a function", () => server({ interceptors: [1] })],
  ["options.tls.context must be a function", () => server({ tls: {} })],
  [
    'options.tls.clientCertificate must be one of "none", "ifGiven", "verify"',
    () => server({ tls: { clientCertificate: true } }),
  ],
  ["checkClient needs options.tls.clientCertificate", () => server({ tls: { context, checkClient: nothing } })],
  ["the result of options.tls.context must be an object", () => server({ tls: { context: nothing } })],
  ["handler must be a function", () => on(server(), "unary", method)],
  ["method (such as the result of jsonMethod) must be an object", () => on(server(), "unary", "/a.B/C")],
  ...["a.B/C", " /a.B/C", "/a.B/C "].map((path): [string, () => unknown] => [
    "method.path must be like /package.Service/Method",
    () => on(server(), "unary", { path }),
  ]),
  ...["requestDeserialize", "responseSerialize"].flatMap((codec): [string, () => unknown][] => [
    [`method.${codec} must be a function`, () => on(server(), "unary", { ...method, [codec]: 1 })],
    [`method.${codec} must be`, () => call(transport.addService, server(), { c: { ...method, [codec]: 1 } }, {})],
  ]),
  ["/a.B/C is not a bidi method", () => on(server(), "bidi", { ...method, requestStream: false })],
  ["/a.B/C is not a unary method", () => on(server(), "unary", { ...method, responseStream: true })],
  ['must be one of "host", "port", "path"', () => on(server(), "listen", { other: 1 })],
  ['must be one of "graceMs", "cleanupMs"', () => on(server(), "close", { other: 1 })],
  ["options.graceMs must be a number", () => on(server(), "close", { graceMs: "1" })],
  ["options.cleanupMs must be a number", () => on(server(), "close", { cleanupMs: "1" })],
  ["service must be an object", () => call(transport.addService, server())],
  ["handlers must be an object", () => call(transport.addService, server(), {})],
  ["service.c must be an object", () => call(transport.addService, server(), { c: 1 }, {})],
  ["kind must be one of", () => call(transport.withKind, "other", method)],
  ["method.path must be", () => call(transport.withKind, "bidi", {})],
  ["definitions must be an object", () => call(transport.protoService)],
  ["there is no service a.B; found: none", () => transport.protoService({ message: { field: null } }, "a.B")],
  ["found: x, y", () => transport.protoService({ x: { method }, y: { method }, z: { method, other: 1 } }, "a.B")],
  ["status must be an integer", () => new transport.GrpcError("1" as never, "")],

  ["address must be a string", () => client({}, 80)],
  ["address is invalid: ", () => client({}, "http://a:b")],
  ['must be one of "tls", "connectTimeoutMs", "maxReceiveBytes"', () => client({ other: 1 })],
  ["options.maxReceiveBytes must be a number", () => client({ maxReceiveBytes: "1" })],
  ["options.tls contradicts the address's http://", () => client({ tls: {} }, "http://127.0.0.1:1")],
  ...Object.entries({
    requestCert: 'a server takes tls.clientCertificate: "verify"',
    rejectUnauthorized: "a server takes tls.clientCertificate, and a client always verifies",
    checkServerIdentity: "a client takes tls.serverName",
    servername: "a client takes tls.serverName",
    clientCertificate: "pass it beside a server's tls.context",
    checkClient: "pass it beside a server's tls.context",
  }).map(([option, advice]): [string, () => unknown] => [
    `options.tls must not have ${option}: ${advice}`,
    () => client({ tls: { [option]: true } }),
  ]),
  ["method.requestSerialize must be", () => on(client(), "unary", { ...method, requestSerialize: 1 })],
  ["method.responseDeserialize must be", () => on(client(), "unary", { ...method, responseDeserialize: 1 })],
  ['must be one of "metadata", "timeoutMs", "signal"', () => on(client(), "unary", method, 1, { other: 1 })],
  ["options.timeoutMs must be a number", () => on(client(), "unary", method, 1, { timeoutMs: "1" })],
  ["options.signal.addEventListener must be a function", () => on(client(), "unary", method, 1, { signal: null })],
  ["a serialized message must be", () => on(client(), "unary", { ...method, requestSerialize: () => "text" })],
  ["JSON cannot represent the message", () => method.requestSerialize(nothing)],
  ["message.a is an instance of Map", () => method.requestSerialize({ a: new Map() })],
])("refuses an argument with '%s' (%#)", async (message, run) => {
  const rejection = { code: "argument/invalid", message: expect.stringContaining(message) };
  await expect(async () => run()).rejects.toMatchObject(rejection);
});

it("refuses to listen after it has stopped", async () => {
  const [stopped, closed] = [listener(), server()];
  await on(stopped, "stop", { graceMs: 0 });
  await on(closed, "close");
  const rejection = (message: string) => ({ code: "transport/stopped", message });
  await expect(on(stopped, "listen", {})).rejects.toMatchObject(
    rejection("the listener has been stopped; create a new one"),
  );
  await expect(on(closed, "listen")).rejects.toMatchObject(rejection("the server is closed"));
});
