import type { ClusterId, MemberId } from "@quorate/common";
import { messageOf } from "@quorate/common/internal";
import type { MemberRecord } from "@quorate/datadir";
import type { LogLine } from "../../../config/log-line.js";
import type { PeerResponse } from "./peer-get.js";

/** A running cluster as the member at `url` describes it. */
export type RemoteCluster = Readonly<{ cluster: ClusterId; members: readonly MemberRecord[]; url: string }>;

/** The versions that the member at `url` reports. */
export type RemoteVersion = Readonly<{
  member: MemberId;
  url: string;
  server: string | undefined;
  cluster: string | undefined;
  /** False for etcd. */
  isQuorate: boolean;
  /** The member runs Quorate, and its cluster's migration from etcd is not finished. */
  isMigrating: boolean;
}>;

/** Sends a GET for a path below a peer URL. @throws if there is no successful response. */
export type HttpGet = (url: string) => Promise<PeerResponse>;

/** The oldest and newest cluster versions that this server supports, as 1000 * major + minor. */
const versions = { min: 3000, max: 3007 };

/**
 * Fetches the member list from the first URL that provides one.
 * @returns undefined if none does. A warning for each failure is appended to `lines`.
 * @see etcd 3.7.1, getClusterFromRemotePeers.
 */
export async function fetchCluster(
  urls: readonly string[],
  httpGet: HttpGet,
  lines: LogLine[],
): Promise<RemoteCluster | undefined> {
  for (const url of urls) {
    const address = `${url}/members`;
    try {
      const response = await httpGet(address);
      if (!isJson(response.body)) {
        const fields = { address, error: "the response is not JSON" };
        lines.push({ level: "warn", message: "failed to unmarshal cluster response", fields });
      }
      const id = response.header("x-etcd-cluster-id") ?? "";
      if (!/^[0-9a-f]{1,16}$/.test(id)) {
        const fields = { address, header: id };
        lines.push({ level: "warn", message: "failed to parse cluster ID", fields });
        continue;
      }
      const members = readMembers(response.body);
      // A member that does not know the configuration yet returns an empty list.
      if (members.length > 0) return { cluster: BigInt(`0x${id}`) as ClusterId, members, url };
    } catch (error) {
      lines.push({
        level: "warn",
        message: "failed to get cluster response",
        fields: { address, error: messageOf(error) },
      });
    }
  }
  return undefined;
}

/** How often a joining member asks peers that do not answer in time. */
export const timeoutAttemptsMax = 5;

/** Whether a request failed because its time was up. */
export function isTimeout(error: unknown): boolean {
  return error instanceof Error && (error.name === "TimeoutError" || isTimeout(error.cause));
}

/** Repeats a round of requests that had no result because a peer timed out. Other failures are final. */
export async function retryTimeouts<T>(
  httpGet: HttpGet,
  round: (httpGet: HttpGet) => Promise<T>,
  hasResult: (found: T) => boolean,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    let hasTimedOut = false;
    const found = await round((url) =>
      httpGet(url).catch((error: unknown) => {
        hasTimedOut ||= isTimeout(error);
        throw error;
      }),
    );
    if (hasResult(found) || !hasTimedOut || attempt === timeoutAttemptsMax) return found;
  }
}

/** Fetches the versions of all members in parallel. A warning for each failure is appended to `lines`. */
export async function fetchVersions(
  members: readonly Pick<MemberRecord, "id" | "peerURLs">[],
  httpGet: HttpGet,
  lines: LogLine[],
): Promise<readonly RemoteVersion[]> {
  const remoteVersions = await Promise.all(members.map((member) => fetchVersion(member, httpGet, lines)));
  return remoteVersions.filter((version) => version !== undefined);
}

export const hasClusterVersion = ({ cluster }: RemoteVersion): boolean => versionNumberOf(cluster) !== undefined;

/** Whether this server may join: at least one member must report a cluster version, and all reported ones must be supported. */
export function isCompatible(remoteVersions: readonly RemoteVersion[], lines: LogLine[]): boolean {
  for (const { member, cluster } of remoteVersions) {
    const versionNumber = versionNumberOf(cluster);
    const fields = { "remote-member-id": member.toString(16), "remote-member-cluster-version": cluster };
    if (versionNumber === undefined)
      lines.push({ level: "warn", message: "failed to parse cluster version of remote member", fields });
    if (versionNumber === undefined || (versionNumber >= versions.min && versionNumber <= versions.max)) continue;
    const message = `cluster version of remote member is not compatible; too ${versionNumber < versions.min ? "low" : "high"}`;
    lines.push({ level: "warn", message, fields });
    return false;
  }
  return remoteVersions.some(hasClusterVersion);
}

async function fetchVersion(
  member: Pick<MemberRecord, "id" | "peerURLs">,
  httpGet: HttpGet,
  lines: LogLine[],
): Promise<RemoteVersion | undefined> {
  for (const url of member.peerURLs) {
    const address = `${url}/version`;
    try {
      const response = await httpGet(address);
      const parsed = JSON.parse(response.body) as { etcdserver?: string; etcdcluster?: string; migrating?: boolean };
      const isMigrating = parsed.migrating === true;
      const isQuorate = isMigrating || response.header("x-quorate-server") !== undefined;
      const versions = { server: parsed.etcdserver, cluster: parsed.etcdcluster };
      return { member: member.id, url, ...versions, isQuorate, isMigrating };
    } catch (error) {
      const fields = { address, "remote-member-id": member.id.toString(16), error: messageOf(error) };
      const cause = error instanceof SyntaxError ? "failed to unmarshal response" : "failed to reach the peer URL";
      for (const message of [cause, "failed to get version"]) lines.push({ level: "warn", message, fields });
    }
  }
  return undefined;
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

function versionNumberOf(version: string | undefined): number | undefined {
  const found = /^(\d{1,3})\.(\d{1,3})\./.exec(version ?? "");
  return found === null ? undefined : Number(found[1]) * 1000 + Number(found[2]);
}

/** Reads the list of members of a peer. Ids are numbers of 64 bits, which JSON.parse would round. */
function readMembers(body: string): readonly MemberRecord[] {
  const quoted = body.replaceAll(/"id":\s*(\d+)/g, '"id":"$1"');
  const parsed = JSON.parse(quoted) as readonly Partial<Omit<MemberRecord, "id"> & { id: string }>[];
  return parsed.map(({ id = "0", name = "", peerURLs, clientURLs, isLearner = false }) => {
    return { id: BigInt(id) as MemberId, name, peerURLs: peerURLs ?? [], clientURLs: clientURLs ?? [], isLearner };
  });
}

/** Formats a cluster as Go prints etcd's struct, for error messages. */
export function describeRemote({ cluster, members }: RemoteCluster): string {
  const texts = members.map((member) => {
    const raft = `{PeerURLs:[${member.peerURLs.join(" ")}] IsLearner:${member.isLearner}}`;
    const attributes = `{Name:${member.name} ClientURLs:[${member.clientURLs.join(" ")}]}`;
    return `&{ID:${member.id.toString(16)} RaftAttributes:${raft} Attributes:${attributes}}`;
  });
  return `{ClusterID:${cluster.toString(16)} Members:[${texts.join(" ")}] RemovedMemberIDs:[]}`;
}
