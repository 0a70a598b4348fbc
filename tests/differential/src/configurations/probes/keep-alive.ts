import { setTimeout as sleep } from "node:timers/promises";
import { FrameClient } from "../clients/frames.js";
import { responseReader } from "../clients/http1.js";
import { dial, type Target } from "../clients/socket.js";
import type { Subject } from "../subject.js";
import { endOf, get } from "./ports.js";

/** What happens to clients that ping, and to those that are silent for `idleMs`. */
export async function probeKeepAlive(subject: Subject, idleMs: number): Promise<void> {
  const ports =
    subject.setup.httpPort === "shared" ? (["grpc", "metrics"] as const) : (["grpc", "http", "metrics"] as const);
  const probes = new Map<string, Promise<string>>();
  for (const port of ports) {
    const target = subject.target(port);
    if (port !== "grpc" && target.tls === undefined) continue;
    probes.set(`${port} port: pings without a stream`, pings(new FrameClient(target)));
    probes.set(`${port} port: silent HTTP/2 client`, silentHttp2(target, idleMs));
  }
  const watcher = new FrameClient(subject.target("grpc"));
  watcher.openStream();
  probes.set("grpc port: pings with a stream", pings(watcher));
  probes.set("http port: idle HTTP/1.1 client", idleHttp1(subject.target("http"), idleMs));
  probes.set("metrics port: idle HTTP/1.1 client", idleHttp1(subject.target("metrics"), idleMs));
  await Promise.all([...probes].map(async ([name, outcome]) => subject.observe(name, await outcome)));
  // Without a limit, etcd announces either none or the largest signed number.
  subject.observe("announced stream limit", String(watcher.streamsMax ?? 2 ** 31 - 1));
}

async function pings(client: FrameClient): Promise<string> {
  const replies: string[] = [];
  while (replies.length < 6) {
    replies.push(await client.ping());
    await sleep(20);
  }
  client.socket.destroy();
  return replies.join(", ");
}

async function silentHttp2(target: Target, idleMs: number): Promise<string> {
  const client = new FrameClient(target);
  await client.ping();
  client.answersPings = false;
  await sleep(idleMs);
  // A server that has sent a ping gets all the time it needs to close the connection.
  if (client.inbox.isEmpty) client.inbox.end("still open");
  return client.inbox.rest().finally(() => client.socket.destroy());
}

async function idleHttp1(target: Target, idleMs: number): Promise<string> {
  const socket = dial(target, "http/1.1");
  const read = responseReader(socket);
  socket.write(get("/livez"));
  await read().rest();
  await sleep(idleMs);
  socket.write(get("/livez"));
  return endOf(
    await read()
      .rest()
      .finally(() => socket.destroy()),
  );
}
