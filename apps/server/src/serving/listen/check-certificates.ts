import { readFileSync } from "node:fs";
import { duplexPair } from "node:stream";
import { connect, createServer, type SecureContextOptions } from "node:tls";
import { authoritiesOf, loadPeerVerifier, type Logger, presentedCertificates, readTlsFiles } from "@quorate/common";
import { certificatesIn, findIncompatibilities, subjectAltNames } from "@quorate/common/internal";
import { findEtcdFiles } from "@quorate/datadir";
import type { Config, PeerTlsSettings } from "../../config/config.js";
import { loadTlsFiles } from "../../config/tls-paths.js";
import { discoveryFailed, type StartFailure, withAdvice } from "../../failure/start-failure.js";

/** What a certificate file is used as: a server's certificate, a client's, or the trusted CAs. */
type Use = Parameters<typeof findIncompatibilities>[1];

/**
 * Checks the member's certificate files, before any data is changed, for properties that etcd accepts and Quorate
 * rejects. A finding fails the start of a migration from etcd, or of a member that would have no usable CA. Otherwise
 * it is only logged, since a CA file may contain an unused CA.
 * @param beginsMigration by default, whether the member is about to convert etcd's directory.
 */
export async function checkCertificates(
  config: Config,
  { logger }: { logger: Logger },
  beginsMigration = config.migrateFromEtcd && findEtcdFiles(config) === "member",
): Promise<StartFailure | undefined> {
  const { tls, peerTls } = config;
  // The settings whose certificates the operator has supplied, as opposed to generated ones.
  const given = [tls, peerTls].filter((one) => one !== undefined && one.selfSigned === undefined);
  const files = new Map<string, readonly [string | undefined, Use]>();
  const add = (path: string | undefined, use: Use): unknown => files.set(`${use} ${path}`, [path, use]);
  for (const settings of given) add(settings?.certFile, "server");
  if (given.includes(peerTls) && peerTls?.clientCertFile !== peerTls?.certFile) add(peerTls?.clientCertFile, "client");
  for (const settings of given) add(settings?.trustedCaFile, "authorities");

  for (const [file, use] of files.values()) {
    const certificates = readCertificates(file);
    const found = certificates.length === 0 ? [] : await findIncompatibilities(certificates, use);
    // These findings always make a certificate unusable, whereas the others only may.
    const certain = found.filter(({ isCertain }) => isCertain);
    const hasNoUsableCa = use === "authorities" && certain.length === certificates.length;
    let rejection = beginsMigration || hasNoUsableCa ? certain[0]?.reason : undefined;
    const isOfPeers = [peerTls?.certFile, peerTls?.clientCertFile, peerTls?.trustedCaFile].includes(file);
    if (beginsMigration && found.length > 0 && isOfPeers && peerTls !== undefined && !(await acceptsItself(peerTls))) {
      rejection ??= found[0]?.reason;
    }
    if (rejection !== undefined) {
      const advice = `Replace the certificate in ${file}, or remove it if it is an unused authority, on every member. No data was changed.`;
      return withAdvice(discoveryFailed(`${file}: ${rejection}`), advice);
    }
    for (const { reason } of found) logger.warn(mayFailWarning, { file, reason });
  }
  return undefined;
}

const mayFailWarning = "connections that need this certificate may fail";

/** Returns nothing for an unreadable file. The validation of the settings has already reported those that are needed. */
export function readCertificates(name: string | undefined): ReturnType<typeof certificatesIn> {
  try {
    return name ? certificatesIn(readTlsFiles({ authorities: { name, bytes: readFileSync(name) } }).ca ?? "") : [];
  } catch {
    return [];
  }
}

/** Whether a peer with the same files would be admitted: a handshake in memory. */
async function acceptsItself(settings: PeerTlsSettings): Promise<boolean> {
  const verify = await loadPeerVerifier();
  const optionsOf = (certFile: string, keyFile: string): SecureContextOptions => ({
    ...readTlsFiles(loadTlsFiles({ ...settings, certFile, keyFile }, readFileSync)),
    ...(settings.maxVersion === undefined ? {} : { maxVersion: settings.maxVersion }),
  });
  const serving = optionsOf(settings.certFile, settings.keyFile);
  const dialing = optionsOf(settings.clientCertFile, settings.clientKeyFile);
  const authorities = authoritiesOf(serving);
  const [clientEnd, serverEnd] = duplexPair();
  // The client side does the verification, because it can trust a partial chain and Node's server cannot.
  createServer(serving).emit("connection", serverEnd);
  const socket = connect({
    ...dialing,
    socket: clientEnd,
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
  });
  return new Promise<boolean>((resolve) => {
    socket.on("error", () => resolve(false));
    serverEnd.on("close", () => resolve(false));
    socket.on("secureConnect", () => {
      const presented = presentedCertificates(socket);
      const hostnames = namedHosts(presented[0]?.subjectAltName);
      const isAuthorized = socket.authorized;
      resolve(
        authorities === undefined ||
          verify({ role: "server", hostnames, presented, isAuthorized, authorities }) === undefined,
      );
    });
  }).finally(() => {
    socket.destroy();
    serverEnd.destroy();
  });
}

/** Any host that the certificate names will do: etcd has already compared them with the peer URLs. */
function namedHosts(subjectAltName: string | undefined): string[] {
  const { hosts, addresses } = subjectAltNames(subjectAltName);
  return [...addresses, ...hosts];
}
