import type { PeerCertificate } from "node:tls";
import { describe, expect, it } from "vitest";
import { sniNameOf, authorityOf, checkServerName, serverNameOf } from "../../src/net/server-address.js";

describe("the names of a server", () => {
  it.each([
    [{ host: "db.test.", port: 1 }, "db.test.:1", "db.test.", "db.test"],
    [{ host: "10.0.0.1", port: 1 }, "10.0.0.1:1", "10.0.0.1", undefined],
    [{ host: "fe80::1%eth0", port: 1 }, "[fe80::1]:1", "fe80::1", undefined],
    [{ path: "/run/db.test:2379" }, "localhost", "db.test", "db.test"],
  ])("at %j are %s in requests, %s in its certificate and %s in the handshake", (place, authority, name, announced) => {
    expect([authorityOf(place), serverNameOf(place), sniNameOf(name)]).toEqual([authority, name, announced]);
  });
});

describe("checkServerName", () => {
  const certificateFor = (subjectaltname: string) => ({ subject: {}, subjectaltname }) as PeerCertificate;

  it("compares IPv6 addresses in any spelling", () => {
    const certificate = certificateFor("IP Address:0:0:0:0:0:0:0:1");
    expect(checkServerName({ host: "::1", port: 1 }, "::1", certificate)).toBeUndefined();
    expect(checkServerName({ host: "::2", port: 1 }, "::2", certificate)).toBeInstanceOf(Error);
  });

  it("takes localhost for a socket, but not for a host or in place of a name that was asked for", () => {
    const certificate = certificateFor("DNS:localhost");
    expect(checkServerName({ path: "/run/s" }, "s", certificate)).toBeUndefined();
    expect(checkServerName({ path: "/run/s" }, "db.test", certificate)).toBeInstanceOf(Error);
    expect(checkServerName({ host: "db.test", port: 1 }, "db.test", certificate)).toBeInstanceOf(Error);
  });
});
