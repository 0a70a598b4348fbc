import type { Socket } from "node:net";
import { domainToASCII } from "node:url";
import { type HostPort, joinHostPort } from "./address.js";
import type { HttpProxy } from "./proxy-rules.js";
import { authorityOf } from "./server-address.js";

const maxHeaderSize = 65_536;

/**
 * Asks the proxy at the other end of a socket for a tunnel to a server (RFC 9110 section 9.3.6). The proxy resolves the name.
 * @throws an error with the code `EPROXY`; the socket is then destroyed.
 */
export function openTunnel(
  socket: Socket,
  { proxy, server }: { proxy: HttpProxy; server: HostPort },
  signal: AbortSignal,
): Promise<Socket> {
  // Loaded on use, because most programs have no proxy.
  const http = process.getBuiltinModule("node:http");
  const authority = authorityOf(/[^!-~]/.test(server.host) ? { ...server, host: domainToASCII(server.host) } : server);
  return new Promise((resolve, reject) => {
    const fail = (reason: string): void => {
      socket.destroy();
      reject(proxyError(proxy, `no tunnel to ${authority}: ${reason}`));
    };
    socket.on("error", () => {}); // The request reports it, and later the caller.
    const request = http.request({
      method: "CONNECT",
      path: authority,
      headers: { Host: authority, ...authorization(proxy) },
      createConnection: () => socket,
      maxHeaderSize,
      insecureHTTPParser: true, // Like Go, accept lines that end without a carriage return.
      signal,
    });
    request.removeHeader("Connection"); // Node would ask the proxy to close the connection.
    request.on("error", ({ code }: NodeJS.ErrnoException) => {
      if (signal.aborted) fail("the proxy did not respond");
      else fail(code?.startsWith("HPE_") ? "the response is not HTTP" : "the proxy closed the connection");
    });
    request.on("connect", ({ statusCode = 0, statusMessage = "" }, _socket, early) => {
      if (Math.floor(statusCode / 100) !== 2)
        return fail(`${statusCode} ${/^[ -~]{0,100}/.exec(statusMessage)}`.trim());
      // `early` holds the bytes that followed the proxy's response. They exist because an HTTP/2 server speaks first.
      if (early.length > 0) socket.unshift(early);
      resolve(socket);
    });
    request.end();
  });
}

function authorization({ credentials }: HttpProxy): Record<string, string> {
  return credentials === undefined
    ? {}
    : { "Proxy-Authorization": `Basic ${Buffer.from(credentials).toString("base64")}` };
}

/** A failure that names the proxy, which its user may not know of, and never its credentials. */
export function proxyError({ host, port }: HttpProxy, reason: string): Error {
  return Object.assign(new Error(`HTTP proxy ${joinHostPort(host, port)}: ${reason}`), { code: "EPROXY" });
}
