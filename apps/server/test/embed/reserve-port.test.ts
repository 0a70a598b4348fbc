import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { reservePort } from "../../src/embed/reserve-port.js";

async function listenOnce(port: number): Promise<number> {
  const server = createServer().listen(port, "127.0.0.1");
  await once(server, "listening");
  const bound = (server.address() as AddressInfo).port;
  await once(server.close(), "close");
  return bound;
}

it("keeps a port from those who ask for a free one, and lets it be bound by number", async () => {
  const reserved = await Promise.all(Array.from({ length: 100 }, () => reservePort("127.0.0.1")));
  onTestFinished(() => {
    for (const { release } of reserved) release();
  });
  const ports = new Set(reserved.map(({ port }) => port));
  expect(ports.size).toBe(100);
  for (const port of ports) expect(await listenOnce(port)).toBe(port);
  // Without the reservation, Linux would hand out about twenty of them here.
  for (let count = 0; count < 1500; count++) expect(ports.has(await listenOnce(0))).toBe(false);
});
