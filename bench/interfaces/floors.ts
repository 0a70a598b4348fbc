// The least that any program on Node needs for a row.
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createReadStream, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { type AddressInfo, connect, createServer as createTcpServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { type Flags, type Side, secondsOf, timeCommand } from "./side.ts";

export type Floor = Readonly<{ name: string; measure(quorate: Side): Promise<number> }>;

const fixture = (name: string) =>
  readFileSync(join(import.meta.dirname, "../../packages/transport/test/fixtures", name));

/** The row's load against a server that reads each request and sends a constant of the real response's size. */
export function bareHttp(load: string, flags: Flags, scheme: "http" | "https" = "http"): Floor {
  const measure = async (side: Side) => {
    const { keys, valueBytes } = side.settings;
    const valueLength = load === "json-get" ? Math.round((valueBytes * 4) / 3) + 130 : 0;
    const body = Buffer.from(JSON.stringify({ mod_revision: "1".repeat(100 + valueLength) }));
    const headers = { "content-type": "application/json", "content-length": body.length };
    const server =
      scheme === "http" ? createServer() : createTlsServer({ key: fixture("server.key"), cert: fixture("server.crt") });
    server.on("request", (request, response) => {
      request.resume().on("end", () => response.writeHead(200, headers).end(body));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    try {
      const endpoint = `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
      return await side.load(load, { endpoint, keys }, flags);
    } finally {
      server.close();
    }
  };
  return { name: `bare \`node:${scheme}\``, measure };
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
