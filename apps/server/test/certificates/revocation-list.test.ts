import { describe, expect, it } from "vitest";
import { type CertificateSpec, makeCertificate } from "@quorate/deployment/certificates";
import { readRevokedSerials, serialOf } from "../../src/certificates/revocation-list.js";
import { makeRevocationList } from "../support/revocation-lists.js";

const wish: CertificateSpec = {
  commonName: "authority",
  organization: "test",
  hosts: [],
  notBeforeMs: 0,
  notAfterMs: Date.UTC(2120, 0, 1),
  isAuthority: true,
  serial: new Uint8Array([1]),
};
const issuer = { keyPair: await makeCertificate(wish), spec: wish };
// A number of 20 bytes, and one with the highest bit set, which DER writes behind a zero.
const serials = ["01", "c80102", "7fffffffffffffffffffffffffffffffffffffff"];
const pem = await makeRevocationList(issuer, serials);
const der = Buffer.from(pem.replaceAll(/-----[^-]*-----|\s/g, ""), "base64");
const plain = serials.map(serialOf);

describe("readRevokedSerials", () => {
  const forms: readonly (readonly [string, Uint8Array])[] = [
    ["PEM", Buffer.from(pem)],
    [
      "PEM with the line ends of Windows, behind an explanation",
      Buffer.from(`revoked:\r\n${pem.replaceAll("\n", "\r\n")}`),
    ],
    ["PEM in UTF-16", Buffer.from(`\ufeff${pem}`, "utf16le")],
    ["DER", der],
  ];
  for (const [name, bytes] of forms) {
    it(`reads ${name}`, () => expect([...readRevokedSerials(bytes)]).toEqual(plain));
  }

  it("reads lists that follow each other, and one that revokes nothing", async () => {
    const both = `${await makeRevocationList(issuer, [])}\n${pem}\n${await makeRevocationList(issuer, ["22"])}`;
    expect([...readRevokedSerials(Buffer.from(both))]).toEqual([...plain, "22"]);
  });

  it("refuses whatever is no whole list", () => {
    const others = ["", "hello", pem.slice(0, 200), issuer.keyPair.cert].map((text) => Buffer.from(text));
    const cut = Array.from({ length: der.length - 1 }, (_, length) => der.subarray(0, length + 1));
    for (const bytes of [...others, ...cut]) expect(() => readRevokedSerials(bytes)).toThrow("x509: malformed crl");
  });
});

it.each([
  ["-01", "ff"],
  ["-80", "80"],
  ["-81", "ff7f"],
  ["-7FFF", "8001"],
])("serialOf gives the negative number %s as a list holds it", (printed, encoded) => {
  expect(serialOf(printed)).toBe(serialOf(encoded));
});
