import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Clock, readTlsFiles } from "@quorate/common";
import { commonNameOf, readRereadable, reloading, systemCaCertificates } from "@quorate/common/internal";
import type { PeerTls } from "@quorate/transport";
import type { TlsSettings } from "../config/config.js";
import { loadRevocations, loadTlsFiles } from "../config/tls-paths.js";
import { openSslSuite, parseTlsVersion, type TlsVersion, defaultSuites } from "../config/tls-settings.js";
import { selfSignedFiles } from "../certificates/self-signed.js";
import { StartupError, orStartupError } from "./startup-error.js";
import { currentTls, type MemberTls } from "./members/member-transport.js";
import type { FlagValues } from "./flags/flag-table.js";
import type { grpcProxyFlags } from "./flags/flags.js";

type Flags = FlagValues<typeof grpcProxyFlags>;

/**
 * The TLS settings for connections to members; undefined if no TLS flag is set.
 * @throws StartupError for unusable files, and for a certificate with a common name, since members would authenticate
 * all the proxy's clients as that user.
 */
export function memberTls(flags: Flags, clock: Clock): MemberTls | undefined {
  const { cert, key, cacert } = flags;
  const insecureSkipVerify = flags["insecure-skip-tls-verify"];
  if (cert === "" && key === "" && cacert === "" && !insecureSkipVerify) return undefined;
  if ((cert === "") !== (key === "")) throw new StartupError("--cert and --key are needed together");
  // `reload` reads the files again for later connections, so that renewed certificates need no restart.
  const reload = reloading(
    () => readMemberFiles(flags),
    () => clock.monotonicMs(),
  );
  return { ...reload(), insecureSkipVerify, reload };
}

function readMemberFiles({ cert, key, cacert }: Flags): MemberTls {
  const files = orStartupError(() =>
    readTlsFiles(loadTlsFiles({ certFile: cert, keyFile: key, trustedCaFile: cacert }, readRereadable)),
  );
  const name = files.cert && commonNameOf(new X509Certificate(files.cert).toLegacyObject());
  if (name) throw new StartupError(`cert has non empty Common Name (${name}): ${cert}`);
  return {
    ...(files.ca === undefined ? {} : { ca: files.ca }),
    ...(files.cert === undefined || files.key === undefined ? {} : { cert: files.cert, key: files.key }),
  };
}

/** The TLS settings for the members' HTTP endpoints. An `https` address needs them even if no TLS flag is set. */
export function memberHttpTls(tls: MemberTls = {}): PeerTls {
  const { insecureSkipVerify, serverName } = tls;
  return {
    context() {
      const { ca, cert, key } = currentTls(tls);
      const clientCertificate = cert === undefined || key === undefined ? {} : { cert, key };
      return { ca: ca ?? systemCaCertificates(), ...clientCertificate, allowPartialTrustChain: true };
    },
    verifiesServer: insecureSkipVerify !== true,
    serverName,
  };
}

/** The TLS settings of the proxy's listener; undefined for plaintext. @throws StartupError */
export function listenerTls(flags: Flags, host: string): TlsSettings | undefined {
  const { "cert-file": certFile, "key-file": keyFile, "auto-tls": isAutomatic } = flags;
  const trustedCaFile = flags["trusted-ca-file"];
  const revocationFile = flags["client-crl-file"];
  if ((certFile === "") !== (keyFile === "")) throw new StartupError("--cert-file and --key-file are needed together");
  if (certFile === "" && !isAutomatic) {
    if (trustedCaFile === "" && revocationFile === "") return undefined;
    throw new StartupError("clients can be checked only over TLS: --cert-file and --key-file are missing");
  }
  const directory = join(flags["data-dir"], "fixtures", "proxy");
  const isSelfSigned = certFile === "";
  const files = isSelfSigned ? selfSignedFiles(directory) : { certFile, keyFile };
  if (!isSelfSigned) orStartupError(() => readTlsFiles(loadTlsFiles({ ...files, trustedCaFile }, readFileSync)));
  if (revocationFile !== "") orStartupError(() => loadRevocations(revocationFile, readFileSync));
  return {
    ...files,
    trustedCaFile: trustedCaFile === "" ? undefined : trustedCaFile,
    requiresClientCertificate: trustedCaFile !== "",
    allowedCommonNames: [],
    allowedHostnames: [],
    checksClientAddress: false,
    revocationFile: revocationFile === "" ? undefined : revocationFile,
    minVersion: versionOf(flags["tls-min-version"]),
    maxVersion: versionOf(flags["tls-max-version"]),
    ciphers: suitesOf(flags["listen-cipher-suites"]),
    selfSigned: isSelfSigned ? { directory, hosts: [host], validYears: flags["self-signed-cert-validity"] } : undefined,
  };
}

function versionOf(name: string): TlsVersion | undefined {
  const parsed = parseTlsVersion(name);
  if ("reason" in parsed) throw new StartupError(parsed.reason);
  return parsed.version;
}

function suitesOf(names: readonly string[]): string {
  const suites = names.map((name) => {
    const suite = openSslSuite(name);
    if (suite === undefined) throw new StartupError(`unexpected TLS cipher suite ${JSON.stringify(name)}`);
    return suite;
  });
  return (suites.length === 0 ? defaultSuites : suites).join(":");
}
