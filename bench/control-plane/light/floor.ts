// Node's floor: the least that three Node processes need to replicate a write over TLS. There is no protocol and no store.
// Usage: floor.ts leader PORT FOLLOWER_PORT..., floor.ts follower PORT, or floor.ts client PORT RATE
// It runs in a directory with the certificates. A message's first byte is its kind.
import { constants, fsyncSync, openSync, readFileSync, write, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, createServer, type TLSSocket } from "node:tls";

const [role, port, ...rest] = process.argv.slice(2);
const tls = { ca: readFileSync("authority.crt"), cert: readFileSync("member.crt"), key: readFileSync("member.key") };
const [entry, acknowledgement, heartbeat] = [Buffer.alloc(600, 1), Buffer.alloc(40, 1), Buffer.alloc(40, 2)];
const logBytes = 16 * 2 ** 20;

const dial = (to: string | undefined): TLSSocket =>
  connect({ ...tls, host: "127.0.0.1", port: Number(to) }).setNoDelay();

function listen(receive: (socket: TLSSocket, message: Buffer) => void): void {
  const server = createServer({ ...tls, noDelay: true }, (socket) =>
    socket.on("data", (message: Buffer) => receive(socket, message)),
  );
  server.listen(Number(port), "127.0.0.1");
}

/** @returns a function that appends durably to a preallocated file, with one system call in Node's thread pool. */
function openLog(): (bytes: Buffer, done: () => void) => void {
  const path = `floor-${port}.log`;
  writeFileSync(path, new Uint8Array(logBytes));
  const descriptor = openSync(path, constants.O_WRONLY | constants.O_DSYNC);
  fsyncSync(descriptor);
  let position = 0;
  return (bytes, done) => {
    write(descriptor, bytes, 0, bytes.length, position, (error) => {
      if (error !== null) throw error;
      done();
    });
    position = (position + bytes.length) % logBytes;
  };
}

function lead(): void {
  const append = openLog();
  const followers = rest.map(dial);
  let persisted = (): void => {};
  for (const follower of followers)
    follower.on("data", (message: Buffer) => message.includes(acknowledgement[0] as number) && persisted());
  const sendToAll = (message: Buffer): void => {
    for (const follower of followers) follower.write(message);
  };
  setInterval(sendToAll, 100, heartbeat);
  listen((client, message) => {
    let copies = 0;
    persisted = () => void (++copies === 2 && client.write(message));
    sendToAll(message);
    append(message, () => persisted());
  });
}

function follow(): void {
  const append = openLog();
  listen((leader, message) => {
    if (message.equals(heartbeat)) leader.write(heartbeat);
    else append(message, () => leader.write(acknowledgement));
  });
}

async function load(): Promise<never> {
  const leader = dial(port).on("data", () => console.log("updated"));
  for (let nextMs = performance.now(); ; leader.write(entry)) {
    nextMs -= (1000 * Math.log(1 - Math.random())) / Number(rest[0]);
    await sleep(Math.max(0, nextMs - performance.now()));
  }
}

if (role === "leader") lead();
else if (role === "follower") follow();
else await load();
