import { DatadirError, type MemberRecord } from "@quorate/datadir";
import { BoltFileDatabase, directoriesOf, membershipOf } from "@quorate/datadir/internal";
import type { ListenerPorts } from "@quorate/transport";
import type { Config } from "../../config/config.js";
import { bootstrapFailed, type StartFailure, withAdvice } from "../../failure/start-failure.js";
import { checkGeneratedCertificate } from "../../serving/listen/generated-peer-certificate.js";
import { probePeerPaths } from "./cluster/probe-peer-path.js";

/**
 * Checks that Quorate members will be able to call this one, before it converts etcd's directory or joins etcd's
 * cluster. etcd members use another protocol, so a problem would otherwise show only when the last of them is gone.
 */
export async function checkMigration(config: Config, ports: ListenerPorts): Promise<StartFailure | undefined> {
  const members = readMembers(config);
  if (members.length === 1) return undefined;
  const failure = checkGeneratedCertificate(config);
  if (failure !== undefined) return failure;
  // Peers dial the URLs in the member list. etcd ignores the advertised ones after its first start.
  const listed = members.filter(({ name }) => name === config.name).flatMap(({ peerURLs }) => peerURLs);
  const urls = listed.length > 0 ? listed : config.bootstrap.advertisedPeerUrls.map(({ text }) => text);
  const paths = await probePeerPaths(urls, config, ports);
  if (paths.some(({ carries }) => carries === "http2")) return undefined;
  const blocked = paths.find(({ carries }) => carries === "http1-only");
  if (blocked === undefined) {
    for (const { url } of paths)
      ports.logger.warn("cannot check from this host that its peer URL carries HTTP/2", { url });
    return undefined;
  }
  return withAdvice(
    bootstrapFailed(
      `the peer URL ${blocked.url} leads through a reverse proxy that does not carry the HTTP/2 streams of Quorate's peer protocol`,
    ),
    "Make the proxy of every member forward TCP, or use direct peer URLs. No data was changed, so etcd can be started again meanwhile.",
  );
}

export function readMembers({ dataDir }: Config): readonly MemberRecord[] {
  const path = directoriesOf(dataDir).database;
  let database: BoltFileDatabase | undefined;
  try {
    database = new BoltFileDatabase(path);
    return membershipOf(database, path).members;
  } catch (error) {
    // A joining member has no database, and the conversion reports a corrupt one.
    if (error instanceof DatadirError) return [];
    throw error;
  } finally {
    database?.close();
  }
}
