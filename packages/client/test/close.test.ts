// Real sockets and timers: those that grpc-js creates are invisible to the simulated network.
import { AsyncLocalStorage, createHook } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, it, onTestFinished } from "vitest";
import { createClient } from "../src/index.js";
import { until } from "./build.js";

setFlagsFromString("--expose-gc");
const collectGarbage: () => void = runInNewContext("gc");

/** Records the sockets and the pending timers that code under `run` creates. */
function track(onSocket: () => void) {
  const scope = new AsyncLocalStorage<true>();
  const sockets: Socket[] = [];
  const timers = new Map<number, NodeJS.Timeout>();
  const hook = createHook({
    init(id, type, _trigger, resource) {
      if (type === "Timeout" && scope.getStore()) timers.set(id, resource as NodeJS.Timeout);
    },
    destroy: (id) => void timers.delete(id),
  }).enable();
  const note = (message: unknown) => {
    sockets.push((message as { socket: Socket }).socket);
    onSocket();
  };
  subscribe("net.client.socket", note);
  onTestFinished(() => {
    hook.disable();
    unsubscribe("net.client.socket", note);
  });
  return { sockets, timers, run: <T>(work: () => T) => scope.run(true, work) };
}

const emptySettings = Buffer.from("000000040000000000", "hex");

it.each([
  ["http", "before it dials"],
  ["http", "while it dials"],
  ["http", "as the server hangs up"],
  ["http", "between two attempts"],
  ["http", "during the handshake"],
  ["https", "during the handshake"],
  ["http", "with calls to a silent server"],
])("a client for %s that is closed %s leaves no socket and no timer", async (scheme, moment) => {
  const due = Promise.withResolvers<void>();
  const { sockets, timers, run } = track(() => moment === "while it dials" && due.resolve());
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    onTestFinished(() => void socket.destroy());
    if (moment === "with calls to a silent server") socket.write(emptySettings);
    socket.on("error", () => {});
    socket.on("data", (data) => {
      if (moment === "as the server hangs up" || moment === "between two attempts") socket.destroy();
      if (moment === "between two attempts") setTimeout(due.resolve, 10);
      else if (moment !== "with calls to a silent server" || data.includes("the key")) due.resolve();
    });
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const endpoints = `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const tls = scheme === "https" ? { insecureSkipVerify: true } : undefined;
  const client = run(() => createClient({ endpoints, tls }));
  const calls = run(() =>
    Promise.allSettled([client.text.get("the key"), client.lock("l"), client.text.watch("k").ready]),
  );
  if (moment !== "before it dials") await due.promise;
  // The client holds its sockets weakly.
  collectGarbage();
  run(() => client.close());
  const count = sockets.length;
  expect(count > 0).toBe(moment !== "before it dials");
  expect(sockets.filter((socket) => !socket.destroyed)).toHaveLength(0);
  expect(await calls).toMatchObject(Array(3).fill({ reason: { code: "client/closed" } }));
  // The backoff timer of grpc-js runs out by itself. It neither keeps the process alive nor connects.
  for (let turn = 0; turn < 5; turn++) await new Promise(setImmediate);
  expect([...timers.values()].filter((timer) => timer.hasRef())).toHaveLength(0);
  await until(() => timers.size === 0);
  expect(sockets).toHaveLength(count);
});

it.each(["refuses connections", "hangs up"])("an open client frees its sockets to a server that %s", async (fault) => {
  const sockets: WeakRef<Socket>[] = [];
  const note = (message: unknown) => sockets.push(new WeakRef((message as { socket: Socket }).socket));
  subscribe("net.client.socket", note);
  onTestFinished(() => void unsubscribe("net.client.socket", note));
  const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  await using client = createClient({ endpoints: `127.0.0.1:${(server.address() as AddressInfo).port}` });
  if (fault === "refuses connections") server.close();
  client.text.watch("k");
  await until(() => sockets.length >= 4);
  // A socket with an HTTP/2 session takes more than one collection, and `deref` retains it for the current turn.
  for (let round = 0; round < 3; round++) {
    await new Promise(setImmediate);
    collectGarbage();
  }
  expect(sockets.some((socket) => socket.deref() === undefined)).toBe(true);
});
