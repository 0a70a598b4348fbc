import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { Client, credentials } from "@grpc/grpc-js";
import { expect, it, onTestFinished } from "vitest";
import { createListener, GrpcServices, type ListenerScheduler } from "../../src/index.js";
import { realPorts } from "../support/ports.js";

const file = (name: string): Buffer => readFileSync(new URL(`../fixtures/${name}`, import.meta.url));
const context = { cert: file("server.crt"), key: file("server.key") };
const same = (bytes: Buffer): Buffer => bytes;

it.each([false, true])("keeps deferred input in order and bounded (TLS: %s)", async (isTls) => {
  const seen = { reads: 0, handshakes: 0, heldBytesMax: 0 };
  const scheduler: ListenerScheduler = {
    mayRead: () => seen.reads++ % 3 === 0,
    run: (_, work) => work(),
    defer: (_, work, costMsMin) => {
      if (costMsMin !== undefined) seen.handshakes++;
      setTimeout(() => {
        seen.heldBytesMax = Math.max(seen.heldBytesMax, listener.stats().inputBytes);
        work();
      }, 2);
    },
  };
  const services = new GrpcServices();
  services.unary("/test.Echo/Unary", (call, message) => call.reply(Buffer.from(message)));
  const listener = createListener(
    { services, scheduler, ...(isTls && { tls: { context: () => context } }) },
    realPorts(),
  );
  const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
  const client = new Client(
    `localhost:${port}`,
    isTls ? credentials.createSsl(file("ca.crt")) : credentials.createInsecure(),
  );
  onTestFinished(() => {
    client.close();
    return listener.stop({ graceMs: 0 });
  });
  const isEchoed = (request: Buffer) =>
    new Promise((resolve) =>
      client.makeUnaryRequest("/test.Echo/Unary", same, same, request, (error, response) =>
        resolve(error ?? response?.equals(request)),
      ),
    );
  const echoes = await Promise.all(Array.from({ length: 100 }, (_, at) => isEchoed(randomBytes(at * at * 20))));
  expect(new Set(echoes)).toEqual(new Set([true]));
  expect(seen.handshakes).toBe(Number(isTls));
  expect(seen.heldBytesMax).toBeGreaterThan(16_384);
  expect(seen.heldBytesMax).toBeLessThan(256 * 1024);
});
