import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { MemberError } from "./member-error.js";
import { type ReservedPort, reservePort } from "./reserve-port.js";
import type { SettingOptions } from "./setting-options.js";

/** Where a member listens and keeps its data, across all its runs. */
export type MemberPlace = Readonly<{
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
export async function placeMember(given: SettingOptions): Promise<MemberPlace> {
  const name = String(given.name ?? "default");
  const reserved: ReservedPort[] = [];
  let temporary: string | undefined;
  const release = async (): Promise<void> => {
    for (const port of reserved) port.release();
    if (temporary !== undefined) await rm(temporary, { recursive: true, force: true, maxRetries: 3 });
  };
  const withPorts = async (urls: Urls, fallback?: string): Promise<string[]> => {
    const placed: string[] = [];
    for (const url of listOf(urls) ?? listOf(fallback) ?? []) {
      const [, base, host] = anyPort.exec(url) ?? [];
      const free = host === undefined ? undefined : await reservePort(host);
      if (free !== undefined) reserved.push(free);
      placed.push(free === undefined ? url : `${base}:${free.port}`);
    }
    return placed;
  };
  try {
    const listenClientUrls = await withPorts(given.listenClientUrls, loopback(given.certFile || given.autoTls));
    const listenPeerUrls = await withPorts(given.listenPeerUrls, loopback(given.peerCertFile || given.peerAutoTls));
    const endpoints = listOf(given.advertiseClientUrls) ?? listenClientUrls.map(dialable);
    const peerUrls = listOf(given.initialAdvertisePeerUrls) ?? listenPeerUrls.map(dialable);
    if (!given.dataDir) temporary = await mkdtemp(join(tmpdir(), "quorate-"));
    const dataDir = resolve(temporary ?? String(given.dataDir));
    const isDiscovered = given.discoverySrv !== undefined || given.discoveryEndpoints !== undefined;
    const settings: SettingOptions = {
      ...given,
      name,
      dataDir,
      listenClientUrls,
      listenPeerUrls,
      advertiseClientUrls: endpoints,
      initialAdvertisePeerUrls: peerUrls,
      initialCluster: given.initialCluster ?? (isDiscovered ? undefined : initialClusterOf([{ name, peerUrls }])),
      logOutputs: given.logOutputs ?? (given.logLevel === undefined ? "/dev/null" : "stderr"),
    };
    return { name, dataDir, endpoints, peerUrls, settings, release };
  } catch (cause) {
    await release();
    const message = `member "${name}" cannot start: ${(cause as Error).message}`;
    throw new MemberError("member/start-failed", message, { cause });
  }
}

export function initialClusterOf(members: readonly Pick<MemberPlace, "name" | "peerUrls">[]): string {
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
