import { BoundSocket, createServer } from "node:net";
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
  // This must not listen: a client that waits for the port would find it open, and be refused until the threads have started.
  if (address.sharesPort !== true)
    await bindHost(address.host, async (host) => new BoundSocket({ host, port: address.port }).close());
  return { ...address, sharesPort: true };
}

async function listenOnce(address: Port): Promise<number> {
  const server = createServer((socket) => socket.destroy());
  const port = await listenOn(server, address);
  await new Promise((resolve) => server.close(resolve));
  return port;
}
