import { describe, expect, it, onTestFinished } from "vitest";
import {
  Code,
  createGrpcClient,
  createListener,
  GrpcServices,
  LocalCaller,
  type PeerInfo,
  systemPorts,
} from "../../src/index.js";
import { emptyMetadata } from "../../src/grpc/metadata.js";
import { collect, rawMethod } from "../typed/support.js";

const { path } = rawMethod;
const fail = (): never => {
  throw new Error("failed");
};
const reject = async (): Promise<void> => fail();

/** Both return a function that sends one message, and resolves to the call's status. */
async function overNetwork(services: GrpcServices) {
  const listener = createListener({ services }, systemPorts());
  onTestFinished(() => listener.stop({ graceMs: 0 }));
  const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
  return async (text: string): Promise<number> => {
    using client = createGrpcClient(`127.0.0.1:${port}`);
    return await collect(client.serverStream(rawMethod, Buffer.from(text))).then(
      () => Code.OK,
      ({ status }) => status,
    );
  };
}

async function inProcess(services: GrpcServices) {
  const caller = new LocalCaller({ services, maxReceiveBytes: 100 }, systemPorts());
  const shared = Buffer.alloc(100);
  return (text: string) =>
    new Promise<number>((resolve) => {
      const origin = { metadata: emptyMetadata, peer: {} as PeerInfo, timeoutMs: undefined };
      const call = caller.call(path, origin, { message: () => true, end: ({ code }) => resolve(code) });
      call.request(shared.subarray(0, shared.write(text)));
      call.halfClose();
    });
}

describe.each([
  ["over the network", overNetwork],
  ["in process", inProcess],
])("%s", (_, connect) => {
  it.each<(services: GrpcServices) => unknown>([
    (services) => services.unary(path, reject),
    (services) => services.serverStream(path, reject),
    (services) => services.clientStream(path, reject),
    (services) => services.bidi(path, (call) => call.onMessage(reject)),
    (services) => services.bidi(path, (call) => [call.onMessage(() => {}), call.onHalfClose(reject)]),
    (services) => [services.bidi(path, (call) => call.end()), services.intercept(fail)],
    (services) => [services.bidi(path, (call) => call.end()), services.intercept(reject as never)],
  ])("%s returns INTERNAL", async (register) => {
    const services = new GrpcServices();
    register(services);
    expect(await (await connect(services))("a")).toBe(Code.Internal);
  });

  it.each(["unary", "serverStream", "bidi"] as const)("a %s handler owns its message", async (kind) => {
    const services = new GrpcServices();
    const kept: Uint8Array[] = [];
    const keep = (call: { end(): void }, message: Uint8Array) => [kept.push(message), call.end()];
    if (kind === "bidi") services.bidi(path, (call) => call.onMessage((message) => keep(call, message)));
    else services[kind](path, keep);
    const send = await connect(services);
    for (const name of ["ann", "bob", "eve"]) await send(name);
    expect(kept.map(String)).toEqual(["ann", "bob", "eve"]);
  });
});
