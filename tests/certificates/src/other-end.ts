// The end of a connection that presents a chain to Quorate. It verifies nothing.
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { connect, createSecureContext, type SecureContext, TLSSocket } from "node:tls";
import type { Chain } from "./chains.js";
import { pem } from "./der.js";

export function presentingContext({ presented, key, isTls12 }: Chain): SecureContext {
  return createSecureContext({
    cert: pem(presented),
    key: key.export({ type: "pkcs8", format: "pem" }),
    ca: [],
    ciphers: "DEFAULT:@SECLEVEL=0",
    maxVersion: isTls12 ? "TLSv1.2" : "TLSv1.3",
  });
}

export type Exchange = Readonly<{ body: string | undefined; session: Buffer | undefined; isResumed: boolean }>;

/** Sends an HTTP request together with the end of the handshake. `body` is undefined if there is no response. */
export function request(port: number, secureContext: SecureContext, resumed?: Buffer): Promise<Exchange> {
  return new Promise((resolve) => {
    const options = { host: "127.0.0.1", port, secureContext, rejectUnauthorized: false };
    const socket = connect({ ...options, ...(resumed === undefined ? {} : { session: resumed }) });
    let [text, isResumed] = ["", false];
    let session: Buffer | undefined;
    socket.setNoDelay(true);
    socket.write("GET / HTTP/1.1\r\nHost: test\r\nConnection: close\r\n\r\n");
    socket.on("secureConnect", () => {
      isResumed = socket.isSessionReused();
    });
    socket.on("session", (ticket) => {
      session = ticket;
    });
    socket.on("data", (data) => {
      text += data;
    });
    socket.on("error", () => {});
    socket.on("close", () => resolve({ body: text.split("\r\n\r\n")[1], session, isResumed }));
  });
}

const dialed = new AsyncLocalStorage<Socket[]>();
subscribe("net.client.socket", (message) => dialed.getStore()?.push((message as { socket: Socket }).socket));

type Served = Readonly<{
  port: number;
  /** Whether the client sent application data before it closed. */
  hasData: Promise<boolean>;
  /** Admits only the sockets that `dial` opens. The port may have belonged to another test, whose client still tries it. */
  onlyFor<T>(dial: () => T): T;
}>;

/** Serves one connection. */
export async function serveOnce(secureContext: SecureContext): Promise<Served> {
  let own: Socket[] | undefined;
  const onlyFor = <T>(dial: () => T): T => {
    own = [];
    return dialed.run(own, dial);
  };
  const server = createServer({ noDelay: true }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const hasData = new Promise<boolean>((resolve) => {
    server.on("connection", (plain) => {
      if (own?.some(({ localPort }) => localPort === plain.remotePort) === false) return void plain.destroy();
      server.close();
      const socket = new TLSSocket(plain, { isServer: true, secureContext, ALPNProtocols: ["h2", "http/1.1"] });
      socket.on("data", () => {
        resolve(true);
        socket.destroy();
      });
      for (const event of ["error", "end"]) socket.on(event, () => socket.destroy());
      socket.on("close", () => resolve(false));
    });
  });
  return { port: (server.address() as AddressInfo).port, hasData, onlyFor };
}
