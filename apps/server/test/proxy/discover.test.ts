import { createServer, type TlsOptions } from "node:tls";
import { describe, expect, it, onTestFinished } from "vitest";
import { makeCertificate } from "@quorate/deployment/certificates";
import { discoverMembers, verifyMembers } from "../../src/proxy/discover.js";

const record = (name: string) => ({ name: `${name}.`, port: 2379, priority: 1, weight: 2 });

describe("discoverMembers", () => {
  const zone = new Map([
    ["_etcd-client-ssl-east._tcp.example.test", [record("safe.example.test")]],
    ["_etcd-client-east._tcp.example.test", [record("plain.example.test")]],
  ]);
  const find = async (isInsecure: boolean) => {
    const where = { domain: "example.test", suffix: "east", isInsecure };
    return discoverMembers(where, async (service) => zone.get(service) ?? []);
  };

  it("takes members without TLS only when it is told to", async () => {
    const safe = {
      host: "safe.example.test",
      port: 2379,
      priority: 1,
      weight: 2,
      url: "https://safe.example.test:2379",
    };
    expect(await find(false)).toEqual([safe]);
    expect((await find(true)).map(({ url }) => url)).toEqual([safe.url, "http://plain.example.test:2379"]);
  });
});

describe("verifyMembers", () => {
  const domain = "example.test";

  async function certificateFor(host: string) {
    const times = { notBeforeMs: Date.UTC(2020, 0, 1), notAfterMs: Date.UTC(2120, 0, 1) };
    const names = { commonName: host, organization: "test", hosts: [host], serial: Buffer.from(host).subarray(0, 8) };
    return makeCertificate({ ...times, ...names, isAuthority: true });
  }

  /** Something with a certificate that listens on this machine. */
  async function serve(options: TlsOptions) {
    const server = createServer(options, (socket) => socket.on("error", () => {}));
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    onTestFinished(() => void server.close());
    const { port } = server.address() as { port: number };
    return { host: "localhost", port, priority: 0, weight: 0, url: `https://localhost:${port}` };
  }

  it("keeps those with a certificate of the given authority for their name or the domain", async () => {
    const certificates = await Promise.all(["localhost", domain, "other.test"].map(certificateFor));
    const members = await Promise.all(certificates.map(serve));
    const tls = { ca: certificates.map(({ cert }) => cert).join("\n"), allowPartialTrustChain: true as const };
    expect(await verifyMembers(members, { domain, tls })).toEqual(members.slice(0, 2));
  });

  it("says of each why none is left", async () => {
    const stranger = await serve(await certificateFor("localhost"));
    await expect(verifyMembers([stranger], { domain, tls: { allowPartialTrustChain: true } })).rejects.toThrow(
      /^https:\/\/localhost:\d+: .*certificate/,
    );
  });
});
