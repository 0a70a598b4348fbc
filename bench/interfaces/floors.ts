// The least that any program on Node needs for a row.
import { createHash } from "node:crypto";
import { once } from "node:events";
import {
  closeSync,
  createReadStream,
  createWriteStream,
  fdatasyncSync,
  openSync,
  readFileSync,
  rmSync,
  writeSync,
} from "node:fs";
import { createServer, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { type AddressInfo, connect, createServer as createTcpServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { type Flags, type Side, secondsOf, timeCommand } from "./side.ts";

export type Floor = Readonly<{ name: string; measure(quorate: Side): Promise<number> }>;

const fixture = (name: string) =>
  readFileSync(join(import.meta.dirname, "../../packages/transport/test/fixtures", name));

/**
 * The row's load against a server that reads each request and sends a constant of the real response's size. The puts
 * of one event loop iteration share a synced write, which precedes their responses.
 */
export function bareHttp(load: string, flags: Flags, scheme: "http" | "https" = "http"): Floor {
  const isDurable = load === "json-put";
  const measure = async (side: Side) => {
    const { keys, valueBytes } = side.settings;
    const valueLength = load === "json-get" ? Math.round((valueBytes * 4) / 3) + 130 : 0;
    const body = Buffer.from(JSON.stringify({ mod_revision: "1".repeat(100 + valueLength) }));
    const headers = { "content-type": "application/json", "content-length": body.length };
    const server =
      scheme === "http" ? createServer() : createTlsServer({ key: fixture("server.key"), cert: fixture("server.crt") });
    const log = openSync(join(side.directory, "floor.log"), "w");
    const waiting: ServerResponse[] = [];
    const respond = (response: ServerResponse) => response.writeHead(200, headers).end(body);
    const commit = () => {
      writeSync(log, "0".repeat(waiting.length * valueBytes), 0);
      fdatasyncSync(log);
      for (const response of waiting.splice(0)) respond(response);
    };
    server.on("request", (request, response) => {
      request.resume().on("end", () => {
        if (!isDurable) respond(response);
        else if (waiting.push(response) === 1) setImmediate(commit);
      });
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    try {
      const endpoint = `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
      return await side.load(load, { endpoint, keys }, flags);
    } finally {
      await once(server.close(), "close");
      closeSync(log);
    }
  };
  return { name: `bare \`node:${scheme}\`${isDurable ? " with a synced write" : ""}`, measure };
}

/** The row's load through a proxy that only passes on the bytes of each connection to Quorate's member. */
export function bareRelay(load: string): Floor {
  const measure = async (side: Side) => {
    const { endpoint, keys } = await side.store();
    const { hostname: host, port } = new URL(endpoint);
    // The client ends its connections abruptly. Any earlier failure fails its load.
    const server = createTcpServer({ noDelay: true }, (client) =>
      pipeline(client, connect({ host, port: Number(port), noDelay: true }), client, () => {}),
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    try {
      return await side.load(load, { endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, keys });
    } finally {
      server.close();
    }
  };
  return { name: "a bare TCP relay to the member", measure };
}

export const nodeStart: Floor = { name: "Node's start", measure: () => timeCommand(process.execPath, ["-e", "0"]) };

/** A snapshot ends with the SHA-256 of its contents, which whoever writes or verifies it must compute. */
export function hashedSnapshot(snapshot: (side: Side) => Promise<string>): Floor {
  const measure = async (side: Side) => {
    const [file, hash] = [await snapshot(side), createHash("sha256")];
    const hashing = await secondsOf(async () => {
      for await (const chunk of createReadStream(file, { highWaterMark: 2 ** 20 })) hash.update(chunk);
    });
    return hashing + (await nodeStart.measure(side));
  };
  return { name: "Node's start, the file's SHA-256", measure };
}

/** A joining member stores the leader's snapshot before it can read it, because etcd's pages are in no order. */
export function receivedSnapshot(snapshot: (side: Side) => Promise<string>): Floor {
  const measure = async (side: Side) => {
    const [file, upload] = [await snapshot(side), join(side.directory, "floor.upload")];
    const chunks = { highWaterMark: 2 ** 20 };
    const server = createTcpServer((socket) => createReadStream(file, chunks).pipe(socket));
    await once(server.listen(0, "127.0.0.1"), "listening");
    try {
      const { port } = server.address() as AddressInfo;
      const receive = () => once(connect(port, "127.0.0.1").pipe(createWriteStream(upload, chunks)), "close");
      return (await secondsOf(receive)) + (await nodeStart.measure(side));
    } finally {
      server.close();
      rmSync(upload, { force: true });
    }
  };
  return { name: "Node's start, the snapshot through a socket into a file", measure };
}
