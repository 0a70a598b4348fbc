import { randomBytes } from "node:crypto";
import { join, posix, resolve } from "node:path";
import { parseUrls } from "@quorate/datadir/internal";
import { type CommandContext, defineCommand } from "../../cli/command.js";
import { badArguments } from "../../commands/message-forms.js";
import { withFileFailures } from "../file-failure.js";
import { type Authority, authorityDays, createAuthority, daysFlag, daysOf, issue, readAuthority } from "./authority.js";
import {
  certifiedHostsOf,
  type Deployment,
  environmentFileOf,
  type Host,
  memberUser,
  shellScriptOf,
} from "./host-settings.js";
import { parseHost } from "./hosts.js";
import { type Files, refuseExisting, writePrivateFiles } from "./private-files.js";

const flags = {
  "ca-cert": { kind: "string", help: "file with an existing CA's certificate, and any CAs above it; all are trusted" },
  "ca-key": { kind: "string", help: "file with the existing CA's key, which is not copied" },
  days: daysFlag,
  join: { kind: "strings", help: "client URLs of a running cluster: write only folders for further hosts" },
  "config-dir": { kind: "string", default: "/etc/quorate", help: "where each host keeps the files of its folder" },
  "data-dir": { kind: "string", default: "/var/lib/quorate", help: "each host's data directory" },
  "client-port": { kind: "uint", default: 2379n, help: "port for clients" },
  "peer-port": { kind: "uint", default: 2380n, help: "port for the other members" },
  "metrics-port": { kind: "uint", default: 2381n, help: "port for metrics and health checks" },
} as const;

type Context = CommandContext<typeof flags>;

const adminName = "admin";

export const deploy = defineCommand({
  name: "deploy",
  usage: "<directory> <name>[=<address>]...",
  short: "Writes the certificates and settings of a cluster, in a folder for each host",
  long: `Writes a folder for each member, with ca.crt, member.crt, member.key and quorate.env. Copy its files to /etc/quorate on that host, and run "bootstrap" there.
The folder admin has the CA, the certificate and a password for the user root, and cluster.sh, which points quoratectl at the cluster. Keep it off the hosts.

An address is a DNS name or an IP address, and defaults to the member's name. In --config-dir and --data-dir, {name} stands for the member's name.
Only you can read the files, and none is overwritten. No host is contacted.`,
  flags,
  async run(context) {
    const [directory = "", ...members] = context.args;
    if (directory === "" || members.length === 0 || /^[^/]*=/.test(directory))
      throw badArguments(
        "deploy needs a directory and the members, as in: deploy cluster m1=10.0.0.1 m2=10.0.0.2 m3=10.0.0.3",
      );
    const deployment = deploymentOf(members, context);
    const isNew = "token" in deployment.cluster;
    await withFileFailures(async () => {
      const files = await filesOf(directory, deployment, context);
      refuseExisting(files.keys(), 'choose another directory, add a host with --join, or use "certificate --renew"');
      writePrivateFiles(files, context.io);
    });
    if (isNew && members.length % 2 === 0)
      context.warn("Warning: an even number of members survives no more failures than one member fewer.");
    context.printText((page) => {
      for (const { name, address } of deployment.hosts)
        page.line(`Wrote ${join(directory, name)} for the host ${address}`);
      if (isNew)
        page.line(`Wrote ${join(directory, adminName)} for you. Keep a safe copy, and never put it on a host.`);
      const file = posix.join(deployment.configDir, "quorate.env");
      const step = isNew ? `run "quorateutl bootstrap --environment-file=${file}" there once, ` : "";
      page.line(`Copy each host's files to ${deployment.configDir}, ${step}and start its member.`);
    });
    return undefined;
  },
});

function deploymentOf(members: readonly string[], context: Context): Deployment {
  const { flags } = context;
  const hosts = members.map(parseMember);
  for (const field of ["name", "address"] as const) {
    const groups = Map.groupBy(hosts, (host) => host[field].toLowerCase());
    const [repeated] = [...groups].find(([, group]) => group.length > 1) ?? [];
    if (repeated !== undefined) throw badArguments(`two members have the ${field} ${repeated}`);
  }
  const port = (kind: "client" | "peer" | "metrics"): number => {
    const value = Number(flags[`${kind}-port`]);
    if (value < 1 || value > 65_535) throw badArguments(`--${kind}-port must be between 1 and 65535`);
    return value;
  };
  const ports = { client: port("client"), peer: port("peer"), metrics: port("metrics") };
  if (new Set(Object.values(ports)).size < 3) throw badArguments("the three ports must differ");
  for (const flag of ["config-dir", "data-dir"] as const)
    if (!/^\/\P{Cc}*$/u.test(flags[flag])) throw badArguments(`--${flag} must be an absolute path`);
  const cluster = context.isGiven("join")
    ? { urls: joinUrlsOf(flags.join) }
    : { token: randomBytes(8).toString("hex") };
  return { hosts, ports, configDir: flags["config-dir"], dataDir: flags["data-dir"], cluster };
}

function parseMember(text: string): Host {
  const [, name = "", address = name] = /^([^=]*)(?:=(.*))?$/s.exec(text) ?? [];
  if (!/^\w[\w.-]*$/.test(name) || name.toLowerCase() === adminName) {
    const rule = `letters, digits, ".", "-" and "_", and cannot be "${adminName}"`;
    throw badArguments(`${JSON.stringify(text)} is not NAME or NAME=ADDRESS: a name consists of ${rule}`);
  }
  if (/[*,]/.test(address)) throw badArguments(`member ${name} needs one address, and members are separated by spaces`);
  return { name, address: parseHost(address) };
}

function joinUrlsOf(texts: readonly string[]): string[] {
  const parsed = parseUrls(texts.length === 0 ? [""] : texts);
  if (parsed.kind === "invalid") throw badArguments(`--join: ${parsed.reason}`);
  return parsed.urls.map(({ text }) => text);
}

async function filesOf(directory: string, deployment: Deployment, context: Context): Promise<Files> {
  const { flags, io } = context;
  const days = daysOf(flags.days);
  const files = new Map<string, string>();
  const admin = (name: string): string => join(directory, adminName, name);
  const { cluster } = deployment;
  if ((flags["ca-cert"] === "") !== (flags["ca-key"] === "") && "token" in cluster)
    throw badArguments("--ca-cert and --ca-key must be given together");
  let authority: Authority;
  if ("token" in cluster && flags["ca-key"] === "") {
    authority = await createAuthority(`quorate-ca-${cluster.token}`, Math.max(authorityDays, days), io);
    files.set(admin("ca.key"), authority.signer.key);
  } else authority = readAuthority(flags["ca-cert"] || admin("ca.crt"), flags["ca-key"] || admin("ca.key"), io);
  const addFolder = async (folder: string, commonName: string, hosts: readonly string[]): Promise<void> => {
    const { cert, key } = await issue(authority, { commonName, organization: "", hosts, days }, io);
    files.set(join(directory, folder, "ca.crt"), authority.trusted);
    files.set(join(directory, folder, `${commonName}.crt`), cert);
    files.set(join(directory, folder, `${commonName}.key`), key);
  };
  if ("token" in cluster) {
    await addFolder(adminName, "root", []);
    files.set(admin("root.password"), `${randomBytes(16).toString("hex")}\n`);
    files.set(admin("cluster.sh"), shellScriptOf(deployment, resolve(admin("cluster.sh"))));
  }
  for (const host of deployment.hosts) {
    await addFolder(host.name, memberUser, certifiedHostsOf(host));
    files.set(join(directory, host.name, "quorate.env"), environmentFileOf(host, deployment));
  }
  return files;
}
