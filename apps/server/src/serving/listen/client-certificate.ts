import type { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { type Logger, presentedCertificates } from "@quorate/common";
import {
  commonNameOf,
  lookUpAddresses,
  lookUpNames,
  matchesHostname,
  subjectAltNames,
  unmappedAddress,
  withoutZone,
} from "@quorate/common/internal";
import type { TlsSettings } from "../../config/config.js";
import { serialOf } from "../../certificates/revocation-list.js";
import { revocationReader } from "./revocations.js";

/** How names and addresses are looked up. */
export interface NameService {
  /** Names of an address. Empty, or a rejection, when there is none. */
  namesOf(address: string): Promise<readonly string[]>;
  addressesOf(name: string): Promise<readonly string[]>;
}

const systemNames: NameService = { namesOf: lookUpNames, addressesOf: lookUpAddresses };

/**
 * Checks a certificate whose chain is already verified. `chainFailsGoRules` tells whether Go, and so etcd, would have
 * rejected that chain. @returns etcd's error message, or undefined if it is accepted.
 */
export type CertificateCheck = (
  socket: TLSSocket,
  chainFailsGoRules?: () => boolean,
) => string | undefined | Promise<string | undefined>;

/** Builds the check of allowed names, revocation and client address. Undefined if the settings require none of them. */
export function clientCertificateCheck(
  settings: TlsSettings,
  { logger, nameService = systemNames }: { logger: Logger; nameService?: NameService },
): CertificateCheck | undefined {
  const { allowedCommonNames, allowedHostnames, checksClientAddress, revocationFile } = settings;
  const isRestricted = allowedCommonNames.length > 0 || allowedHostnames.length > 0;
  if (!isRestricted && !checksClientAddress && revocationFile === undefined) return undefined;
  const revoked = revocationFile === undefined ? undefined : revocationReader(revocationFile, { logger });
  return (socket, chainFailsGoRules) => {
    const presented = presentedCertificates(socket);
    const [certificate] = presented;
    if (certificate === undefined) return undefined; // The listener does not require a certificate.
    const commonName = commonNameOf(socket.getPeerCertificate());
    // Only Go ignores a trailing dot in a name, so such a name must not admit a chain that only OpenSSL accepts.
    const matchesHost = (name: string): boolean =>
      matchesHostname(certificate.subjectAltName, name) && !(name.endsWith(".") && chainFailsGoRules?.());
    if (!isAllowed(settings, { commonName, matchesHost })) return notAllowedMessage;
    const serial = revoked === undefined ? undefined : revokedSerial(presented, revoked());
    if (serial !== undefined) return `transport: certificate serial ${serial} revoked`;
    if (!checksClientAddress || socket.remoteAddress === undefined) return undefined;
    return checkClientAddress(certificate, withoutZone(unmappedAddress(socket.remoteAddress)), nameService);
  };
}

/** The first revoked certificate of those that a client presented. */
function revokedSerial(presented: readonly X509Certificate[], revoked: ReadonlySet<string>): string | undefined {
  const serial = presented.map(({ serialNumber }) => serialOf(serialNumber)).find((one) => revoked.has(one));
  // Pad to an even number of hex digits, as Go prints it.
  return serial?.padStart(serial.length + (serial.length % 2), "0");
}

/** etcd's error message. */
export const notAllowedMessage = "client certificate authentication failed";

/** Whether a certificate with these names passes the allowed common names or host names. */
export function isAllowed(
  { allowedCommonNames, allowedHostnames }: Pick<TlsSettings, "allowedCommonNames" | "allowedHostnames">,
  { commonName, matchesHost }: { commonName: string | undefined; matchesHost(name: string): boolean },
): boolean {
  if (allowedCommonNames.length > 0) return commonName !== undefined && allowedCommonNames.includes(commonName);
  return allowedHostnames.length === 0 || allowedHostnames.some(matchesHost);
}

/**
 * Checks that a client at `address` may present this certificate. If the certificate lists addresses or hosts, one of
 * them must match, by forward or reverse DNS lookup.
 * @returns etcd's error message, or undefined.
 */
export async function checkClientAddress(
  certificate: X509Certificate,
  address: string,
  nameService: NameService,
): Promise<string | undefined> {
  const { hosts, addresses } = subjectAltNames(certificate.subjectAltName);
  if (matchesHostname(certificate.subjectAltName, address)) return undefined;
  if (hosts.length === 0) {
    if (addresses.length === 0) return undefined;
    return `x509: certificate is valid for ${addresses.join(", ")}, not ${address}`;
  }
  if (await isHostOf(hosts, address, nameService)) return undefined;
  return `tls: "${address}" does not match any of DNSNames [${hosts.map((host) => JSON.stringify(host)).join(" ")}]`;
}

/** All lookups run at once, and the first match ends the wait: a slow name must not delay one that is known. */
function isHostOf(hosts: readonly string[], address: string, nameService: NameService): Promise<boolean> {
  const forward = hosts
    .filter((host) => !host.startsWith("*."))
    .map(async (host) => (await nameService.addressesOf(host).catch(noResults)).includes(address));
  return new Promise((resolve, reject) => {
    const checks = [...forward, hasName(address, hosts, nameService)].map(
      async (check) => (await check) && resolve(true),
    );
    Promise.all(checks).then(() => resolve(false), reject);
  });
}

/** As in etcd, a wildcard covers any depth here: `*.etcd.svc` admits `pod.peers.etcd.svc`. */
async function hasName(address: string, hosts: readonly string[], nameService: NameService): Promise<boolean> {
  const reverseNames = (await nameService.namesOf(address).catch(noResults)).map((name) =>
    name.toLowerCase().replace(/\.$/, ""),
  );
  return hosts
    .map((host) => host.toLowerCase())
    .some((host) =>
      reverseNames.some((name) => (host.startsWith("*.") ? name.endsWith(host.slice(1)) : name === host)),
    );
}

/** The result of a lookup that failed. */
const noResults = (): readonly string[] => [];
