import type { IncomingHttpHeaders } from "node:http";
import process from "node:process";
import type { SocketPlace } from "@quorate/common";
import { authorityOf, type DialRoute, withCode } from "@quorate/common/internal";
import { type ClientTls, openSocket } from "./open-socket.js";

/** A server's address and TLS settings. `route` says whether the connection is direct or goes through a proxy. */
export type DialTarget = Readonly<{ socketAddress: SocketPlace; tls: ClientTls | undefined; route: DialRoute }>;

/**
 * Makes one HTTP/1.1 GET request, over a connection of its own.
 * @throws unless a whole response with status 200 and at most `bodyBytesMax` bytes comes within `timeoutMs`.
 */
export async function httpGet(
  { socketAddress, tls, route }: DialTarget,
  { path, timeoutMs, bodyBytesMax }: { path: string; timeoutMs: number; bodyBytesMax: number },
): Promise<{ body: string; headers: IncomingHttpHeaders }> {
  const signal = AbortSignal.timeout(timeoutMs);
  const socket = await openSocket(socketAddress, tls && { ...tls, protocol: "http/1.1" }, signal, route);
  const options = { path, headers: { host: authorityOf(socketAddress) }, signal, createConnection: () => socket };
  try {
    return await new Promise((resolve, reject) => {
      const request = process.getBuiltinModule("node:http").get(options, (response) => {
        const chunks: Buffer[] = [];
        let bytes = 0;
        response.on("error", reject);
        response.on("data", (chunk: Buffer) => {
          bytes += chunk.length;
          if (bytes > bodyBytesMax)
            response.destroy(withCode("transport/response-too-large", new Error("the answer is too long")));
          else chunks.push(chunk);
        });
        response.on("end", () => {
          if (response.statusCode !== 200)
            return reject(
              withCode("transport/unexpected-status", new Error(`unexpected status ${response.statusCode}`)),
            );
          resolve({ body: Buffer.concat(chunks).toString(), headers: response.headers });
        });
      });
      request.on("error", reject);
    });
  } finally {
    socket.destroy();
  }
}
