import { X509Certificate } from "node:crypto";
import { EventEmitter } from "node:events";
import { type CertificateExpiry, dayMs, warningTimeMs } from "@quorate/core/contract";
import { findExpiringCertificates, selectExpiring } from "@quorate/features/diagnosis";
import { Finding_Severity as Severity } from "@quorate/proto";
import { MemberCondition } from "@quorate/proto/internal";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { expiriesIn } from "../../src/certificates/expiry.js";
import { makeCertificate } from "@quorate/deployment/certificates";
import { RecentClients, recentClientsMax } from "../../src/certificates/recent-clients.js";
import { type ClientObserver, observeClients } from "../../src/serving/listen/observe-clients.js";

const [minuteMs, hourMs, yearMs] = [60_000, 3_600_000, 365 * dayMs];
const startMs = Date.UTC(2031, 2, 9);

function valid(notBeforeMs: number, lifetimeMs: number, more: Partial<CertificateExpiry> = {}): CertificateExpiry {
  const names = { source: "client", file: "", subject: "CN=app", serial: notBeforeMs.toString(16) };
  return { ...names, notBeforeMs, notAfterMs: notBeforeMs + lifetimeMs, ...more };
}

function issue(commonName: string, notBeforeMs: number, lifetimeMs: number) {
  const times = { notBeforeMs, notAfterMs: notBeforeMs + lifetimeMs };
  const wish = { commonName, organization: "", hosts: [], isAuthority: true, serial: new Uint8Array([10]) };
  return makeCertificate({ ...wish, ...times });
}

function buildClients() {
  let nowMs = startMs;
  const clients = new RecentClients({ wallMs: () => nowMs });
  return {
    clients,
    now: () => nowMs,
    pass: (ms: number) => {
      nowMs += ms;
    },
    connect: (certificate: CertificateExpiry) =>
      clients.record({ kind: "handshake", fingerprint: certificate.subject + certificate.serial, certificate }),
    overdue: () => selectExpiring(clients.list(), nowMs).map(({ subject }) => subject),
  };
}

describe("warningTimeMs", () => {
  it.each([
    [10 * yearMs, 30 * dayMs],
    [yearMs, 30 * dayMs],
    [90 * dayMs, 9 * dayMs],
    [hourMs, 6 * minuteMs],
  ])("leaves a certificate of %i ms another %i ms", (lifetimeMs, leftMs) => {
    expect(startMs + lifetimeMs - warningTimeMs(valid(startMs, lifetimeMs))).toBe(leftMs);
  });
});

describe("expiriesIn", () => {
  it("lists each authority of a bundle, also two of one name, and a repeated one once", async () => {
    const [old, renewed] = [await issue("ca", startMs, dayMs), await issue("ca", startMs, yearMs)];
    const common = { source: "trusted-ca-file", file: "ca.crt", subject: "CN=ca", serial: "0A", notBeforeMs: startMs };
    expect(expiriesIn(renewed.cert + old.cert + renewed.cert, "trusted-ca-file", "ca.crt")).toEqual([
      { ...common, notAfterMs: startMs + dayMs },
      { ...common, notAfterMs: startMs + yearMs },
    ]);
  });

  it("lists the presented certificate although a renewal with the same key follows it", async () => {
    const { cert } = await issue("member", startMs, dayMs);
    // Only the expiry differs. Nothing here looks at the signature.
    const der = Buffer.from(new X509Certificate(cert).raw.toString("latin1").replace("310310", "320310"), "latin1");
    const both = `${cert}\n${new X509Certificate(der)}`;
    const expiries = (isChain: boolean) => expiriesIn(both, "", "", { isChain }).map(({ notAfterMs }) => notAfterMs);
    expect(expiries(false)).toEqual([Date.UTC(2032, 2, 10)]);
    expect(expiries(true)).toEqual([startMs + dayMs, Date.UTC(2032, 2, 10)]);
  });
});

describe("RecentClients", () => {
  const lifetimes = [10 * minuteMs, hourMs, dayMs, 7 * dayMs, 90 * dayMs];
  const cases = lifetimes.flatMap((lifetimeMs) => [50, 67, 89].map((percent) => ({ lifetimeMs, percent })));

  it.each(cases)("raises nothing for $lifetimeMs ms, renewed at $percent %", ({ lifetimeMs, percent }) => {
    const { clients, now, pass, connect, overdue } = buildClients();
    // The subject changes, as it does with a pod's name, so no certificate replaces another.
    for (let round = 0; round < 3; round++) {
      const certificate = valid(now(), lifetimeMs, { subject: `CN=pod-${round}` });
      for (let step = 0; step < percent; step++, pass(lifetimeMs / 100)) {
        connect(certificate);
        expect([clients.list().includes(certificate), overdue()]).toEqual([true, []]);
      }
    }
    for (let step = 0; step < 200; step++, pass(lifetimeMs / 100)) expect(overdue()).toEqual([]);
    expect(clients.list()).toEqual([]);
  });

  it("keeps a nightly job's overdue certificate between its runs, until it is renewed", () => {
    const { now, pass, connect, overdue } = buildClients();
    connect(valid(now() - 350 * dayMs, yearMs));
    pass(dayMs);
    expect(overdue()).toEqual(["CN=app"]);
    connect(valid(now(), yearMs));
    expect(overdue()).toEqual([]);
  });

  it("reports the one client of a shared subject that was not renewed", () => {
    const { now, connect, overdue } = buildClients();
    const [old, renewed] = [valid(now() - 350 * dayMs, yearMs), valid(now(), yearMs)];
    for (const certificate of [old, renewed, old, renewed]) connect(certificate);
    expect(overdue()).toEqual(["CN=app"]);
  });

  it("keeps the most urgent certificates when there are too many", () => {
    const { clients, now, connect, overdue } = buildClients();
    const crowd = (from: number) => {
      for (let n = from; n < from + 500; n++) connect(valid(now(), hourMs, { subject: `CN=job-${n}` }));
    };
    crowd(0);
    connect(valid(now() - 350 * dayMs, yearMs));
    crowd(500);
    expect(clients.list()).toHaveLength(recentClientsMax);
    expect(overdue()).toEqual(["CN=app"]);
  });
});

describe("observeClients", () => {
  async function stayConnected(ageMs: number, lifetimeMs: number) {
    const clock = new SimulatedClock({ wallMs: startMs });
    const clients = new RecentClients(clock);
    let reports = 0;
    const observe = observeClients((observation) => {
      reports++;
      clients.record(observation);
    }, clock);
    const certificate = new X509Certificate((await issue("app", startMs - ageMs, lifetimeMs)).cert);
    const sockets = [1, 2].map(() => Object.assign(new EventEmitter(), { getPeerX509Certificate: () => certificate }));
    for (const socket of sockets) observe(socket as unknown as Parameters<ClientObserver>[0], () => "CN=ca");
    return { clock, sockets, reports: () => reports, overdue: () => selectExpiring(clients.list(), clock.wallMs()) };
  }

  it("finds a long-lived certificate that becomes overdue on an open connection", async () => {
    const { clock, sockets, reports, overdue } = await stayConnected(333 * dayMs, yearMs);
    sockets[0]?.emit("close");
    await clock.advance(2 * dayMs - hourMs);
    expect(overdue()).toEqual([]);
    await clock.advance(2 * hourMs);
    expect(overdue()).toMatchObject([{ source: "client", subject: "CN=app" }]);
    sockets[1]?.emit("close");
    const before = reports();
    await clock.advance(4 * minuteMs);
    expect([overdue(), reports()]).toEqual([[], before]);
  });

  it("raises nothing for a connection that outlives a short-lived certificate", async () => {
    const { clock, overdue } = await stayConnected(0, hourMs);
    for (let minute = 0; minute < 120; minute++) {
      await clock.advance(minuteMs);
      expect(overdue()).toEqual([]);
    }
  });
});

describe("findExpiringCertificates", () => {
  const findings = (...ofMembers: readonly CertificateExpiry[][]) =>
    findExpiringCertificates(
      ofMembers.map((certificates, n) => {
        const expiringCertificates = selectExpiring(certificates, startMs);
        return MemberCondition.create({ memberId: BigInt(n + 1), memberName: `m${n + 1}`, expiringCertificates });
      }),
      startMs,
    );
  const withDaysLeft = (days: number, source = "cert-file", file = "/pki/a.crt") =>
    valid(startMs + days * dayMs - yearMs, yearMs, { source, file });

  it.each([
    [31, "cert-file", []],
    [29, "cert-file", [["certificate-expiring", Severity.WARNING]]],
    [5, "cert-file", [["certificate-expiring", Severity.CRITICAL]]],
    [-1, "cert-file", [["certificate-expired", Severity.CRITICAL]]],
    [5, "client", [["certificate-expiring", Severity.WARNING]]],
  ])("judges %i days left of a %s", (days, source, expected) => {
    expect(findings([withDaysLeft(days, source)]).map(({ kind, severity }) => [kind, severity])).toEqual(expected);
  });

  it("names a certificate once, with all its members and files", () => {
    const both = [withDaysLeft(20, "trusted-ca-file", "ca.crt"), withDaysLeft(20, "peer-trusted-ca-file", "ca.crt")];
    expect(findings(both, [], both)).toMatchObject([
      {
        memberIds: [1n, 3n],
        sentence: 'The certificate "CN=app" in ca.crt of members m1, m3 expires in 20 days (2031-03-29T00:00:00Z).',
        advice: expect.stringContaining("Rotate this authority"),
      },
    ]);
  });

  it("reports a bounded number, and clients do not displace the member's own", () => {
    const clients = Array.from({ length: 40 }, (_, n) => withDaysLeft(n / 4, "client"));
    const found = findings([...clients, withDaysLeft(20, "peer-cert-file", "/data/fixtures/peer/cert.pem")]);
    expect(found).toHaveLength(17);
    expect(found[0]?.advice).toContain("Delete the file and restart");
  });
});
