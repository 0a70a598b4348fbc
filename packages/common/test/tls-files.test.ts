import { createPrivateKey, createPublicKey, generateKeyPairSync, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createSecureContext } from "node:tls";
import { describe, expect, it } from "vitest";
import { readTlsFiles } from "../src/index.js";
import { normalizedPem } from "../src/pem.js";
import { type TlsFile, TlsFileError, systemCaCertificates } from "../src/tls-files.js";

const read = (name: string): string => readFileSync(join(import.meta.dirname, "fixtures", name), "utf8");
const file = (name: string, content: string | Uint8Array): TlsFile => ({ name, bytes: Buffer.from(content) });
const fixture = (name: string): TlsFile => file(name, read(name));

function rejectionOf(files: Parameters<typeof readTlsFiles>[0]): string {
  try {
    readTlsFiles(files);
  } catch (error) {
    if (error instanceof TlsFileError) return error.message;
    throw error;
  }
  return "none";
}

describe("readTlsFiles", () => {
  const certificate = read("member.crt");
  const key = read("member.key");
  const forms: readonly (readonly [string, (text: string) => string | Uint8Array])[] = [
    ["as OpenSSL writes them", (text) => text],
    ["with the line ends of Windows", (text) => text.replaceAll("\n", "\r\n")],
    ["with a byte-order mark", (text) => `\ufeff${text}`],
    ["in UTF-16", (text) => Buffer.from(`\ufeff${text}`, "utf16le")],
    ["without the last line end", (text) => text.trimEnd()],
    ["indented, as copied from YAML", (text) => text.replaceAll(/^/gm, "  ")],
    ["behind an explanation in a code page", (text) => Buffer.from(`Schl\u00fcssel:\n${text}`, "latin1")],
    ["together in one file", () => `${key}${certificate}`],
  ];
  for (const [name, save] of forms) {
    it(`takes a certificate and its key ${name}`, () => {
      const files = { certificate: file("a.crt", save(certificate)), key: file("a.key", save(key)) };
      expect(readTlsFiles(files)).toEqual({ cert: certificate, key, allowPartialTrustChain: true });
      expect(() => createSecureContext(readTlsFiles(files))).not.toThrow();
    });
  }

  it("keeps all certificates of a file, in their order", () => {
    const all = `member:\n${certificate}\nauthority:\n${read("authority.crt")}`;
    const both = `${certificate}${read("authority.crt")}`;
    expect(readTlsFiles({ authorities: file("ca.crt", all) }).ca).toBe(both);
    expect(readTlsFiles({ certificate: file("a.crt", all) }).cert).toBe(both);
  });

  const noData = "tls: failed to find any PEM data in certificate input";
  const refused: readonly (readonly [string, Parameters<typeof readTlsFiles>[0], string])[] = [
    ["an empty certificate", { certificate: file("a.crt", "") }, `a.crt: ${noData}: the file is empty`],
    ["another text", { authorities: file("ca.crt", "hello\n") }, `ca.crt: ${noData}`],
    [
      "a binary certificate",
      { certificate: file("a.der", new X509Certificate(certificate).raw) },
      `a.der: ${noData}: it is in the binary form DER`,
    ],
    [
      "a key in place of a certificate",
      { certificate: file("a.key", key) },
      "a.key: tls: failed to find certificate PEM data in certificate input, but did find PRIVATE KEY",
    ],
    [
      "a certificate in place of a key",
      { key: file("a.crt", certificate) },
      'a.crt: tls: failed to find PEM block with type ending in "PRIVATE KEY" in key input, but did find CERTIFICATE',
    ],
    [
      "a damaged authority",
      { authorities: file("ca.crt", `${certificate}${certificate.replace(/MII.{20}/, "MII")}`) },
      "ca.crt: x509: malformed certificate (number 2 in the file)",
    ],
    [
      "the key of another certificate",
      { certificate: fixture("member.crt"), key: fixture("other.key") },
      "other.key: tls: private key does not match public key of member.crt",
    ],
    [
      "a damaged key",
      { key: file("a.key", key.replace(/MIG.{20}/, "MIG")) },
      'a.key: tls: failed to parse private key: its "PRIVATE KEY" is not PKCS #1, PKCS #8 or SEC 1',
    ],
    ...["encrypted.key", "old-encrypted.key"].map(
      (name) =>
        [
          `a key that needs a password (${name})`,
          { key: fixture(name) },
          `${name}: tls: failed to parse private key: it is encrypted; decrypt it with \`openssl pkey -in FILE -out FILE\``,
        ] as const,
    ),
  ];
  for (const [name, files, message] of refused) {
    it(`refuses ${name}`, () => expect(rejectionOf(files)).toBe(message));
  }
});

describe("a key under the label of another encoding", () => {
  const rsa = generateKeyPairSync("rsa", { modulusLength: 1024 });
  const ec = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const relabel = (pem: string | Buffer, label: string): string =>
    String(pem).replaceAll(/(BEGIN|END) [A-Z ]+/g, `$1 ${label}`);

  it.each([
    ["pkcs1", rsa],
    ["sec1", ec],
    ["pkcs8", rsa],
    ["pkcs8", generateKeyPairSync("ed25519")],
  ] as const)("is read if it is private and %s", (type, { privateKey }) => {
    for (const label of ["PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY", "ECDSA PRIVATE KEY"]) {
      const { key = "" } = readTlsFiles({ key: file("k", relabel(privateKey.export({ type, format: "pem" }), label)) });
      expect(createPrivateKey(key).equals(privateKey), label).toBe(true);
    }
  });

  it.each([
    ["spki", "RSA PUBLIC KEY"],
    ["pkcs1", "PUBLIC KEY"],
  ] as const)("is read if it is public and %s", (type, label) => {
    const pem = relabel(rsa.publicKey.export({ type, format: "pem" }), label);
    expect(createPublicKey(normalizedPem(Buffer.from(pem))).equals(rsa.publicKey)).toBe(true);
  });

  it("is refused with its label if it has none of the encodings", () => {
    const key = file(
      "k",
      "-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaC1rZXktdjEA\n-----END OPENSSH PRIVATE KEY-----",
    );
    expect(rejectionOf({ key })).toContain('its "OPENSSH PRIVATE KEY" is not PKCS #1');
  });
});

describe("systemCaCertificates", () => {
  it("names each authority once, in a form that Node takes", () => {
    const trusted = systemCaCertificates();
    expect(new Set(trusted).size).toBe(trusted.length);
    expect(trusted.length).toBeGreaterThan(0);
    expect(new X509Certificate(trusted[0] ?? "").ca).toBe(true);
  });
});
