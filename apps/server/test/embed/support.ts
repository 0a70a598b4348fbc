import { once } from "node:events";
import { Session } from "node:inspector";
import { connect } from "node:net";
import type { Worker } from "node:worker_threads";
import { type Client, type ClientOptions, createClient } from "@quorate/client";
import { onTestFinished } from "vitest";

/** Stops a member or a cluster after the test. */
export function stopped<Started extends { stop(): Promise<void> }>(started: Started): Started {
  onTestFinished(() => started.stop());
  return started;
}

export function clientOf({ endpoints }: { endpoints: string[] }, options: Partial<ClientOptions> = {}): Client {
  const client = createClient({ endpoints, timeoutMs: 60_000, ...options });
  onTestFinished(() => client.close());
  return client;
}

/** "connected", or the code of the error. */
export async function dial(url: string | undefined): Promise<string | undefined> {
  const socket = connect(Number(new URL(url ?? "").port), "127.0.0.1");
  try {
    await once(socket, "connect");
    return "connected";
  } catch (error) {
    return (error as NodeJS.ErrnoException).code;
  } finally {
    socket.destroy();
  }
}

/** The next thread that this one starts. */
export async function nextWorker(): Promise<Worker> {
  return (await once(process, "worker"))[0];
}

/** Runs code in each running thread whose name matches, to inject a fault there. */
export async function evaluateInThreads(name: RegExp, expression: string): Promise<void> {
  const session = new Session();
  session.connect();
  const threads: string[] = [];
  session.on("NodeWorker.attachedToWorker", ({ params }) => {
    if (name.test(params.workerInfo.title)) threads.push(params.sessionId);
  });
  await new Promise((resolve) => session.post("NodeWorker.enable", { waitForDebuggerOnStart: false }, resolve));
  if (threads.length === 0) throw new Error(`no thread is named ${name}`);
  for (const sessionId of threads) {
    const done = once(session, "NodeWorker.receivedMessageFromWorker");
    const message = JSON.stringify({ id: 1, method: "Runtime.evaluate", params: { expression } });
    session.post("NodeWorker.sendMessageToWorker", { sessionId, message });
    await done;
  }
  session.disconnect();
}
