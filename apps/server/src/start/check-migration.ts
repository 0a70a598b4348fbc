import { BoltFileDatabase, DatadirError, directoriesOf } from "@quorate/datadir";
import type { ListenerPorts } from "@quorate/transport";
import type { Config } from "../config/config.js";
import { bootstrapFailed, type StartFailure, withAdvice } from "../failure/start-failure.js";
import { checkGeneratedCertificate } from "../listen/generated-peer-certificate.js";
import { probePeerPaths } from "./cluster/probe-peer-path.js";

/**
 * Checks that Quorate members will be able to call this one, before it converts etcd's directory or joins etcd's
 * cluster. etcd members use another protocol, so a fault would otherwise show only when the last of them is gone.
 */
export async function checkMigration(config: Config, ports: ListenerPorts): Promise<StartFailure | undefined> {
  if (isOnlyMember(config)) return undefined;
  const failure = checkGeneratedCertificate(config);
  if (failure !== undefined) return failure;
  const paths = await probePeerPaths(config, ports);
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

function isOnlyMember({ dataDir }: Config): boolean {
  let database: BoltFileDatabase | undefined;
  try {
    database = new BoltFileDatabase(directoriesOf(dataDir).database);
    return [...database.entries("members")].length === 1;
  } catch (error) {
    // A joining member has no database, and the conversion reports a corrupt one.
    if (error instanceof DatadirError) return false;
    throw error;
  } finally {
    database?.close();
  }
}
