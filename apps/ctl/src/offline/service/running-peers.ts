import { parseJsonText } from "@quorate/common/internal";
import { parseInitialCluster } from "@quorate/datadir/internal";
import { CommandFailure } from "../../command-failure.js";
import { ExitCode } from "../../exit-codes.js";
import type { ProcessIo } from "../../process-io.js";
import type { ServiceSettings } from "./environment-file.js";

const timeoutMs = 3000;

/** A member as the peer port lists it. Only one that has run has client URLs. */
type Listed = Readonly<{ name?: string; clientURLs?: readonly string[] | null }>;

export type RunningPeer = Readonly<{ name: string; members: readonly Listed[] }>;

/**
 * Asks the other members of ETCD_INITIAL_CLUSTER for their member lists.
 * @returns those that run with data. One that waits to join has no list.
 */
export async function findRunningPeers(settings: ServiceSettings, io: ProcessIo): Promise<RunningPeer[]> {
  const cluster = parseInitialCluster(settings["initial-cluster"] ?? "");
  if (typeof cluster === "string") throw new CommandFailure(ExitCode.Error, `ETCD_INITIAL_CLUSTER: ${cluster}`);
  const peers = [...cluster]
    .filter(([name]) => name !== (settings.name ?? "default"))
    .flatMap(([name, urls]) => urls.map(({ text }) => ({ name, url: text })));
  const responses = await Promise.all(
    peers.map(async ({ name, url }) => {
      const tls = url.startsWith("https:") ? peerTlsOf(settings, io) : undefined;
      return { name, members: membersIn((await io.httpGetFromMember(url, tls, "/members", timeoutMs))?.body) };
    }),
  );
  return responses.filter(({ members }) => members.length > 0);
}

function peerTlsOf(settings: ServiceSettings, io: ProcessIo) {
  const paths = {
    ca: settings["peer-trusted-ca-file"],
    cert: settings["peer-client-cert-file"] ?? settings["peer-cert-file"],
    key: settings["peer-client-key-file"] ?? settings["peer-key-file"],
  };
  const files = Object.entries(paths).flatMap(([name, path]) =>
    path === undefined ? [] : [[name, io.readFile(path)]],
  );
  return Object.fromEntries(files) as Partial<Record<keyof typeof paths, Uint8Array>>;
}

function membersIn(body = "[]"): readonly Listed[] {
  try {
    const list = parseJsonText(body);
    return Array.isArray(list) ? list.filter((member) => typeof member === "object" && member !== null) : [];
  } catch {
    return []; // Another program has that address now.
  }
}
