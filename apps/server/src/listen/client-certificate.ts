import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import type { PeerCertificate, TLSSocket } from "node:tls";
import {
  canonicalAddress,
  type Logger,
  lookUpAddresses,
  lookUpNames,
  unmappedAddress,
  withoutZone,
} from "@quorate/common";
import type { TlsSettings } from "../config/config.js";
import { serialOf } from "../certificates/revocation-list.js";
import { revocationReader } from "./revocations.js";

/** How names and addresses are looked up. */
export interface NameService {
  /** Names of an address. Empty, or a rejection, when there is none. */
  namesOf(address: string): Promise<readonly string[]>;
  addressesOf(name: string): Promise<readonly string[]>;
}

const systemNames: NameService = { namesOf: lookUpNames, addressesOf: lookUpAddresses };

/** Looks at a certificate whose chain is verified. @returns why it is refused, in etcd's words, or undefined. */
export type CertificateCheck = (socket: TLSSocket) => string | undefined | Promise<string | undefined>;

/** A check of what the settings demand of a client's certificate beyond its chain; undefined when that is nothing. */
export function clientCertificateCheck(
  settings: TlsSettings,
  { logger, names = systemNames }: { logger: Logger; names?: NameService },
): CertificateCheck | undefined {
  const { allowedCommonNames, allowedHostnames, checksClientAddress, revocationFile } = settings;
  const isRestricted = allowedCommonNames.length > 0 || allowedHostnames.length > 0;
  if (!isRestricted && !checksClientAddress && revocationFile === undefined) return undefined;
  const revoked = revocationFile === undefined ? undefined : revocationReader(revocationFile, { logger });
  return (socket) => {
    const certificate = socket.getPeerX509Certificate();
    if (certificate === undefined) return undefined; // none was needed
    const commonName = commonNameOf(socket.getPeerCertificate());
    if (!isAllowed(settings, { commonName, isFor: (name) => isFor(certificate, name) })) return notAllowed;
    const serial = revoked === undefined ? undefined : revokedSerial(certificate, revoked());
    if (serial !== undefined) return `transport: certificate serial ${serial} revoked`;
    if (!checksClientAddress || socket.remoteAddress === undefined) return undefined;
    return whyElsewhere(certificate, withoutZone(unmappedAddress(socket.remoteAddress)), names);
  };
}

/** The first revoked certificate on the way up to the authority. */
function revokedSerial(first: X509Certificate, revoked: ReadonlySet<string>): string | undefined {
  const seen = new Set<string>();
  for (let one: X509Certificate | undefined = first; one !== undefined; one = one.issuerCertificate) {
    if (seen.has(one.fingerprint256)) return undefined; // signed by itself
    seen.add(one.fingerprint256);
    const serial = serialOf(one.serialNumber);
    // Go writes whole bytes.
    if (revoked.has(serial)) return serial.padStart(serial.length + (serial.length % 2), "0");
  }
  return undefined;
}

/** etcd's words. */
export const notAllowed = "client certificate authentication failed";

/** Whether somebody with these names may connect, or be connected to. */
export function isAllowed(
  { allowedCommonNames, allowedHostnames }: Pick<TlsSettings, "allowedCommonNames" | "allowedHostnames">,
  { commonName, isFor }: { commonName: string | undefined; isFor(name: string): boolean },
): boolean {
  if (allowedCommonNames.length > 0) return commonName !== undefined && allowedCommonNames.includes(commonName);
  return allowedHostnames.length === 0 || allowedHostnames.some(isFor);
}

/**
 * Whether somebody at `address` may show this certificate: one that names addresses or hosts must name that one, by a lookup in either direction.
 * @returns why not, in etcd's words, or undefined.
 */
export async function whyElsewhere(
  certificate: X509Certificate,
  address: string,
  names: NameService,
): Promise<string | undefined> {
  const { hosts, addresses } = split(certificate.subjectAltName);
  if (certificate.checkIP(address) !== undefined) return undefined;
  if (hosts.length === 0) {
    if (addresses.length === 0) return undefined;
    return `x509: certificate is valid for ${addresses.join(", ")}, not ${address}`;
  }
  if (await isHostOf(hosts, address, names)) return undefined;
  return `tls: "${address}" does not match any of DNSNames [${hosts.map((host) => JSON.stringify(host)).join(" ")}]`;
}

/** Both directions are asked at once: a name server that does not respond must not delay what the hosts file knows. */
async function isHostOf(hosts: readonly string[], address: string, names: NameService): Promise<boolean> {
  const reverse = hasName(address, hosts, names);
  const forward = hasAddress(hosts, address, names);
  return (await Promise.race([reverse, forward])) || (await reverse) || forward;
}

/** As in etcd, a wildcard covers any depth here: `*.etcd.svc` admits `pod.peers.etcd.svc`. */
async function hasName(address: string, hosts: readonly string[], names: NameService): Promise<boolean> {
  const own = (await names.namesOf(address).catch(none)).map((name) => name.toLowerCase().replace(/\.$/, ""));
  return hosts
    .map((host) => host.toLowerCase())
    .some((host) => own.some((name) => (host.startsWith("*.") ? name.endsWith(host.slice(1)) : name === host)));
}

async function hasAddress(hosts: readonly string[], address: string, names: NameService): Promise<boolean> {
  for (const host of hosts) {
    if (host.startsWith("*.")) continue;
    const found = await names.addressesOf(host).catch(none);
    if (found.includes(address)) return true;
  }
  return false;
}

/** The result of a lookup that failed. */
const none = (): readonly string[] => [];

/** A name of a certificate, `*.example.com` included, and a host name, which may end in a dot. */
function matches(host: string, name: string): boolean {
  const [pattern, wanted] = [host.toLowerCase(), name.toLowerCase().replace(/\.$/, "")];
  return pattern.startsWith("*.") ? wanted.slice(wanted.indexOf(".")) === pattern.slice(1) : wanted === pattern;
}

function isFor(certificate: X509Certificate, name: string): boolean {
  const found = isIP(name) === 0 ? certificate.checkHost(name, { subject: "never" }) : certificate.checkIP(name);
  return found !== undefined;
}

/** Whether a certificate in the older form of Node is for this host or address. */
export function isNamed(certificate: PeerCertificate, name: string): boolean {
  const { hosts, addresses } = split(certificate.subjectaltname);
  return addresses.includes(canonicalAddress(name) ?? name) || hosts.some((host) => matches(host, name));
}

/** The common name of a certificate in the older form of Node. */
export function commonNameOf({ subject }: PeerCertificate): string | undefined {
  const name = subject?.CN as string | string[] | undefined;
  return Array.isArray(name) ? name[0] : name;
}

/** `DNS:a, IP Address:10.0.0.1`, as Node writes it. */
function split(text: string | undefined): { hosts: readonly string[]; addresses: readonly string[] } {
  const all = (text ?? "").split(", ");
  const of = (kind: string): readonly string[] =>
    all.filter((name) => name.startsWith(kind)).map((name) => name.slice(kind.length));
  return { hosts: of("DNS:"), addresses: of("IP Address:").map((one) => canonicalAddress(one) ?? one) };
}
