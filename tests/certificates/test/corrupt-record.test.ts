import { once } from "node:events";
import { type AddressInfo, connect, type Socket } from "node:net";
import { connect as connectByNode, createServer } from "node:tls";
import { clientContext, connectTls } from "@quorate/common";
import { expect, onTestFinished, test } from "vitest";
import { pem } from "../src/der.js";
import { keyOf, listen, own } from "./listen.js";

/** Application data that no key decrypts. */
const corruptRecord = Buffer.concat([Buffer.from("1703030020", "hex"), Buffer.alloc(32)]);
const closed = (socket: Socket) => new Promise((resolve) => socket.once("close", resolve).resume());

test.each([
  ["h2", ""],
  ["http/1.1", ""],
  ["http/1.1", "GET / HTTP/1.1\r\nHost: a\r\n\r\n"],
])("a listener closes a connection of %s after %j and a corrupt record", async (protocol, request) => {
  const plain = connect(await listen({ clientCertificate: "none" }), "127.0.0.1");
  const socket = connectByNode({ socket: plain, ALPNProtocols: [protocol], rejectUnauthorized: false });
  socket.on("error", () => {}).write(request);
  await once(socket, request === "" ? "session" : "data");
  plain.write(corruptRecord);
  await closed(socket);
  expect(socket.destroyed).toBe(true);
});

test("a client closes its connection after a corrupt record", async () => {
  const server = createServer({ cert: pem(own.presented), key: keyOf(own) }, (socket) => socket.on("error", () => {}));
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const place = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
  const plain = connect(place);
  const [accepted] = await once(server, "connection");
  const tls = { ...clientContext({ ca: [] }), verifiesServer: false, serverName: own.host };
  const socket = await connectTls(plain, { place, tls }, new AbortController().signal);
  accepted.write(corruptRecord);
  await closed(socket);
  expect(socket.destroyed).toBe(true);
  accepted.destroy();
});
