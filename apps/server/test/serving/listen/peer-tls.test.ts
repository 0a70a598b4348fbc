import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { X509Certificate } from "node:crypto";
import { type ClusterId, type MemberId, silentLogger } from "@quorate/common";
import { until } from "@quorate/tests-harness";
import {
  createListener,
  createPeerNetwork,
  GrpcServices,
  type GrpcPeerNetwork,
  peerListenerLimits,
  systemPorts,
} from "@quorate/transport";
import { afterEach, describe, expect, it } from "vitest";
import { makeRevocationList } from "../../support/revocation-lists.js";
import { type CertificateSpec, makeCertificate } from "@quorate/deployment/certificates";
import { ensureSelfSignedCertificate, selfSignedFiles } from "../../../src/certificates/self-signed.js";
import type { ListenerPlan, PeerTlsSettings } from "../../../src/config/config.js";
import { defaultSuites } from "../../../src/config/tls-settings.js";
import { type NameService, checkClientAddress } from "../../../src/serving/listen/client-certificate.js";
import { tlsOptionsOf } from "../../../src/serving/listen/open-listeners.js";
import { peerTlsOf } from "../../../src/serving/listen/peer-tls.js";

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const run of cleanups.splice(0).reverse()) await run();
});

const authority: CertificateSpec = {
  commonName: "authority",
  organization: "test",
  hosts: [],
  notBeforeMs: Date.UTC(2020, 0, 1),
  notAfterMs: Date.UTC(2120, 0, 1),
  isAuthority: true,
  serial: new Uint8Array([1]),
};
const ca = { keyPair: await makeCertificate(authority), spec: authority };
const [one, two] = [1n as MemberId, 2n as MemberId];
const plan: ListenerPlan = {
  address: { host: "127.0.0.1", port: 0 },
  urls: [],
  accepts: "combined",
  acceptsPlain: false,
  acceptsTls: true,
};

function issue(commonName: string, hosts: readonly string[]) {
  return makeCertificate(
    { ...authority, commonName, hosts, isAuthority: false, serial: new Uint8Array([9]) },
    ca.keyPair,
  );
}

/** Files of a member whose certificate has these names. */
async function settingsFor(commonName: string, hosts: readonly string[], changes: Partial<PeerTlsSettings> = {}) {
  const directory = mkdtempSync(join(tmpdir(), "peer-tls-"));
  cleanups.push(() => rmSync(directory, { recursive: true }));
  const [certFile, keyFile, trustedCaFile] = ["cert", "key", "ca"].map((name) => join(directory, name)) as [
    string,
    string,
    string,
  ];
  const made = await issue(commonName, hosts);
  writeFileSync(certFile, made.cert);
  writeFileSync(keyFile, made.key);
  writeFileSync(trustedCaFile, ca.keyPair.cert);
  const settings: PeerTlsSettings = {
    certFile,
    keyFile,
    clientCertFile: certFile,
    clientKeyFile: keyFile,
    trustedCaFile,
    requiresClientCertificate: true,
    allowedCommonNames: [],
    allowedHostnames: [],
    checksClientAddress: true,
    revocationFile: undefined,
    selfSigned: undefined,
    minVersion: undefined,
    maxVersion: undefined,
    ciphers: defaultSuites.join(":"),
    ...changes,
  };
  return settings;
}

function network(self: MemberId, settings: PeerTlsSettings): GrpcPeerNetwork {
  const version = { server: "3.7.1", minCluster: "3.0.0" };
  const limits = { reconnectMinMs: 5, reconnectMaxMs: 20 };
  const made = createPeerNetwork(
    {
      self,
      cluster: 7n as ClusterId,
      version,
      tls: peerTlsOf({ peerTls: settings }, { logger: silentLogger }),
      limits,
    },
    systemPorts(),
  );
  cleanups.push(() => made.stop());
  return made;
}

/** Starts a listener, and a member that connects to it. */
async function start(server: PeerTlsSettings, client: PeerTlsSettings) {
  const rejections: string[] = [];
  const ports = systemPorts();
  const logger = {
    ...ports.logger,
    warn: (_: string, fields?: object) => void rejections.push(String((fields as { error?: string })?.error)),
  };
  const services = new GrpcServices();
  network(two, server).register(services);
  const listener = createListener(
    { services, limits: peerListenerLimits, tls: tlsOptionsOf(server, plan, { logger: silentLogger }) },
    { ...ports, logger },
  );
  const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
  cleanups.push(() => listener.stop({ graceMs: 0 }));
  const caller = network(one, client);
  caller.setPeers([{ member: two, urls: [`https://127.0.0.1:${port}`] }]);
  return { rejections, isConnected: () => caller.status(two)?.isConnected === true };
}

const soon = (isSo: () => boolean) => until(`${isSo}`, isSo, { withinMs: 600_000, everyMs: 2, failsOnError: true });

const here = ["127.0.0.1"];

describe("TLS between members", () => {
  it("connects members with certificates of one authority", async () => {
    const { isConnected } = await start(await settingsFor("b", here), await settingsFor("a", here));
    await soon(isConnected);
  });

  it("lets in who has an allowed common name, and speaks to nobody else", async () => {
    const allowed = { allowedCommonNames: ["member"] };
    const good = await start(await settingsFor("member", here, allowed), await settingsFor("member", here, allowed));
    await soon(good.isConnected);
    const bad = await start(await settingsFor("member", here, allowed), await settingsFor("other", here));
    await soon(() => bad.rejections.includes("client certificate authentication failed"));
    expect(bad.isConnected()).toBe(false);
  });

  it("names the flag that refuses a peer's common name", async () => {
    const peerTls = await settingsFor("member", here, { allowedCommonNames: ["member"] });
    const rejection = peerTlsOf({ peerTls }, { logger: silentLogger }).checkServer?.({
      subject: { CN: "m2" },
    } as never);
    expect(rejection?.message).toMatch(/--peer-cert-allowed-cn does not allow .*"m2"/);
  });

  it("lets in who has an allowed host name", async () => {
    const allowed = { allowedHostnames: ["members.example.com"] };
    const names = [...here, "members.example.com"];
    const good = await start(await settingsFor("a", names, allowed), await settingsFor("b", names, allowed));
    await soon(good.isConnected);
    const bad = await start(await settingsFor("a", names, allowed), await settingsFor("b", here));
    await soon(() => bad.rejections.includes("client certificate authentication failed"));
    expect(bad.isConnected()).toBe(false);
  });

  it("refuses a certificate that names another address, unless that is not to be looked at", async () => {
    const elsewhere = await settingsFor("b", ["10.9.9.9"]);
    const bad = await start(await settingsFor("a", here), elsewhere);
    await soon(() => bad.rejections.some((text) => text.includes("certificate is valid for 10.9.9.9, not 127.0.0.1")));
    expect(bad.isConnected()).toBe(false);
    const good = await start(await settingsFor("a", here, { checksClientAddress: false }), elsewhere);
    await soon(good.isConnected);
  });

  it("refuses a certificate that was revoked, also when it is so later", async () => {
    const revocationFile = join(mkdtempSync(join(tmpdir(), "revoked-")), "crl");
    cleanups.push(() => rmSync(dirname(revocationFile), { recursive: true }));
    writeFileSync(revocationFile, await makeRevocationList(ca, []));
    const server = await settingsFor("a", here, { revocationFile });
    const { isConnected } = await start(server, await settingsFor("b", here));
    await soon(isConnected);
    writeFileSync(revocationFile, await makeRevocationList(ca, ["09"]));
    const bad = await start(server, await settingsFor("b", here));
    await soon(() => bad.rejections.includes("transport: certificate serial 09 revoked"));
    expect(bad.isConnected()).toBe(false);
  });

  it("connects members with certificates that each has made for itself", async () => {
    const ports = { ...systemPorts(), logger: silentLogger };
    const makeOwn = async () => {
      const settings = await settingsFor("unused", here);
      const directory = join(dirname(settings.certFile), "fixtures", "peer");
      const own = { directory, hosts: here, validYears: 1 };
      await ensureSelfSignedCertificate(own, ports);
      const { certFile, keyFile } = selfSignedFiles(directory);
      const before = readFileSync(certFile, "utf8");
      await ensureSelfSignedCertificate(own, ports);
      expect(readFileSync(certFile, "utf8")).toBe(before); // what is there stays
      expect(statSync(keyFile).mode & 0o777).toBe(0o600);
      return await settingsFor("unused", here, {
        certFile,
        keyFile,
        clientCertFile: certFile,
        clientKeyFile: keyFile,
        trustedCaFile: undefined,
        requiresClientCertificate: false,
        selfSigned: own,
      });
    };
    const { isConnected } = await start(await makeOwn(), await makeOwn());
    await soon(isConnected);
  });

  it("reads certificates that were replaced", async () => {
    const server = await settingsFor("b", ["10.9.9.9"]);
    const { isConnected, rejections } = await start(server, await settingsFor("a", here));
    await soon(() => rejections.length > 0); // the caller does not find its host in the certificate
    const made = await issue("b", here);
    writeFileSync(server.keyFile, made.key);
    writeFileSync(server.certFile, made.cert);
    await soon(isConnected);
  });
});

describe("checkClientAddress", () => {
  it("does not wait for the names before the one that matches", async () => {
    const never = () => new Promise<string[]>(() => {});
    const slow: NameService = {
      namesOf: never,
      addressesOf: async (name) => (name === "m.test" ? ["10.0.0.1"] : never()),
    };
    const { cert } = await issue("m", ["a.test", "b.test", "m.test"]);
    expect(await checkClientAddress(new X509Certificate(cert), "10.0.0.1", slow)).toBeUndefined();
  });

  const names: NameService = {
    namesOf: async (address) => {
      if (address !== "10.0.0.1") throw new Error("ENOTFOUND");
      return ["One.Example.com."];
    },
    addressesOf: async (name) => {
      if (name !== "two.example.org") throw new Error("ENOTFOUND");
      return ["10.0.0.2"];
    },
  };
  const cases: readonly (readonly [string, readonly string[], string, string | undefined])[] = [
    ["no names", [], "10.0.0.9", undefined],
    ["its address", ["10.0.0.9", "x.y"], "10.0.0.9", undefined],
    ["the name of its address", ["one.example.com"], "10.0.0.1", undefined],
    ["a pattern for the name of its address", ["*.example.com"], "10.0.0.1", undefined],
    ["a pattern for a domain further up", ["*.com"], "10.0.0.1", undefined],
    ["a name that has its address", ["two.example.org"], "10.0.0.2", undefined],
    [
      "only another's name",
      ["two.example.org"],
      "10.0.0.1",
      'tls: "10.0.0.1" does not match any of DNSNames ["two.example.org"]',
    ],
    [
      "a pattern that does not fit",
      ["*.example.org"],
      "10.0.0.1",
      'tls: "10.0.0.1" does not match any of DNSNames ["*.example.org"]',
    ],
  ];
  for (const [title, hosts, address, why] of cases) {
    it(`looks at a certificate that has ${title}`, async () => {
      expect(await checkClientAddress(new X509Certificate((await issue("m", hosts)).cert), address, names)).toBe(why);
    });
  }

  it("does not wait for a lookup in one direction when the other has found the address", async () => {
    const certificate = new X509Certificate((await issue("m", ["*.example.com", "two.example.org"])).cert);
    const never = () => new Promise<string[]>(() => {});
    expect(await checkClientAddress(certificate, "10.0.0.2", { ...names, namesOf: never })).toBeUndefined();
    expect(await checkClientAddress(certificate, "10.0.0.1", { ...names, addressesOf: never })).toBeUndefined();
  });
});
