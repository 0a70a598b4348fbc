import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import process from "node:process";
import { CodedError } from "./coded-error.js";
import { type PemBlock, pemBlocksOf } from "./pem.js";
import { certificatesIn, whyWeakKey } from "./tls/certificate-problems.js";

/** The content of a TLS file. `name` identifies it in error messages. */
export type TlsFile = Readonly<{ name: string; bytes: Uint8Array }>;

/** The files that one end of a connection is set up with. A certificate comes with its key. */
export type TlsFiles = Readonly<{
  /** This end's certificate, followed by its intermediates. */
  certificate?: TlsFile | undefined;
  key?: TlsFile | undefined;
  /** Certificates that may have signed those of the other end. */
  authorities?: TlsFile | undefined;
}>;

/** What the files hold, as options of Node's `createSecureContext`. */
export type TlsMaterial = Readonly<{
  cert?: string;
  key?: string;
  ca?: string;
  /**
   * Trusts every certificate in `ca` directly, even an intermediate or a leaf, as Go and therefore etcd do. By default
   * Node requires the root of the chain.
   */
  allowPartialTrustChain: true;
}>;

/** A file that cannot be used. */
export type TlsFileFault = Readonly<{ code: "tls/file"; file: string; reason: string }>;

/** A certificate, key or authority that cannot be used. The message names the file and the cause. */
export class TlsFileError extends CodedError<TlsFileFault> {
  constructor(fault: TlsFileFault, options?: { cause?: unknown }) {
    super(fault, options);
    this.message = `${fault.file}: ${fault.reason}`;
  }
}

/**
 * Reads and validates certificates, keys and CA files. A file may hold several PEM blocks, other text and a byte-order
 * mark, and may use UTF-16 or any line endings. Error messages begin like Go's, because scripts match them.
 * @throws TlsFileError
 */
export function readTlsFiles({ certificate, key, authorities }: TlsFiles): TlsMaterial {
  const cert = certificate === undefined ? undefined : readCertificates(certificate);
  const weakKey = certificatesIn(cert?.text ?? "")
    .map(whyWeakKey)
    .find((reason) => reason !== undefined);
  if (certificate !== undefined && weakKey !== undefined) {
    throw new TlsFileError({ code: "tls/file", file: certificate.name, reason: `tls: ${weakKey}` });
  }
  const privateKey = key === undefined ? undefined : readKey(key);
  if (cert !== undefined && certificate !== undefined && key !== undefined && privateKey !== undefined) {
    if (!cert.first.checkPrivateKey(privateKey.key)) {
      const reason = `tls: private key does not match public key of ${certificate.name}`;
      throw new TlsFileError({ code: "tls/file", file: key.name, reason });
    }
  }
  const ca = authorities === undefined ? undefined : readCertificates(authorities).text;
  return {
    ...(cert === undefined ? {} : { cert: cert.text }),
    ...(privateKey === undefined ? {} : { key: privateKey.text }),
    ...(ca === undefined ? {} : { ca }),
    allowPartialTrustChain: true,
  };
}

let systemAuthorities: readonly string[] | undefined;

/**
 * The CA certificates to use when no CA file is configured. As in Go, they are the system's, including `SSL_CERT_FILE`
 * and `SSL_CERT_DIR`. Node's bundled ones are the fallback, and `NODE_EXTRA_CA_CERTS` is added. They are read once.
 */
export function systemCaCertificates(): string[] {
  // Loaded lazily, because it is slow to load and most users of this package never need TLS.
  const { getCACertificates, rootCertificates } = process.getBuiltinModule("node:tls");
  if (systemAuthorities === undefined) {
    const ofMachine = getCACertificates?.("system") ?? [];
    const added = getCACertificates?.("extra") ?? [];
    systemAuthorities = [...new Set([...(ofMachine.length > 0 ? ofMachine : rootCertificates), ...added])];
  }
  return [...systemAuthorities];
}

const certificateLabels: readonly string[] = ["CERTIFICATE", "X509 CERTIFICATE", "TRUSTED CERTIFICATE"];

function readCertificates(file: TlsFile): { first: X509Certificate; text: string } {
  const blocks = readBlocks(file, "certificate");
  const found = blocks.filter(({ label }) => certificateLabels.includes(label));
  const refuse = (reason: string, cause?: unknown): never => {
    throw new TlsFileError({ code: "tls/file", file: file.name, reason }, { cause });
  };
  const certificates = found.map(({ text }, index) => {
    try {
      return new X509Certificate(text);
    } catch (cause) {
      return refuse(`x509: malformed certificate (number ${index + 1} in the file)`, cause);
    }
  });
  const [first] = certificates;
  if (first !== undefined) return { first, text: found.map(({ text }) => text).join("") };
  const kinds = [...new Set(blocks.map(({ label }) => label))].join(", ");
  return refuse(`tls: failed to find certificate PEM data in certificate input, but did find ${kinds}`);
}

function readKey(file: TlsFile): { key: KeyObject; text: string } {
  const blocks = readBlocks(file, "key");
  const found = blocks.find(({ label }) => label.endsWith("PRIVATE KEY"));
  const refuse = (reason: string, cause?: unknown): never => {
    throw new TlsFileError({ code: "tls/file", file: file.name, reason }, { cause });
  };
  if (found === undefined) {
    const kinds = [...new Set(blocks.map(({ label }) => label))].join(", ");
    return refuse(
      `tls: failed to find PEM block with type ending in "PRIVATE KEY" in key input, but did find ${kinds}`,
    );
  }
  if (found.isEncrypted) {
    return refuse(
      "tls: failed to parse private key: it is encrypted; decrypt it with `openssl pkey -in FILE -out FILE`",
    );
  }
  try {
    return { key: createPrivateKey(found.text), text: found.text };
  } catch (cause) {
    return refuse(`tls: failed to parse private key: its "${found.label}" is not PKCS #1, PKCS #8 or SEC 1`, cause);
  }
}

function readBlocks(file: TlsFile, kind: "certificate" | "key"): readonly PemBlock[] {
  const refuse = (reason: string): never => {
    throw new TlsFileError({ code: "tls/file", file: file.name, reason });
  };
  const nothing = `tls: failed to find any PEM data in ${kind} input`;
  if (file.bytes.length === 0) return refuse(`${nothing}: the file is empty`);
  // Every binary certificate or key is a SEQUENCE, and no text begins with these two bytes.
  if (file.bytes[0] === 0x30 && (file.bytes[1] ?? 0) > 0x80) return refuse(`${nothing}: it is in the binary form DER`);
  const blocks = pemBlocksOf(file.bytes);
  return blocks.length === 0 ? refuse(nothing) : blocks;
}
