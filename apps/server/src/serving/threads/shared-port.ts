import { connect, createServer } from "node:net";
import { bindHost, listenOn } from "@quorate/transport/internal";
import type { ListenerPlan } from "../../config/config.js";
import { codeOf } from "../../failure/system-error.js";

type Address = ListenerPlan["address"];
type Port = Extract<Address, { port: number }>;

/** Whether several threads can listen on one port here: Linux and some others spread connections over them. */
export async function canSharePorts(): Promise<boolean> {
  try {
    await listenOnce({ host: "127.0.0.1", port: 0, sharesPort: true });
    return true;
  } catch (error) {
    if (codeOf(error) === "ENOTSUP" || codeOf(error) === "ENOPROTOOPT") return false;
    throw error;
  }
}

/**
 * Chooses and checks the port that the threads will share. With SO_REUSEPORT, two members that were given the same port
 * by mistake would both serve on it. So the port is first bound exclusively for a moment.
 * @throws the system's error: EADDRINUSE, EACCES, ...
 */
export async function reservePort(address: Port): Promise<Port> {
  if (address.port === 0) return { ...address, port: await listenOnce(address), sharesPort: true };
  if (address.sharesPort !== true) await bindHost(address.host, (host) => bindWithoutListening(host, address.port));
  return { ...address, sharesPort: true };
}

/**
 * Binds without listening. Otherwise a client that waits for the port would find it open, and then be refused until the
 * threads have started. Node binds without listening only for an outgoing socket, so this connects to port 0.
 */
async function bindWithoutListening(address: string, port: number): Promise<void> {
  const loopback = address.includes(":") ? "::1" : "127.0.0.1";
  const socket = connect({ localAddress: address, localPort: port, host: loopback, port: 0 });
  await new Promise((resolve, reject) => {
    socket.once("connectionAttempt", () => queueMicrotask(() => socket.destroy()));
    socket.once("error", (error: NodeJS.ErrnoException) => {
      if (error.syscall === "bind") reject(error);
    });
    socket.once("close", resolve);
  });
}

async function listenOnce(address: Port): Promise<number> {
  const server = createServer((socket) => socket.destroy());
  const port = await listenOn(server, address);
  await new Promise((resolve) => server.close(resolve));
  return port;
}
