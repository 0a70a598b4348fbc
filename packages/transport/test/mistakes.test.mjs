// In JavaScript, because a compiler would refuse these calls.
import { once } from "node:events";
import { connect } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { Code, createCallChannel, createListener, createPeerNetwork, GrpcServices, systemPorts } from "../src/index.js";

const host = "127.0.0.1";

it("answers INTERNAL and logs the cause when a handler passes a wrong value", async () => {
  const services = new GrpcServices();
  services.unary("/a.B/Text", (call) => call.reply("hello"));
  services.unary("/a.B/Error", (call) => call.fail(new Error("no")));
  services.serverStream("/a.B/Object", (call) => call.send({ a: 1 }));
  const logged = [];
  const ports = systemPorts();
  const logger = { ...ports.logger, error: (_, { error }) => logged.push(error.split("\n")[0]) };
  const listener = createListener({ services }, { ...ports, logger });
  onTestFinished(() => listener.stop({ graceMs: 0 }));
  const { port } = await listener.listen({ host, port: 0 });
  const open = async () => {
    const socket = connect(port, host);
    await once(socket, "connect");
    return socket;
  };
  const options = { scheme: "http", authority: host, connect: open, connectTimeoutMs: 600_000, answerBytesMax: 100 };
  const channel = createCallChannel(options, ports);
  onTestFinished(() => channel.close());
  const request = { metadata: new Map(), message: new Uint8Array(1) };
  for (const method of ["Text", "Error", "Object"]) {
    expect((await channel.call({ ...request, path: `/a.B/${method}` })).failure.status).toBe(Code.Internal);
  }
  expect(logged).toEqual([
    "TypeError: a message must be a Uint8Array, but is a string",
    "TypeError: status.code must be an integer, but is undefined",
    "TypeError: a message must be a Uint8Array, but is an object",
  ]);
  const path = "/a.B/Text";
  await expect(channel.call({ ...request, path, message: "hi" })).rejects.toThrow("request.message must be");
  await expect(channel.call({ ...request, path, metadata: {} })).rejects.toThrow("request.metadata must be a Map");
  expect(() => createCallChannel({ ...options, connect: undefined }, ports)).toThrow("options.connect must be");
});

it("refuses a wrong listener, a second owner of a port, and use after stop", async () => {
  expect(() => createListener({})).toThrow("such as systemPorts()");
  expect(() => createListener({ tls: { cert: "" } }, systemPorts())).toThrow("options.tls.context must be a function");
  expect(() => createListener({ limits: { maxReceiveBytes: "4MB" } }, systemPorts())).toThrow("limits.maxReceiveBytes");
  expect(() => new GrpcServices().unary("/a.B/C")).toThrow("handler must be a function");
  const [listener, second] = [createListener({}, systemPorts()), createListener({}, systemPorts())];
  await expect(listener.listen(0)).rejects.toThrow("address must be an object");
  await expect(listener.listen({ host })).rejects.toThrow("address.port must be an integer");
  const { port } = await listener.listen({ host, port: 0 });
  await expect(second.listen({ host, port })).rejects.toThrow("EADDRINUSE");
  await expect(listener.stop()).rejects.toThrow("options.graceMs must be a number");
  await Promise.all([listener.stop({ graceMs: 0 }), second.stop({ graceMs: 0 })]);
  await expect(listener.listen({ host, port: 0 })).rejects.toThrow("has been stopped");
});

it("refuses wrong member IDs and messages in a peer network", async () => {
  const options = { self: 1n, cluster: 1n, version: { server: "1.0.0", minCluster: "1.0.0" } };
  expect(() => createPeerNetwork({ ...options, self: 1 }, systemPorts())).toThrow("options.self must be a bigint");
  const network = createPeerNetwork(options, systemPorts());
  expect(() => network.setPeers([{ member: 2, urls: [] }])).toThrow("the member of a peer must be a bigint");
  expect(() => network.setPeers([{ member: 2n, urls: "url" }])).toThrow("the urls of a peer must be an array");
  expect(() => network.send(2n, Buffer.from("hi"))).toThrow("the parts of a message must be an array");
  expect(() => network.send(2n, ["hi"])).toThrow("a message must be a Uint8Array");
  expect(network.stats().links).toBe(0);
  await network.stop();
});
