import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { MemberError } from "./member-error.js";
import { type ReservedPort, reservePort } from "./reserve-port.js";
import type { SettingOptions } from "./setting-options.js";

/** Where a member listens and keeps its data, across all its runs. */
export type MemberResources = Readonly<{
  name: string;
  dataDir: string;
  endpoints: readonly string[];
  peerUrls: readonly string[];
  /** The given settings, completed with the above. */
  settings: SettingOptions;
  /** Gives up the ports, and removes a temporary directory. */
  release(): Promise<void>;
}>;

type Urls = string | readonly string[] | undefined;

const anyPort = /^(https?:\/\/\[?(.*?)\]?):0$/;

/** Chooses what the settings leave open: a port for each URL with port 0, a directory, and whether to log. */
export async function allocateResources(options: SettingOptions): Promise<MemberResources> {
  const name = String(options.name ?? "default");
  const reserved: ReservedPort[] = [];
  let temporary: string | undefined;
  const release = async (): Promise<void> => {
    for (const port of reserved) port.release();
    if (temporary !== undefined) await rm(temporary, { recursive: true, force: true, maxRetries: 3 });
  };
  const withPorts = async (urls: Urls, fallback?: string): Promise<string[]> => {
    const resolvedUrls: string[] = [];
    for (const url of listOf(urls) ?? listOf(fallback) ?? []) {
      const [, base, host] = anyPort.exec(url) ?? [];
      const free = host === undefined ? undefined : await reservePort(host);
      if (free !== undefined) reserved.push(free);
      resolvedUrls.push(free === undefined ? url : `${base}:${free.port}`);
    }
    return resolvedUrls;
  };
  try {
    const listenClientUrls = await withPorts(options.listenClientUrls, loopback(options.certFile || options.autoTls));
    const listenPeerUrls = await withPorts(
      options.listenPeerUrls,
      loopback(options.peerCertFile || options.peerAutoTls),
    );
    const endpoints = listOf(options.advertiseClientUrls) ?? listenClientUrls.map(dialable);
    const peerUrls = listOf(options.initialAdvertisePeerUrls) ?? listenPeerUrls.map(dialable);
    if (!options.dataDir) temporary = await mkdtemp(join(tmpdir(), "quorate-"));
    const dataDir = resolve(temporary ?? String(options.dataDir));
    const isDiscovered = options.discoverySrv !== undefined || options.discoveryEndpoints !== undefined;
    const settings: SettingOptions = {
      ...options,
      name,
      dataDir,
      listenClientUrls,
      listenPeerUrls,
      advertiseClientUrls: endpoints,
      initialAdvertisePeerUrls: peerUrls,
      initialCluster: options.initialCluster ?? (isDiscovered ? undefined : initialClusterOf([{ name, peerUrls }])),
      logOutputs: options.logOutputs ?? (options.logLevel === undefined ? "/dev/null" : "stderr"),
    };
    return { name, dataDir, endpoints, peerUrls, settings, release };
  } catch (cause) {
    await release();
    const message = `member "${name}" cannot start: ${(cause as Error).message}`;
    throw new MemberError("member/start-failed", message, { cause });
  }
}

export function initialClusterOf(members: readonly Pick<MemberResources, "name" | "peerUrls">[]): string {
  return members.flatMap(({ name, peerUrls }) => peerUrls.map((url) => `${name}=${url}`)).join(",");
}

function listOf(urls: Urls): string[] | undefined {
  return urls === undefined || urls.length === 0 ? undefined : String(urls).split(",");
}

function loopback(tls: unknown): string {
  return `${tls ? "https" : "http"}://127.0.0.1:0`;
}

/** A URL for all interfaces is advertised with the loopback address. */
function dialable(url: string): string {
  return url.replace("//0.0.0.0:", "//127.0.0.1:").replace("//[::]:", "//[::1]:");
}
