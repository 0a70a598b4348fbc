// The settings of a deployment: each member's environment file, and the administrator's shell variables.
import { isIP, isIPv6 } from "node:net";
import { posix } from "node:path";

export type Host = Readonly<{ name: string; address: string }>;

export type Deployment = Readonly<{
  hosts: readonly Host[];
  ports: Readonly<{ client: number; peer: number; metrics: number }>;
  /** Directories on the hosts. `{name}` stands for the member's name. */
  configDir: string;
  dataDir: string;
  /** Either the client URLs of a running cluster, or the token of a new one. */
  cluster: Readonly<{ urls: readonly string[] } | { token: string }>;
}>;

/** The common name of all members' certificates, and so the user as which they rejoin. */
export const memberUser = "member";

const isLoopback = (address: string): boolean => isIP(address) !== 0 && /^(127\.|::1$)/.test(address);

/** A peer checks the address that a connection comes from, and on one machine that is 127.0.0.1. */
export const certifiedHostsOf = ({ address }: Host): string[] => [
  ...new Set([address, ...(isLoopback(address) ? ["127.0.0.1"] : [])]),
];

const urlOf = (address: string, port: number, scheme = "https"): string =>
  `${scheme}://${isIPv6(address) ? `[${address}]` : address}:${port}`;

const clientUrlsOf = ({ hosts, ports }: Deployment): string[] =>
  hosts.map(({ address }) => urlOf(address, ports.client));

/** Escapes text for double quotes, in which systemd and a shell have the same special characters. */
const escaped = (text: string): string => text.replaceAll(/["\\`$]/g, "\\$&");
const quoted = (text: string): string => (/^[\w./-]+$/.test(text) ? text : `"${escaped(text)}"`);

export function environmentFileOf({ name, address }: Host, deployment: Deployment): string {
  const { hosts, ports, cluster } = deployment;
  const path = (...parts: string[]): string => quoted(posix.join(...parts).replaceAll("{name}", name));
  const file = (base: string): string => path(deployment.configDir, base);
  // A host's address may be translated, so it listens on all. Members on one machine each need their own.
  const listen = isLoopback(address) ? address : isIPv6(address) ? "::" : "0.0.0.0";
  const initial =
    "token" in cluster
      ? `# These count only for "quorateutl bootstrap" and the first start after it.
ETCD_INITIAL_CLUSTER=${hosts.map((one) => `${one.name}=${urlOf(one.address, ports.peer)}`).join()}
ETCD_INITIAL_CLUSTER_TOKEN=${cluster.token}
`
      : "";
  return `# Every flag of "quorate --help" has a variable: --data-dir is ETCD_DATA_DIR.
ETCD_NAME=${name}
ETCD_DATA_DIR=${path(deployment.dataDir)}
ETCD_LISTEN_CLIENT_URLS=${urlOf(listen, ports.client)}
ETCD_LISTEN_PEER_URLS=${urlOf(listen, ports.peer)}
ETCD_LISTEN_METRICS_URLS=${urlOf(listen, ports.metrics, "http")}
ETCD_ADVERTISE_CLIENT_URLS=${urlOf(address, ports.client)}
ETCD_INITIAL_ADVERTISE_PEER_URLS=${urlOf(address, ports.peer)}

${initial}# Without data, this member joins the others. It never starts an empty cluster.
ETCD_JOIN=${[...new Set([...("urls" in cluster ? cluster.urls : []), ...clientUrlsOf(deployment)])].join()}

# Older history is discarded.
ETCD_AUTO_COMPACTION_RETENTION=10h

ETCD_CERT_FILE=${file("member.crt")}
ETCD_KEY_FILE=${file("member.key")}
ETCD_TRUSTED_CA_FILE=${file("ca.crt")}
ETCD_CLIENT_CERT_AUTH=true
ETCD_PEER_CERT_FILE=${file("member.crt")}
ETCD_PEER_KEY_FILE=${file("member.key")}
ETCD_PEER_TRUSTED_CA_FILE=${file("ca.crt")}
ETCD_PEER_CLIENT_CERT_AUTH=true
# This keeps clients from using their certificates on the peer port.
ETCD_PEER_CERT_ALLOWED_CN=${memberUser}
`;
}

/** @param path the script's own absolute path. Only bash can find it after the folder has been moved. */
export function shellScriptOf(deployment: Deployment, path: string): string {
  return `# Run ". cluster.sh" to enter this folder, and to point quoratectl at the cluster as the user root.
cd -- "$(dirname -- "\${BASH_SOURCE:-${quoted(path)}}")" || return
export ETCDCTL_ENDPOINTS='${clientUrlsOf(deployment).join()}'
export ETCDCTL_CACERT="$PWD/ca.crt" ETCDCTL_CERT="$PWD/root.crt" ETCDCTL_KEY="$PWD/root.key"
`;
}
