import type { Socket } from "node:net";
import { type HostPort, joinHostPort } from "./address.js";
import type { HttpProxy } from "./proxy-rules.js";
import { authorityOf } from "./server-address.js";

const responseBytesMax = 65_536;

/**
 * Asks the proxy at the other end of a socket for a tunnel to a server (RFC 9110 section 9.3.6). The proxy resolves the name.
 * @throws an error with the code `EPROXY`; the socket is then destroyed.
 */
export function openTunnel(
  socket: Socket,
  { proxy, server }: { proxy: HttpProxy; server: HostPort },
  signal: AbortSignal,
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    let received = Buffer.alloc(0);
    const stopWaiting = (): void => {
      socket.off("readable", read).off("end", closed).off("close", closed);
      signal.removeEventListener("abort", aborted);
    };
    const fail = (reason: string): void => {
      stopWaiting();
      socket.destroy();
      reject(proxyError(proxy, `no tunnel to ${authorityOf(server)}: ${reason}`));
    };
    const closed = (): void => fail("the proxy closed the connection");
    const aborted = (): void => fail("the proxy did not respond");
    const read = (): void => {
      for (let chunk = socket.read(); chunk !== null; chunk = socket.read())
        received = Buffer.concat([received, chunk]);
      const text = received.toString("latin1");
      const end = /\r?\n\r?\n/.exec(text);
      if (end === null && text.length <= responseBytesMax) return;
      const status = /^HTTP\/1\.\d (\d{3}[ -~]{0,100})/.exec(text)?.[1];
      if (end === null || status?.startsWith("2") !== true) {
        fail(status?.trim() ?? "the response is not HTTP");
        return;
      }
      stopWaiting();
      // An HTTP/2 server speaks first, so its bytes may have come with the proxy's.
      const early = received.subarray(end.index + end[0].length);
      if (early.length > 0) socket.unshift(early);
      resolve(socket);
    };
    socket.on("error", () => {}); // "close" follows
    if (signal.aborted) return aborted();
    signal.addEventListener("abort", aborted);
    socket.on("readable", read).on("end", closed).on("close", closed);
    socket.write(connectRequest(authorityOf(server), proxy));
  });
}

function connectRequest(authority: string, { credentials }: HttpProxy): string {
  const lines = [`CONNECT ${authority} HTTP/1.1`, `Host: ${authority}`];
  if (credentials !== undefined)
    lines.push(`Proxy-Authorization: Basic ${Buffer.from(credentials).toString("base64")}`);
  return `${lines.join("\r\n")}\r\n\r\n`;
}

/** A failure that names the proxy, which its user may not know of, and never its credentials. */
export function proxyError({ host, port }: HttpProxy, reason: string): Error {
  return Object.assign(new Error(`HTTP proxy ${joinHostPort(host, port)}: ${reason}`), { code: "EPROXY" });
}
