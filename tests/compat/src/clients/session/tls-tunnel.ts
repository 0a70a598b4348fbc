import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { pipeline } from "node:stream";
import { connect } from "node:tls";
import type { MemberProcess } from "@quorate/tests-harness";

/** @returns a plaintext URL whose connections are forwarded to the member over TLS. */
export async function tlsTunnel({ clientPort: port }: MemberProcess, ca: string): Promise<string> {
  const options = { host: "127.0.0.1", port, ca: readFileSync(ca), ALPNProtocols: ["h2"] };
  const server = createServer((socket) => pipeline(socket, connect(options), socket, () => {}));
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
