import type { PeerCertificate } from "node:tls";
import { parseJsonText } from "../coded-error.js";
import { canonicalAddress } from "../net/address.js";

/** The DNS names and IP addresses in a `subjectAltName` as Node prints it: `DNS:a, IP Address:10.0.0.1`. */
export function subjectAltNames(text: string | undefined): { hosts: readonly string[]; addresses: readonly string[] } {
  // Node writes a name with unusual characters as a JSON string, in which it also escapes commas.
  const entries = (text ?? "").split(", ");
  const ofType = (prefix: string): string[] =>
    entries
      .filter((entry) => entry.startsWith(prefix))
      .map((entry) => entry.slice(prefix.length))
      .map((name) => (name.startsWith('"') ? (parseJsonText(name) as string) : name));
  return { hosts: ofType("DNS:"), addresses: ofType("IP Address:").map((one) => canonicalAddress(one) ?? one) };
}

const validHost = /^\w[\w-]*(?:\.\w[\w-]*)*$/;

/**
 * Whether a certificate with this `subjectAltName` is valid for a host name or IP address, by Go's rules. The common name never counts,
 * and a wildcard is a whole first label that stands for exactly one label.
 */
export function matchesHostname(subjectAltName: string | undefined, host: string): boolean {
  const { hosts, addresses } = subjectAltNames(subjectAltName);
  const address = canonicalAddress(host.replace(/^\[(.+)\]$/, "$1"));
  if (address !== undefined) return addresses.includes(address);
  const wanted = lowerAscii(host);
  const relative = wanted.replace(/\.$/, "");
  return hosts.map(lowerAscii).some((pattern) => {
    if (!validHost.test(relative) || !validHost.test(pattern.replace(/^\*\./, ""))) {
      return relative !== "" && pattern === wanted;
    }
    return pattern === relative || pattern === relative.replace(/^[^.]+/, "*");
  });
}

export function lowerAscii(text: string): string {
  return text.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase());
}

/** A certificate's common name. Of several, Go and therefore etcd use the last. */
export function commonNameOf({ subject }: PeerCertificate): string | undefined {
  const name = subject?.CN as string | string[] | undefined;
  return Array.isArray(name) ? name.at(-1) : name;
}
