import { readFileSync } from "node:fs";
import type { SecureContextOptions } from "node:tls";
import type { MemberId } from "@quorate/common";
import { describe, expect, it } from "vitest";
import type { PeerTls, TlsOptions } from "../../src/index.js";
import { peerTarget } from "../../src/peers/peer-client.js";
import { startPeer, startRelay, type TestPeer, until, untilLinked } from "./support.js";

const file = (name: string): Buffer => readFileSync(new URL(`../fixtures/${name}`, import.meta.url));
const ca = file("ca.crt");
/** Fit for both sides; its names are localhost and 127.0.0.1. */
const own: SecureContextOptions = { cert: file("server.crt"), key: file("server.key"), ca };
const alice: SecureContextOptions = { cert: file("client.crt"), key: file("client.key"), ca };
const two = 2n as MemberId;

async function startSecure(id: number, tls: PeerTls, server: Partial<TlsOptions> = {}): Promise<TestPeer> {
  const listener = { tls: { context: () => own, clientCertificate: "verify" as const, ...server } };
  return startPeer(id, { tls, listener, scheme: "https" });
}

const reasons = (peer: TestPeer): string[] =>
  peer.lines.flatMap(({ message, fields }) =>
    message === "prober detected unhealthy status" ? [String(fields?.error)] : [],
  );

describe("peers over TLS", () => {
  it("know each other by certificates, by address and by name", async () => {
    const a = await startSecure(1, { context: () => own });
    const b = await startSecure(2, { context: () => own });
    for (const url of [b.url, b.url.replace("127.0.0.1", "localhost")]) {
      a.network.setPeers([{ member: two, urls: [url] }]);
      await untilLinked(a, b);
      expect(a.network.send(two, [Buffer.from(url)])).toBe(true);
      await until(() => b.messages.at(-1) === `1:${url}`);
      a.network.setPeers([]);
    }
  });

  it("parses its certificates again only when they have changed", () => {
    const trusted = [ca];
    const tls = { context: () => ({ ...own, cert: file("server.crt"), ca: trusted }) };
    const attempt = () => peerTarget("https://127.0.0.1:1", tls).tls?.context;
    const first = attempt();
    expect(attempt()).toBe(first);
    trusted.push(file("client.crt"));
    expect(attempt()).not.toBe(first);
  });

  it("reads its files again at each attempt", async () => {
    const b = await startSecure(2, { context: () => own });
    let asked = 0;
    const a = await startSecure(1, {
      context: () => {
        asked++;
        if (asked < 5) throw new Error("no such file");
        return own;
      },
    });
    a.network.setPeers([{ member: two, urls: [b.url] }]);
    await untilLinked(a, b);
    expect(asked).toBeGreaterThanOrEqual(5);
  });

  const failing: readonly (readonly [string, PeerTls, Partial<TlsOptions>])[] = [
    ["has no certificate", { context: () => ({ ca }) }, {}],
    ["has one that the server does not want", { context: () => alice }, { checkClient: async () => "not you" }],
    ["does not trust the server's authority", { context: () => ({ ...own, ca: [] }) }, {}],
    ["does not want the server's names", { context: () => own, checkServer: () => new Error("not you") }, {}],
  ];
  for (const [title, tls, server] of failing) {
    it(`do not speak when one ${title}`, async () => {
      const b = await startSecure(2, { context: () => own }, server);
      const a = await startPeer(1, { tls, limits: { probeIntervalMs: 20 } });
      a.network.setPeers([{ member: two, urls: [b.url] }]);
      await until(() => reasons(a).some((reason) => reason !== "not connected yet"));
      expect(a.network.status(two)?.isConnected).toBe(false);
    });
  }

  it("do not speak when the certificate is for another address", async () => {
    const listener = { tls: { context: () => own } };
    const b = await startPeer(2, { listener, scheme: "https", host: "127.0.0.2" });
    const a = await startPeer(1, { tls: { context: () => own }, limits: { probeIntervalMs: 20 } });
    a.network.setPeers([{ member: two, urls: [b.url] }]);
    await until(() => reasons(a).some((reason) => reason.includes("does not match certificate's altnames")));
    expect(a.network.status(two)?.isConnected).toBe(false);
  });

  it("go by another name than the host when they are told one", async () => {
    const b = await startPeer(2, { listener: { tls: { context: () => own } }, scheme: "https", host: "127.0.0.2" });
    const a = await startPeer(1, { tls: { context: () => own, serverName: "localhost" } });
    a.network.setPeers([{ member: two, urls: [b.url] }]);
    await untilLinked(a, b);
    const c = await startPeer(3, { tls: { context: () => own, serverName: "a.b" }, limits: { probeIntervalMs: 20 } });
    c.network.setPeers([{ member: two, urls: [b.url] }]);
    await until(() => reasons(c).some((reason) => reason.includes("Host: a.b. is not in the cert's altnames")));
  });

  it("may do without verifying the server", async () => {
    const b = await startSecure(2, { context: () => own });
    const a = await startPeer(1, { tls: { context: () => ({ ...own, ca: [] }), verifiesServer: false } });
    a.network.setPeers([{ member: two, urls: [b.url] }]);
    await untilLinked(a, b);
  });

  it("do not speak in clear with a listener that has TLS", async () => {
    const b = await startSecure(2, { context: () => own });
    const a = await startPeer(1, { limits: { probeIntervalMs: 20 } });
    a.network.setPeers([{ member: two, urls: [b.url.replace("https", "http")] }]);
    await until(() => reasons(a).some((reason) => reason !== "not connected yet"));
    expect(a.network.status(two)?.isConnected).toBe(false);
  });
});

describe("small packets", () => {
  it.each(["https", "http"])(
    "pass to a running peer, and not to a stalled one that accepts connections (%s)",
    async (scheme) => {
      const start = (id: number) => (scheme === "http" ? startPeer(id) : startSecure(id, { context: () => own }));
      const [a, b] = [await start(1), await start(2)];
      const relay = await startRelay(b.port);
      a.network.setPeers([{ member: two, urls: [relay.url.replace("http", scheme)] }]);
      await untilLinked(a, b);
      expect(await a.network.passesSmallPackets(two, 60_000)).toBe(true);
      expect(JSON.stringify(b.lines)).not.toContain("rejected connection");
      relay.stall();
      expect(await a.network.passesSmallPackets(two, 100)).toBe(false);
    },
  );

  it("do not count when an error keeps the link down", async () => {
    const a = await startSecure(1, { context: () => ({ cert: file("missing.crt") }) });
    const b = await startSecure(2, { context: () => own });
    a.network.setPeers([{ member: two, urls: [b.url] }]);
    expect(await a.network.passesSmallPackets(two, 60_000)).toBe(false);
  });
});
