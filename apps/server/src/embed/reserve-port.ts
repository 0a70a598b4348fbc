import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

export type ReservedPort = Readonly<{ port: number; release(): void }>;

/**
 * Finds a free port and keeps it, without listening on it. An open connection that was accepted on
 * the port stops the system from giving it to anybody who asks for a free one, while a member can
 * still bind it by number. So no parallel test takes it before the start or between `kill` and
 * `restart`, and meanwhile clients are refused as by a dead process. A `BoundSocket` would not do,
 * because BSD sockets, as on macOS, do not let a second one bind its address.
 */
export async function reservePort(host: string): Promise<ReservedPort> {
  const sockets: Socket[] = [];
  const keep = (socket: Socket): Socket => {
    sockets.push(socket.on("error", () => {}));
    return socket;
  };
  const release = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  const server = createServer({ pauseOnConnect: true }, keep);
  try {
    await once(server.listen({ host, port: 0, exclusive: true }), "listening");
    const { address, port } = server.address() as AddressInfo;
    await Promise.all([once(server, "connection"), once(keep(connect(port, address)), "connect")]);
    for (const socket of sockets) socket.unref();
    return { port, release };
  } catch (error) {
    release();
    throw error;
  } finally {
    server.close();
  }
}
