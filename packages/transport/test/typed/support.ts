import { type Clock, RealClock, silentLogger } from "@quorate/common";
import { onTestFinished } from "vitest";
import {
  createGrpcClient,
  createGrpcServer,
  type GrpcServer,
  type GrpcServerOptions,
  jsonMethod,
} from "../../src/index.js";

export const method = jsonMethod<string, string>("/test.Service/Method");
const same = (bytes: Buffer): Buffer => bytes;
export const rawMethod = {
  path: method.path,
  requestSerialize: same,
  requestDeserialize: same,
  responseSerialize: same,
  responseDeserialize: same,
};

export async function serve(
  register: (server: GrpcServer) => void,
  options: GrpcServerOptions = {},
  clock: Clock = new RealClock(),
) {
  const errors: unknown[] = [];
  const server = createGrpcServer(options, {
    clock,
    logger: { ...silentLogger, error: (_, fields) => errors.push(fields?.error) },
  });
  register(server);
  const address = `127.0.0.1:${(await server.listen()).port}`;
  const client = createGrpcClient(address);
  onTestFinished(() => {
    client.close();
    return server.close({ graceMs: 0 });
  });
  return { server, client, address, errors };
}

export async function collect<T>(messages: AsyncIterable<T>, into: T[] = []): Promise<T[]> {
  for await (const message of messages) into.push(message);
  return into;
}
