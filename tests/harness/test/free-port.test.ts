import { createServer } from "node:net";
import { expect, it, vi } from "vitest";

it("gives no port twice, even to allocators that share only the machine", async () => {
  const ports: number[] = [];
  for (let allocator = 0; allocator < 3; allocator++) {
    vi.resetModules();
    const { findFreePort } = await import("../src/free-port.js");
    for (let count = 0; count < 60; count++) ports.push(await findFreePort());
  }
  expect(new Set(ports).size).toBe(180);
});

it("passes over a port on which something listens", async () => {
  vi.resetModules();
  const { findFreePort } = await import("../src/free-port.js");
  const next = (await findFreePort()) - 1;
  await using server = createServer();
  await new Promise<void>((resolve) => server.listen(next, "127.0.0.1", resolve));
  expect(await findFreePort()).not.toBe(next);
});
