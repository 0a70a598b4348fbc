import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { networkInterfaces } from "node:os";
import type { Duplex } from "node:stream";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { buildClient, errorOf } from "./build.js";
import { FakeMember } from "./fake/fake-member.js";

const file = (name: string) => readFileSync(new URL(`fixtures/${name}`, import.meta.url));

afterEach(() => vi.unstubAllEnvs());

function carry(client: Duplex, member: FakeMember): void {
  const socket: Socket = connect(member.port, "127.0.0.1");
  for (const one of [client, socket]) one.on("error", () => {});
  client.pipe(socket).pipe(client);
}

/** Names a proxy in the environment that leads to a member whatever it is asked for. @returns what it was asked for. */
async function useProxy(member: FakeMember | undefined): Promise<string[]> {
  const asked: string[] = [];
  const proxy = createHttpServer().on("connect", ({ url = "" }, client) => {
    asked.push(url);
    if (member === undefined) return void client.end("HTTP/1.1 403 Forbidden\r\n\r\n");
    client.write("HTTP/1.1 200 OK\r\n\r\n");
    carry(client, member);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  vi.stubEnv("HTTPS_PROXY", `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  vi.stubEnv("NO_PROXY", "other.test");
  return asked;
}

describe("HTTPS_PROXY", () => {
  it("carries calls to a member whose name only the proxy knows", async () => {
    await using member = await FakeMember.start();
    const asked = await useProxy(member);
    await using client = buildClient({ url: "db.invalid:2379" });
    await client.text.put("a", "1");
    expect([asked, member.store.revision]).toEqual([["db.invalid:2379"], 2n]);
  });

  it("is not used for loopback", async () => {
    await using member = await FakeMember.start();
    const asked = await useProxy(undefined);
    await using client = buildClient({ url: `:${member.port}` });
    await client.text.put("a", "1");
    expect(asked).toEqual([]);
  });

  it("does not lend its own address to the member's certificate", async () => {
    await using member = await FakeMember.start({ tls: { cert: file("server.crt"), key: file("server.key") } });
    await useProxy(member);
    const url = "https://db.invalid:2379";
    const ca = file("ca.crt");
    await using wrong = buildClient({ url }, { tls: { ca }, attemptsMax: 1 });
    expect(String(await errorOf(wrong.text.get("a")))).toContain("Host: db.invalid. is not in the cert's altnames");
    await using right = buildClient({ url }, { tls: { ca, serverName: "localhost" } });
    await right.text.put("a", "1");
    expect(member.store.revision).toBe(2n);
  });

  it("is named when it refuses, and the write is known not to have run", async () => {
    await useProxy(undefined);
    await using client = buildClient({ url: "db.invalid:2379" }, { attemptsMax: 1 });
    expect(await errorOf(client.text.put("a", "1"))).toMatchObject({
      code: "client/unreachable",
      mayHaveRun: false,
      message: expect.stringContaining("no tunnel to db.invalid:2379: 403 Forbidden"),
    });
  });
});

describe("an endpoint", () => {
  it("may be an abstract socket", async ({ skip }) => {
    skip(process.platform !== "linux", "only Linux has abstract sockets");
    await using member = await FakeMember.start();
    const server = createServer((client) => carry(client, member));
    await once(server.listen(`\0client-test-${process.pid}`), "listening");
    onTestFinished(() => void server.close());
    await using client = buildClient({ url: `unix:@client-test-${process.pid}` });
    await client.text.put("a", "1");
    expect(member.store.revision).toBe(2n);
  });

  it("may have an IPv6 zone", async ({ skip }) => {
    const interfaces = Object.entries(networkInterfaces());
    const zone = interfaces.find(([, all]) => all?.some(({ address }) => address === "::1"))?.[0];
    skip(zone === undefined, "this machine has no ::1");
    await using member = await FakeMember.start();
    const server = createServer((client) => carry(client, member));
    await once(server.listen(0, "::1"), "listening");
    onTestFinished(() => void server.close());
    await using client = buildClient({ url: `http://[::1%25${zone}]:${(server.address() as AddressInfo).port}` });
    await client.text.put("a", "1");
    expect(member.store.revision).toBe(2n);
  });

  it("may have a login, which is ignored and never shown", async () => {
    await using member = await FakeMember.start();
    const url = `http://ann:secret@127.0.0.1:${member.port}/v3`;
    await using client = buildClient({ url });
    await client.text.put("a", "1", { endpoint: url });
    expect(client.endpoints().map((one) => one.url)).toEqual([`http://***@127.0.0.1:${member.port}/v3`]);
  });
});
