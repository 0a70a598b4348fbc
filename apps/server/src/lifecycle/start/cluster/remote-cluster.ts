import type { ClusterId, MemberId } from "@quorate/common";
import type { MemberRecord } from "@quorate/datadir";
import type { LogLine } from "../../../config/log-line.js";
import type { PeerAnswer } from "./ask-peer.js";

/** A running cluster as the member at `url` describes it. */
export type RemoteCluster = Readonly<{ cluster: ClusterId; members: readonly MemberRecord[]; url: string }>;

/** What the member at `url` says about its versions. */
export type RemoteVersion = Readonly<{
  member: MemberId;
  url: string;
  server: string | undefined;
  cluster: string | undefined;
  /** False for etcd, and for the first release of Quorate. */
  isQuorate: boolean;
  isMigrating: boolean;
  /** The format of its database, if it says. */
  dataFormat?: string | undefined;
}>;

/** Asks a peer with a GET for a path of its peer URL. @throws when there is no answer. */
export type AskUrl = (url: string) => Promise<PeerAnswer>;

/** The oldest and the newest version of a cluster that this server can be in. */
const versions = { min: 3000, max: 3007 };

/**
 * Asks one URL after the other who the members of its cluster are.
 * @returns undefined when nobody can tell. `lines` say who could not.
 * @see etcd 3.7.1, getClusterFromRemotePeers.
 */
export async function fetchCluster(
  urls: readonly string[],
  ask: AskUrl,
  lines: LogLine[],
): Promise<RemoteCluster | undefined> {
  for (const url of urls) {
    const address = `${url}/members`;
    try {
      const answer = await ask(address);
      if (!isJson(answer.body)) {
        const fields = { address, error: "the response is not JSON" };
        lines.push({ level: "warn", message: "failed to unmarshal cluster response", fields });
      }
      const id = answer.header("x-etcd-cluster-id") ?? "";
      if (!/^[0-9a-f]{1,16}$/.test(id)) {
        const fields = { address, header: id };
        lines.push({ level: "warn", message: "failed to parse cluster ID", fields });
        continue;
      }
      const members = readMembers(answer.body);
      // An empty list is the answer of a member that knows nothing itself.
      if (members.length > 0) return { cluster: BigInt(`0x${id}`) as ClusterId, members, url };
    } catch (error) {
      lines.push({
        level: "warn",
        message: "failed to get cluster response",
        fields: { address, error: textOf(error) },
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

/** Repeats a round of requests that had no result while a peer was slow. A refusal is final. */
export async function retryTimeouts<T>(
  ask: AskUrl,
  round: (ask: AskUrl) => Promise<T>,
  hasResult: (found: T) => boolean,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    let hasTimedOut = false;
    const found = await round((url) =>
      ask(url).catch((error: unknown) => {
        hasTimedOut ||= isTimeout(error);
        throw error;
      }),
    );
    if (hasResult(found) || !hasTimedOut || attempt === timeoutAttemptsMax) return found;
  }
}

/** Asks members for their versions, all at once. `lines` say who did not answer. */
export async function fetchVersions(
  members: readonly Pick<MemberRecord, "id" | "peerURLs">[],
  ask: AskUrl,
  lines: LogLine[],
): Promise<readonly RemoteVersion[]> {
  const told = await Promise.all(members.map((member) => fetchVersion(member, ask, lines)));
  return told.filter((version) => version !== undefined);
}

/** Whether the member has told a cluster version. */
export const isDecided = ({ cluster }: RemoteVersion): boolean => rankOf(cluster) !== undefined;

/** A member with format 2 has heard from all members that they accept it. */
export const hasFormat2 = (told: readonly RemoteVersion[]): boolean =>
  told.some(({ dataFormat }) => dataFormat === "2");

/** Whether a server of this version may join the cluster: at least one member must have told a version, and none one that does not fit. */
export function isCompatible(told: readonly RemoteVersion[], lines: LogLine[]): boolean {
  for (const { member, cluster } of told) {
    const rank = rankOf(cluster);
    const fields = { "remote-member-id": member.toString(16), "remote-member-cluster-version": cluster };
    if (rank === undefined)
      lines.push({ level: "warn", message: "failed to parse cluster version of remote member", fields });
    if (rank === undefined || (rank >= versions.min && rank <= versions.max)) continue;
    const message = `cluster version of remote member is not compatible; too ${rank < versions.min ? "low" : "high"}`;
    lines.push({ level: "warn", message, fields });
    return false;
  }
  return told.some(isDecided);
}

async function fetchVersion(
  member: Pick<MemberRecord, "id" | "peerURLs">,
  ask: AskUrl,
  lines: LogLine[],
): Promise<RemoteVersion | undefined> {
  for (const url of member.peerURLs) {
    const address = `${url}/version`;
    try {
      const answer = await ask(address);
      const read = JSON.parse(answer.body) as { etcdserver?: string; etcdcluster?: string; migrating?: boolean };
      const isMigrating = read.migrating === true;
      const isQuorate = isMigrating || answer.header("x-quorate-server") !== undefined;
      const dataFormat = answer.header("x-quorate-data-format");
      const versions = { server: read.etcdserver, cluster: read.etcdcluster, dataFormat };
      return { member: member.id, url, ...versions, isQuorate, isMigrating };
    } catch (error) {
      const fields = { address, "remote-member-id": member.id.toString(16), error: textOf(error) };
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

function rankOf(version: string | undefined): number | undefined {
  const found = /^(\d{1,3})\.(\d{1,3})\./.exec(version ?? "");
  return found === null ? undefined : Number(found[1]) * 1000 + Number(found[2]);
}

/** Reads the list of members of a peer. Ids are numbers of 64 bits, which JSON.parse would round. */
function readMembers(body: string): readonly MemberRecord[] {
  const quoted = body.replaceAll(/"id":\s*(\d+)/g, '"id":"$1"');
  const read = JSON.parse(quoted) as readonly Partial<Omit<MemberRecord, "id"> & { id: string }>[];
  return read.map(({ id = "0", name = "", peerURLs, clientURLs, isLearner = false }) => {
    return { id: BigInt(id) as MemberId, name, peerURLs: peerURLs ?? [], clientURLs: clientURLs ?? [], isLearner };
  });
}

/** A cluster as it stands in messages: Go's form of the structure. */
export function describeRemote({ cluster, members }: RemoteCluster): string {
  const texts = members.map((member) => {
    const raft = `{PeerURLs:[${member.peerURLs.join(" ")}] IsLearner:${member.isLearner}}`;
    const attributes = `{Name:${member.name} ClientURLs:[${member.clientURLs.join(" ")}]}`;
    return `&{ID:${member.id.toString(16)} RaftAttributes:${raft} Attributes:${attributes}}`;
  });
  return `{ClusterID:${cluster.toString(16)} Members:[${texts.join(" ")}] RemovedMemberIDs:[]}`;
}

function textOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
