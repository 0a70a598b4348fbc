import { readFileSync } from "node:fs";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { askPeer } from "../../../../src/lifecycle/start/cluster/peer-get.js";

const servers: Server[] = [];

afterEach(async () => {
  for (const server of servers.splice(0)) {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  }
});

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/members`;
}

const file = (name: string): Buffer =>
  readFileSync(new URL(`../../../../../../packages/common/test/fixtures/${name}`, import.meta.url));

const patient = { timeoutMs: 20_000, tls: undefined };

describe("askPeer", () => {
  it("gives body and headers", async () => {
    const url = await serve((_request, response) => response.setHeader("X-Etcd-Cluster-ID", "c1").end("[]"));
    const response = await askPeer(url, patient);
    expect([response.body, response.header("x-etcd-cluster-id"), response.header("other")]).toEqual([
      "[]",
      "c1",
      undefined,
    ]);
  });

  it("fails on any other status", async () => {
    const url = await serve((_request, response) => response.writeHead(503).end("not started\n"));
    await expect(askPeer(url, patient)).rejects.toThrow("unexpected status 503");
  });

  it("goes by the host of the URL, or by the name that certificates must have", async () => {
    const server = createSecureServer({ cert: file("member.crt"), key: file("member.key") }, (_, response) =>
      response.end("[]"),
    );
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/members`;
    const tls = { context: () => ({ ca: file("authority.crt"), allowPartialTrustChain: true }) };
    expect((await askPeer(url, { ...patient, tls })).body).toBe("[]");
    const named = askPeer(url, { ...patient, tls: { ...tls, serverName: "example.test" } });
    await expect(named).rejects.toThrow("example.test");
  });

  it("asks a peer on a Unix socket", async () => {
    const path = join(tmpdir(), `ask-peer-${process.pid}:2380`);
    const server = createServer((request, response) => response.end(request.url));
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(path, resolve));
    expect((await askPeer(`unix://${path}/members`, patient)).body).toBe("/members");
  });

  it("fails when nobody is there", async () => {
    const url = await serve(() => {});
    await new Promise((resolve) => servers.splice(0)[0]?.close(resolve));
    await expect(askPeer(url, patient)).rejects.toThrow("ECONNREFUSED");
  });

  it("does not wait for ever", async () => {
    const url = await serve(() => {});
    await expect(askPeer(url, { ...patient, timeoutMs: 50 })).rejects.toThrow(/abort|timeout/i);
  });

  it("takes no answer that goes on and on", async () => {
    const url = await serve((_request, response) => {
      const more = (): void => {
        while (!response.destroyed && response.write(Buffer.alloc(65_536))) {}
      };
      response.on("drain", more);
      more();
    });
    await expect(askPeer(url, patient)).rejects.toThrow("too long");
  });
});
