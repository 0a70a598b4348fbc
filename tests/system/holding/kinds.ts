// Everything that a client can hold, and how it takes more.
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { field, RawClient } from "./raw-client.ts";

export type World = Readonly<{
  port: number;
  securePort: number;
  /** They are closed at the end. */
  sockets: Socket[];
  /** A call through the JSON gateway, on a new connection. It throws unless it succeeds. */
  post(path: string, body: object, token?: string): Promise<Record<string, string>>;
}>;

/** Takes a batch more. @returns whether the member has refused or ended any of it. */
type Take = () => Promise<boolean>;
export type Kind = Readonly<{ batch: number; needsLogin?: boolean; begin(world: World): Take | Promise<Take> }>;

const api = "/etcdserverpb.";
const watchRequest = (n: number): string => field(1, field(1, `watched-${n}`));

function connections(batch: number, isTls: boolean, use: (client: RawClient) => Promise<void>): Kind {
  return {
    batch,
    begin: (world) => async () => {
      const clients = Array.from(
        { length: batch },
        () => new RawClient(isTls ? world.securePort : world.port, { isTls }),
      );
      world.sockets.push(...clients.map(({ socket }) => socket));
      await Promise.all(clients.map(use));
      return clients.some(({ socket, refusals: rejections }) => socket.destroyed || rejections > 0);
    },
  };
}

async function watch(client: RawClient): Promise<void> {
  await client
    .open(`${api}Watch/Watch`)
    .send(watchRequest(0))
    .until(() => client.responses + client.refusals > 0);
}

async function readLargeValue(client: RawClient): Promise<void> {
  await client.call(`${api}KV/Range`, field(1, "large")).until(() => client.ended > 0);
}

/** One connection. Over TLS, the member accepts its pings at any rate. */
function requests(
  batch: number,
  request: (client: RawClient, n: number) => void,
  { reads = true, isAnswered = false } = {},
): Kind {
  return {
    batch,
    begin: (world) => {
      const client = new RawClient(world.securePort, { isTls: true, reads });
      world.sockets.push(client.socket);
      let sent = 0;
      return async () => {
        const { refusals: rejections } = client;
        for (let i = 0; i < batch; i++) request(client, sent++);
        await (isAnswered ? client.until(() => client.ended === sent) : client.sync().then(() => sleep(50)));
        return client.socket.destroyed || client.refusals > rejections;
      };
    },
  };
}

const silentConnections: Kind = {
  batch: 200,
  begin:
    ({ port, sockets }) =>
    async () => {
      const added = Array.from({ length: 200 }, () =>
        connect(port, "127.0.0.1")
          .on("error", () => {})
          .resume(),
      );
      sockets.push(...added);
      await Promise.allSettled(added.map((socket) => once(socket, "connect")));
      await sleep(100);
      return sockets.some(({ destroyed }) => destroyed);
    },
};

const logins = requests(
  200,
  (client) => client.call(`${api}Auth/Authenticate`, field(1, "leaker") + field(2, "secret")),
  { isAnswered: true },
);

/** A login is never refused for memory. The oldest tokens of the user end instead. */
const tokens: Kind = {
  batch: logins.batch,
  needsLogin: true,
  begin: async (world) => {
    const { token } = await world.post("auth/authenticate", { name: "leaker", password: "secret" });
    const take = await logins.begin(world);
    return async () => {
      await take();
      return world.post("kv/range", { key: btoa("small") }, token).then(
        () => false,
        (error: Error) => error.message.includes("invalid auth token"),
      );
    };
  },
};

/** Lease 1 takes each lock, and lease 2 waits for it. */
function waitForLock(client: RawClient, n: number): void {
  for (const lease of ["\x01", "\x02"]) client.call("/v3lockpb.Lock/Lock", `${field(1, `lock-${n}`)}\x10${lease}`);
}

export const kinds: Readonly<Record<string, Kind>> = {
  "tls-connections": connections(20, true, watch),
  "used-tls-connections": connections(10, true, readLargeValue),
  "plain-connections": connections(100, false, watch),
  "silent-connections": silentConnections,
  "watch-streams": requests(500, (client, n) => client.open(`${api}Watch/Watch`).send(watchRequest(n))),
  "keep-alive-streams": requests(1000, (client) => client.open(`${api}Lease/LeaseKeepAlive`)),
  "unfinished-requests": requests(1000, (client) => client.open(`${api}KV/Put`)),
  watchers: requests(2000, (client, n) => (n === 0 ? client.open(`${api}Watch/Watch`) : client).send(watchRequest(n))),
  leases: requests(1000, (client) => client.call(`${api}Lease/LeaseGrant`, "\x08\x90\x1c"), { isAnswered: true }),
  "waiting-locks": requests(100, waitForLock),
  "unread-small-responses": requests(1000, (client) => client.call(`${api}KV/Range`, field(1, "small")), {
    reads: false,
  }),
  "unread-large-responses": requests(200, (client) => client.call(`${api}KV/Range`, field(1, "large")), {
    reads: false,
  }),
  tokens,
};
