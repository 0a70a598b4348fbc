import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { get } from "node:http";
import { connect, type Socket } from "node:net";
import { findFreePort, MemberProcess } from "@quorate/tests-harness";
import { expect, it } from "vitest";

const connections = 10_000;
const batch = 200;

function open(port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, "127.0.0.1", () => resolve(socket));
    socket.on("error", reject);
  });
}

/** The kernel completes a connection before the member accepts it. A response on a new one shows that all earlier ones were accepted. */
function untilAccepted(clientUrl: string): Promise<void> {
  return new Promise((resolve, reject) => {
    get(`${clientUrl}/version`, { agent: false }, (response) => response.resume().on("end", resolve)).on(
      "error",
      reject,
    );
  });
}

/** Node raises its soft limit to the hard one. Without `/proc` descriptors cannot be counted. */
const limits = existsSync("/proc/self/limits") ? readFileSync("/proc/self/limits", "utf8") : "";
const descriptorsMax = Number(/^Max open files +\S+ +(\d+)/m.exec(limits)?.[1] ?? 0);

// Where a process may not have that many descriptors, the system refuses them and not the member.
it.skipIf(descriptorsMax < connections + 1000)(
  `answers beside ${connections} open connections, and lets go of them`,
  async () => {
    await using member = await MemberProcess.launch();
    // Only sockets count, because a member that has just started also opens files for a moment.
    const isSocket = (fd: string) => statSync(`/proc/${member.pid}/fd/${fd}`, { throwIfNoEntry: false })?.isSocket();
    const descriptors = (): number => readdirSync(`/proc/${member.pid}/fd`).filter(isSocket).length;
    const isHealthy = async (): Promise<boolean> => (await fetch(`${member.clientUrl}/health`)).ok;
    expect(await isHealthy()).toBe(true);
    const before = descriptors();
    const sockets: Socket[] = [];
    while (sockets.length < connections) {
      sockets.push(...(await Promise.all(Array.from({ length: batch }, () => open(member.clientPort)))));
      await untilAccepted(member.clientUrl);
    }
    expect(await isHealthy()).toBe(true);
    expect(descriptors()).toBeGreaterThanOrEqual(before + connections);
    for (const socket of sockets) socket.destroy();
    while (descriptors() > before + 10) await new Promise((resolve) => setTimeout(resolve, 50));
    expect(await isHealthy()).toBe(true);
  },
);

// The test holds 1,100 descriptors.
it.skipIf(descriptorsMax < 2000)(
  "serves probes that leave their connections open, at no cost to the peer port",
  async () => {
    const metricsPort = await findFreePort();
    await using member = await MemberProcess.launch({
      flags: [`--listen-metrics-urls=http://127.0.0.1:${metricsPort}`],
    });
    await expect.poll(async () => (await fetch(`${member.clientUrl}/health`)).ok, { timeout: 20_000 }).toBe(true);
    const probe = async (socket: Socket, path: string): Promise<Socket> => {
      socket.write(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`);
      expect(String(await once(socket, "data"))).toMatch(/^HTTP\/1.1 200/);
      return socket;
    };
    const sockets = [await probe(await open(member.peerPort), "/members")];
    for (let i = 0; i < 1100; i++) sockets.push(await probe(await open(metricsPort), "/livez"));
    sockets.push(await probe(await open(member.peerPort), "/members"));
    expect(sockets.slice(0, 2).map(({ closed }) => closed)).toEqual([false, true]);
    for (const socket of sockets) socket.destroy();
  },
);
