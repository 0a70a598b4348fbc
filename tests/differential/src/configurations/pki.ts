import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ConnectionOptions, createSecureContext, type SecureContext } from "node:tls";
import { authorityExtensions as authority, issueCertificate, openssl } from "@quorate/tests-harness";
import type { Setup } from "./sample.js";

const leaf = (names: string): string => `extendedKeyUsage=serverAuth,clientAuth\nsubjectAltName=${names}`;
const local = leaf("IP:127.0.0.1,DNS:localhost");

/** The subject, issuer and extensions of each certificate. */
const plans = {
  root: ["/CN=root CA", "root", authority],
  unrelated: ["/CN=unrelated CA", "unrelated", authority],
  intermediate: ["/CN=intermediate CA", "root", authority],
  member: ["/CN=member", "intermediate", local],
  user: ["/CN=alice", "intermediate", local],
  stranger: ["/CN=stranger", "intermediate", local],
  nameless: ["/O=nameless", "intermediate", local],
  revoked: ["/CN=alice", "intermediate", local],
  elsewhere: ["/CN=alice", "intermediate", leaf("IP:127.0.0.9")],
  untrusted: ["/CN=alice", "untrusted", local],
} as const;
export type CertificateName = keyof typeof plans;

const serialOf = (name: string): number => 1000 + Object.keys(plans).indexOf(name);

/** Certificates (`NAME.pem`, `NAME.key`), `ca.pem`, revocation lists and a JWT key, made by `openssl` in a temporary directory. */
export class Pki implements Disposable {
  readonly #directory = mkdtempSync(join(tmpdir(), "quorate-pki-"));
  readonly #contexts = new Map<string, SecureContext>();

  constructor(intermediateIn: Setup["intermediateIn"]) {
    const isInCaFile = intermediateIn === "ca-file";
    for (const [name, [subject, issuer, extensions]] of Object.entries(plans)) {
      issueCertificate(this.#directory, name, { subject, issuer, extensions, serial: String(serialOf(name)) });
      this.#bundle(name, issuer === "intermediate" && !isInCaFile ? [name, issuer] : [name]);
    }
    const trusted = isInCaFile ? ["intermediate", "root"] : ["root"];
    this.#bundle("ca", trusted);
    // Lists match by serial number alone. Those of the CA file do no harm as long as nobody presents these certificates.
    this.#revoke("others", ["revoked", ...trusted]);
    this.#revoke("members", ["member"]);
    writeFileSync(this.path("jwt.key"), randomBytes(32).toString("hex"));
  }

  path(file: string): string {
    return join(this.#directory, file);
  }

  /** TLS options that present exactly the certificate's file. */
  identity(name: CertificateName | "none") {
    const read = (suffix: string): Buffer => readFileSync(this.path(`${name}.${suffix}`));
    return { ca: [], rejectUnauthorized: false, ...(name === "none" ? {} : { cert: read("pem"), key: read("key") }) };
  }

  /** The same for a client, with a reused context and the cheapest key exchange. */
  client(name: CertificateName | "none"): ConnectionOptions {
    const secureContext =
      this.#contexts.get(name) ?? createSecureContext({ ...this.identity(name), ecdhCurve: "X25519:P-256:P-521" });
    this.#contexts.set(name, secureContext);
    return { secureContext, rejectUnauthorized: false };
  }

  #bundle(file: string, names: readonly string[]): void {
    writeFileSync(this.path(`${file}.pem`), names.map((name) => readFileSync(this.path(`${name}.crt`))).join(""));
  }

  #revoke(file: string, names: readonly string[]): void {
    const rows = names.map((name) => `R\t491231000000Z\t200101000000Z\t${serialOf(name)}\tunknown\t/CN=${name}\n`);
    writeFileSync(this.path("index"), rows.join(""));
    writeFileSync(this.path("number"), "01\n");
    writeFileSync(this.path("config"), "[ca]\ndefault_ca=own\n[own]\ndatabase=index\ncrlnumber=number\n");
    openssl(
      this.#directory,
      "ca -gencrl -config config -cert intermediate.crt -keyfile intermediate.key -md sha256 -crldays 30 -out list",
    );
    openssl(this.#directory, `crl -in list -outform DER -out ${file}.crl`);
  }

  [Symbol.dispose](): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }
}
