import dns from "node:dns";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { text } from "node:stream/consumers";
import { RealRandom, silentLogger } from "@quorate/common";
import { findFreePort } from "@quorate/tests-harness";
import { expect, it, onTestFinished, vi } from "vitest";
import { TcpGateway } from "../../src/proxy/tcp/tcp-gateway.js";

it("connects to the next member without waiting for the first one's timeout", async () => {
  const lookup = vi.spyOn(dns.promises, "lookup").mockImplementation(() => new Promise(() => {}));
  onTestFinished(() => lookup.mockRestore());
  await using member = createServer((socket) =>
    socket
      .on("error", () => {})
      .resume()
      .end("served"),
  ).listen(0, "127.0.0.1");
  await once(member, "listening");
  const { port } = member.address() as AddressInfo;
  const routes = ["silent.test", "127.0.0.1"].map((host, priority) => ({ host, port, priority, weight: 0 }));
  const listen = { host: "127.0.0.1", port: await findFreePort() };
  const clock = { monotonicMs: () => 0, wallMs: () => 0, after: () => ({ cancel() {} }) };
  const gateway = new TcpGateway(
    { listen, routes, retryMs: 1 },
    { clock, random: new RealRandom(), logger: silentLogger },
  );
  await gateway.start();
  onTestFinished(() => gateway.stop());
  expect(await text(connect(listen))).toBe("served");
});
