// Node's floor: the least that three Node processes need for the messages and syncs of go/cluster.go. There is no HTTP/2, no store and no recovery.
// Usage: floor.ts leader PORT FOLLOWER_PORT..., floor.ts follower PORT, or floor.ts client PORT... NODES
// Each member has one client. A follower forwards requests. The leader replicates writes, confirms reads, and announces both once a follower has answered.
import type { TLSSocket } from "node:tls";
import { atRandomTimes, dial, listen, openLog } from "../floor/parts.ts";

const [role, port, ...rest] = process.argv.slice(2);

/** A message begins with its length, a number, its kind, the member that was asked, and the length of its watch event. */
const At = { number: 4, kind: 8, origin: 9, eventBytes: 10, end: 40 } as const;
const Kind = {
  write: 1,
  read: 2,
  entry: 3,
  confirm: 4,
  stored: 5,
  confirmed: 6,
  committed: 7,
  readable: 8,
  heartbeat: 9,
  response: 10,
  event: 11,
} as const;

function messageOf(kind: number, number: number, bytes: number = At.end): Buffer {
  const message = Buffer.allocUnsafe(bytes);
  message.writeUInt32LE(bytes);
  message.writeUInt32LE(number, At.number);
  message[At.kind] = kind;
  return message;
}

const numberOf = (message: Buffer): number => message.readUInt32LE(At.number);

/** All messages of one callback leave in one write. */
function send(socket: TLSSocket | undefined, message: Buffer): void {
  if (socket?.writableCorked === 0) {
    socket.cork();
    process.nextTick(() => socket.uncork());
  }
  socket?.write(message);
}

function receiveFrom(socket: TLSSocket, receive: (message: Buffer) => void): TLSSocket {
  let unread: Buffer = Buffer.alloc(0);
  // The client of the previous size is killed, which can reset its connection.
  return socket
    .on("error", () => {})
    .on("data", (chunk: Buffer) => {
      unread = unread.length === 0 ? chunk : Buffer.concat([unread, chunk]);
      while (unread.length >= At.end && unread.length >= unread.readUInt32LE()) {
        const bytes = unread.readUInt32LE();
        receive(unread.subarray(0, bytes));
        unread = unread.subarray(bytes);
      }
    });
}

/** @returns a function that adds an entry to the next sync. `stored` gets the number of the last entry of each sync. */
function openGroupCommit(stored: (number: number) => void): (entry: Buffer) => void {
  const append = openLog(port);
  let waiting: Buffer[] = [];
  let isBusy = false;
  const writeNext = (): void => {
    const last = waiting.at(-1);
    isBusy = last !== undefined;
    if (last === undefined) return;
    append(Buffer.concat(waiting), () => {
      writeNext();
      stored(numberOf(last));
    });
    waiting = [];
  };
  return (entry) => {
    waiting.push(entry);
    if (!isBusy) writeNext();
  };
}

let client: TLSSocket | undefined;
let self = 0;
const unapplied: Buffer[] = [];

function apply(upTo: number): void {
  while (unapplied[0] !== undefined && numberOf(unapplied[0]) <= upTo) {
    const entry = unapplied.shift() as Buffer;
    const eventBytes = entry.readUInt16LE(At.eventBytes);
    if (eventBytes > 0) send(client, messageOf(Kind.event, 0, eventBytes));
    if (entry[At.origin] === self) send(client, messageOf(Kind.response, 0));
  }
}

function lead(): void {
  let [last, stored, replicated, committed, confirmed] = [0, 0, 0, 0, 0];
  const readers: (TLSSocket | undefined)[] = [];
  const broadcast = (message: Buffer): void => {
    for (const follower of followers) send(follower, message);
  };
  const commit = (): void => {
    if (Math.min(stored, replicated) <= committed) return;
    committed = Math.min(stored, replicated);
    apply(committed);
    broadcast(messageOf(Kind.committed, committed));
  };
  const append = openGroupCommit((number) => {
    stored = number;
    commit();
  });
  const receive = (from: TLSSocket, message: Buffer): void => {
    const kind = message[At.kind];
    if (kind === Kind.write) {
      message[At.kind] = Kind.entry;
      message.writeUInt32LE(++last, At.number);
      unapplied.push(message);
      broadcast(message);
      append(message);
    } else if (kind === Kind.read) broadcast(messageOf(Kind.confirm, confirmed + readers.push(from)));
    else if (kind === Kind.stored) {
      replicated = Math.max(replicated, numberOf(message));
      commit();
    } else if (kind === Kind.confirmed)
      for (; confirmed < numberOf(message); confirmed++) send(readers.shift(), messageOf(Kind.readable, 0));
  };
  const attach = (socket: TLSSocket): TLSSocket => receiveFrom(socket, (message) => receive(socket, message));
  const followers = rest.map((to) => attach(dial(to)));
  setInterval(() => broadcast(messageOf(Kind.heartbeat, 0)), 100);
  listen(port, (socket) => {
    client = attach(socket);
  });
}

function follow(): void {
  let leader: TLSSocket | undefined;
  const append = openGroupCommit((number) => send(leader, messageOf(Kind.stored, number)));
  listen(port, (socket) =>
    receiveFrom(socket, (message) => {
      const kind = message[At.kind];
      if (kind === Kind.write || kind === Kind.read) {
        [client, self] = [socket, message[At.origin] as number];
        return send(leader, message);
      }
      leader = socket;
      if (kind === Kind.entry) {
        unapplied.push(message);
        append(message);
      } else if (kind === Kind.committed) apply(numberOf(message));
      else if (kind === Kind.readable) send(client, message);
      else send(leader, kind === Kind.confirm ? messageOf(Kind.confirmed, numberOf(message)) : message);
    }),
  );
}

/** Each SIGUSR2 prints the latencies of the writes since the previous one. */
function load(): void {
  const nodes = Number(rest.pop());
  const times: number[] = [];
  process.on("SIGUSR2", () => {
    const sorted = times.splice(0).sort((a, b) => a - b);
    const at = (share: number): number => sorted[Math.floor((sorted.length - 1) * share)] ?? 0;
    console.log(JSON.stringify({ count: sorted.length, p50Ms: at(0.5), p99Ms: at(0.99), maxMs: at(1) }));
  });
  console.log("started");
  const members = [port, ...rest].map((to) => {
    const began: number[] = [];
    const socket = receiveFrom(dial(to), (message) => {
      if (message[At.kind] === Kind.response && began.length > 0)
        times.push(performance.now() - (began.shift() as number));
    });
    return { socket, began };
  });
  // An event has the value and the previous one. Nobody watches Kubernetes' events.
  const requests = [
    { kind: Kind.write, rate: nodes / 10, bytes: 480, eventBytes: 960 },
    { kind: Kind.write, rate: nodes / 300, bytes: 8000, eventBytes: 16_000 },
    { kind: Kind.write, rate: nodes / 20, bytes: 6000, eventBytes: 10_800 },
    { kind: Kind.write, rate: nodes / 100, bytes: 0, eventBytes: 6000 },
    { kind: Kind.write, rate: nodes / 25, bytes: 700, eventBytes: 0 },
    { kind: Kind.read, rate: 15 + nodes / 50, bytes: 0, eventBytes: 0 },
  ];
  let count = 0;
  for (const { kind, rate, bytes, eventBytes } of requests)
    void atRandomTimes(rate, () => {
      const origin = count++ % members.length;
      const message = messageOf(kind, 0, 4 * At.end + bytes);
      message[At.origin] = origin;
      message.writeUInt16LE(eventBytes, At.eventBytes);
      if (kind === Kind.write) members[origin]?.began.push(performance.now());
      send(members[origin]?.socket, message);
    });
}

if (role === "leader") lead();
else if (role === "follower") follow();
else load();
