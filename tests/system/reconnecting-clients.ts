// More TLS clients connect at once than a throttled member can greet before they give up, as after a restart on slow cores.
// It must finish the handshakes that it begins, so that all get in. Needs root and the cpu controller.
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect, createSecureContext, type TLSSocket } from "node:tls";
import { check, finishChecks, MemberProcess, makeCertificates, memberBinary, until } from "@quorate/tests-harness";
import { groupOrSkip } from "./limited-cluster.ts";

const clients = 300;
/** gRPC waits for 20 s. A shorter time needs fewer clients. */
const connectTimeoutMs = 4000;
const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
const settingsAck = "\0\0\0\x04\x01\0\0\0\0";

const group = groupOrSkip({ millicores: 100 });
const directory = mkdtempSync(join(tmpdir(), "quorate-reconnecting-"));
const { ca, cert, key } = makeCertificates(directory);
const secureContext = createSecureContext({ ca: readFileSync(ca), cert: readFileSync(cert), key: readFileSync(key) });

await check(`${clients} clients connect to a member with 100m`, async () => {
  await using member = await MemberProcess.prepare({
    binary: group.launcher(memberBinary(), join(directory, "launch")),
    scheme: "https",
    flags: [`--cert-file=${cert}`, `--key-file=${key}`, `--trusted-ca-file=${ca}`, "--client-cert-auth"],
  });
  member.start();
  await until("the member", () => member.log.includes("serving client traffic"), { withinMs: 120_000 });

  const sockets = new Set<TLSSocket>();
  /** Clients that have done their part of the handshake, and wait for the member. */
  const unfinished = new Set<TLSSocket>();
  /** How many of those there were at each greeting. */
  const lags: number[] = [];
  let isOver = false;
  // As in gRPC, a connection is established when the server's settings arrive.
  const dial = (backoffMs: number): void => {
    if (isOver) return;
    const socket = connect({ host: "127.0.0.1", port: member.clientPort, secureContext, ALPNProtocols: ["h2"] });
    sockets.add(socket);
    const timer = setTimeout(() => socket.destroy(), connectTimeoutMs).unref();
    const retry = (): void => void setTimeout(dial, backoffMs, backoffMs * 1.6).unref();
    socket.on("error", () => {}).on("close", retry);
    socket.once("secureConnect", () => unfinished.add(socket)).on("close", () => unfinished.delete(socket));
    socket.once("data", () => {
      clearTimeout(timer);
      socket.off("close", retry).write(settingsAck);
      unfinished.delete(socket);
      lags.push(unfinished.size);
    });
    socket.write(preface);
  };
  try {
    for (let client = 0; client < clients; client++) dial(500 + (1000 * client) / clients);
    await until("all clients", () => lags.length === clients, { withinMs: 180_000, everyMs: 500 });
  } finally {
    isOver = true;
    for (const socket of sockets) socket.destroy();
  }
  // Eight wait in the scheduler, and some are on their way. Each further one delays all, and is wasted if its client gives up.
  const lag = lags.sort((a, b) => a - b)[clients / 2] ?? 0;
  assert.ok(lag <= 16, `typically ${lag} handshakes were unfinished`);
  return `${sockets.size} attempts, typically ${lag} unfinished handshakes`;
});
group.remove();
rmSync(directory, { recursive: true });
await finishChecks();
