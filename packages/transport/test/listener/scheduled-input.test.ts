import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, credentials } from "@grpc/grpc-js";
import { expect, it, onTestFinished, vi } from "vitest";
import { clientPreface } from "../../src/http2/protocol.js";
import { createListener, GrpcServices } from "../../src/index.js";
import type { ListenerScheduler } from "../../src/listener/scheduled-input.js";
import { realPorts } from "../support/ports.js";

const file = (name: string): Buffer => readFileSync(new URL(`../fixtures/${name}`, import.meta.url));
const context = { cert: file("server.crt"), key: file("server.key") };
const same = (bytes: Buffer): Buffer => bytes;

it.each([false, true])("keeps deferred input in order and bounded (TLS: %s)", async (isTls) => {
  const seen = { reads: 0, handshakes: 0, heldBytesMax: 0 };
  const scheduler: ListenerScheduler = {
    mayRead: () => seen.reads++ % 3 === 0,
    stepBytes: 50_001,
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

it("holds back a burst that arrives with the preface, and parses it in steps", async () => {
  const deferred: (() => void)[] = [];
  const scheduler: ListenerScheduler = {
    stepBytes: 1024,
    mayRead: () => false,
    run: (_, work) => work(),
    defer: (_, work) => deferred.push(work),
  };
  const listener = createListener({ services: new GrpcServices(), scheduler }, realPorts());
  const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
  const socket = connect(port, "127.0.0.1").on("error", () => {});
  onTestFinished(() => {
    socket.destroy();
    return listener.stop({ graceMs: 0 });
  });
  const settings = Buffer.of(0, 0, 0, 4, 0, 0, 0, 0, 0);
  const unknownFrame = Buffer.concat([Buffer.of(0, 32, 0, 99, 0, 0, 0, 0, 0), randomBytes(8192)]);
  socket.write(Buffer.concat([clientPreface, settings, ...Array(200).fill(unknownFrame)]));
  await vi.waitUntil(() => deferred.length > 0, 5000);
  await sleep(50);
  expect(listener.stats().inputBytes).toBeLessThan(256 * 1024);
  deferred.pop()?.();
  expect(deferred).toHaveLength(1);
});
