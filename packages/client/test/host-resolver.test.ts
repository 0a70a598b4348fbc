import dns from "node:dns";
import { once } from "node:events";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { createClient } from "../src/index.js";

afterEach(() => vi.restoreAllMocks());

/** A client of one server under several names. Each response is empty. */
async function clientOf(...hosts: string[]) {
  const server = createServer((request, response) => {
    request.resume();
    response.addTrailers({ "grpc-status": 0 });
    response.writeHead(200, { "content-type": "application/grpc" }).end(Buffer.alloc(5));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  vi.stubEnv("NO_PROXY", "*");
  const { port } = server.address() as AddressInfo;
  return createClient({ endpoints: hosts.map((host) => `${host}:${port}`), attemptsMax: 1000, timeoutMs: 60_000 });
}

it("reaches a name of the hosts file while slow names occupy the system's resolver", async () => {
  const occupied = Promise.withResolvers<never>();
  vi.spyOn(dns.promises, "lookup").mockReturnValue(occupied.promise);
  onTestFinished(() => occupied.reject(new Error("no answer")));
  await using client = await clientOf("a.test", "b.test", "localhost");
  expect(await client.text.get("k")).toBeUndefined();
});

it("follows a name that appears late and then moves", async () => {
  const lookup = vi
    .spyOn(dns.promises, "lookup")
    .mockRejectedValueOnce(new Error("not found"))
    .mockResolvedValueOnce([{ address: "::1" }] as never)
    .mockResolvedValue([{ address: "127.0.0.1" }] as never);
  await using client = await clientOf("late.test");
  expect(await client.text.get("k")).toBeUndefined();
  expect(lookup.mock.calls.length).toBeGreaterThanOrEqual(3);
});
