// Node's floor: the least that three Node processes need to replicate a write over TLS. There is no protocol and no store.
// Usage: floor.ts leader PORT FOLLOWER_PORT..., floor.ts follower PORT, or floor.ts client PORT RATE
// It runs in a directory with the certificates. A message's first byte is its kind.
import type { TLSSocket } from "node:tls";
import { atRandomTimes, dial, listen, openLog } from "../../floor/parts.ts";

const [role, port, ...rest] = process.argv.slice(2);
const [entry, acknowledgement, heartbeat] = [Buffer.alloc(600, 1), Buffer.alloc(40, 1), Buffer.alloc(40, 2)];

const serve = (receive: (socket: TLSSocket, message: Buffer) => void): void =>
  listen(port, (socket) => socket.on("data", (message: Buffer) => receive(socket, message)));

function lead(): void {
  const append = openLog(port);
  const followers = rest.map(dial);
  let persisted = (): void => {};
  for (const follower of followers)
    follower.on("data", (message: Buffer) => message.includes(acknowledgement[0] as number) && persisted());
  const sendToAll = (message: Buffer): void => {
    for (const follower of followers) follower.write(message);
  };
  setInterval(sendToAll, 100, heartbeat);
  serve((client, message) => {
    let copies = 0;
    persisted = () => void (++copies === 2 && client.write(message));
    sendToAll(message);
    append(message, () => persisted());
  });
}

function follow(): void {
  const append = openLog(port);
  serve((leader, message) => {
    if (message.equals(heartbeat)) leader.write(heartbeat);
    else append(message, () => leader.write(acknowledgement));
  });
}

function load(): Promise<never> {
  const leader = dial(port).on("data", () => console.log("updated"));
  return atRandomTimes(Number(rest[0]), () => leader.write(entry));
}

if (role === "leader") lead();
else if (role === "follower") follow();
else await load();
