// Issues certificates with the machine's `openssl`.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

/** Files in PEM: an authority, and the certificate and key that all members show to clients and to each other. */
export type Certificates = { readonly ca: string; readonly cert: string; readonly key: string };
/** `issuer` is the name of an earlier certificate, or its own. `key` is an existing file. `serial` is hexadecimal. */
type Request = Partial<Record<"subject" | "issuer" | "extensions" | "key" | "serial", string>> & { isRsa?: boolean };

export const authorityExtensions = "basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign,cRLSign";
const loopback =
  "basicConstraints=CA:FALSE\nsubjectAltName=IP:127.0.0.1,DNS:localhost\nextendedKeyUsage=serverAuth,clientAuth";

export function openssl(cwd: string, command: string, ...more: string[]): void {
  execFileSync("openssl", [...command.split(" "), ...more], { cwd, stdio: "pipe" });
}

/** Writes `NAME.crt` and `NAME.key`. By default `authority` issues it for 127.0.0.1. */
export function issueCertificate(directory: string, name: string, request: Request = {}): void {
  const { subject = `/CN=${name}`, issuer = "authority", extensions = loopback, key, serial, isRsa } = request;
  writeFileSync(join(directory, "extensions"), extensions);
  const newKey = `-newkey ${isRsa ? "rsa:2048" : "ec -pkeyopt ec_paramgen_curve:P-256"} -nodes -keyout ${name}.key`;
  openssl(directory, `req -new ${key ? `-key ${key}` : newKey} -out request -subj`, subject);
  const signer = issuer === name ? `-signkey ${name}.key` : `-CA ${issuer}.crt -CAkey ${issuer}.key -CAcreateserial`;
  const number = serial ? ["-set_serial", `0x${serial}`] : [];
  openssl(directory, `x509 -req -days 2 -in request ${signer} -extfile extensions -out ${name}.crt`, ...number);
}

export function certificatesIn(directory: string): Certificates {
  return { ca: `${directory}/authority.crt`, cert: `${directory}/member.crt`, key: `${directory}/member.key` };
}

/** Makes an authority and a certificate for 127.0.0.1. */
export function makeCertificates(directory: string, { isRsa = false } = {}): Certificates {
  issueCertificate(directory, "authority", { extensions: authorityExtensions, isRsa });
  issueCertificate(directory, "member", { isRsa });
  return certificatesIn(directory);
}
