import { createHash } from "node:crypto";
import type { ClusterId, MemberId } from "@quorate/common";
import { joinUrls, type MemberUrl, parseUrls } from "./member-url.js";
import { memberIdOf } from "./member-id.js";

/** The initial members by name, in the order of `--initial-cluster`, each with its sorted peer URLs. */
export type InitialCluster = ReadonlyMap<string, readonly MemberUrl[]>;

/** A member with which the cluster is bootstrapped. */
export type InitialMember = Readonly<{ id: MemberId; name: string; peerUrls: readonly string[] }>;

/** The IDs of a new member and its cluster, and all initial members, sorted by ID. */
export type Identity = Readonly<{ member: MemberId; cluster: ClusterId; members: readonly InitialMember[] }>;

/** Reads `name=url,name=url,...`, with spaces around each part; a name may come more than once. @returns the reason when it cannot be read. */
export function parseInitialCluster(text: string): InitialCluster | string {
  const texts = new Map<string, string[]>();
  for (const part of text.split(",")) {
    if (part.trim() === "") continue;
    const equals = part.indexOf("=");
    const name = (equals < 0 ? part : part.slice(0, equals)).trim();
    texts.getOrInsert(name, []).push(equals < 0 ? "" : part.slice(equals + 1));
  }
  const cluster = new Map<string, readonly MemberUrl[]>();
  for (const [name, urls] of texts) {
    const parsed = parseUrls(urls);
    if (parsed.kind === "invalid") return parsed.reason;
    cluster.set(name, parsed.urls);
  }
  return cluster;
}

/** The `--initial-cluster` value for a single member: `name=url` for each of its peer URLs. */
export function singleMemberCluster(name: string, urls: readonly MemberUrl[]): string {
  return urls.map((url) => `${name === "" ? "default" : name}=${url.text}`).join(",");
}

/** Formats the cluster for error messages, sorted. */
export function describeCluster(cluster: InitialCluster): string {
  return [...cluster]
    .flatMap(([name, urls]) => urls.map((url) => `${name}=${url.text}`))
    .sort()
    .join(",");
}

/**
 * The ID of a cluster: the first eight bytes of SHA-1 over the ascending IDs of its initial members, eight bytes each.
 */
export function clusterIdOf(members: readonly MemberId[]): ClusterId {
  const bytes = Buffer.alloc(members.length * 8);
  const ascending = [...members].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
  for (const [index, id] of ascending.entries()) bytes.writeBigUInt64BE(id, index * 8);
  return firstEightBytes(bytes) as ClusterId;
}

/** Derives the IDs of a new cluster and its members. @param local this member's name, which must be among them. */
export function identityOf(cluster: InitialCluster, token: string, local: string): Identity | undefined {
  const members = [...cluster].map(([name, urls]) => {
    const peerUrls = urls.map((url) => url.text);
    return { id: memberIdOf(peerUrls, token), name, peerUrls };
  });
  const self = members.find((member) => member.name === local);
  if (self === undefined) return undefined;
  members.sort((a, b) => (a.id < b.id ? -1 : 1));
  return { member: self.id, cluster: clusterIdOf(members.map((member) => member.id)), members };
}

function firstEightBytes(bytes: Uint8Array): bigint {
  return createHash("sha1").update(bytes).digest().readBigUInt64BE(0);
}

/** Returns etcd's error message if this member is not among the initial members. */
export function findMissingLocalError(cluster: InitialCluster, local: string): string | undefined {
  if (cluster.has(local)) return undefined;
  return `couldn't find local name ${JSON.stringify(local)} in the initial cluster configuration`;
}

/** Returns etcd's error message if a peer URL occurs twice. */
export function findDuplicateUrlError(cluster: InitialCluster): string | undefined {
  const urls = [...cluster.values()].flat().map((url) => url.text);
  return new Set(urls).size < urls.length ? `initial cluster ${describeCluster(cluster)} has duplicate url` : undefined;
}

/**
 * Says how the URLs of this member in the cluster differ from the ones it advertises, when they do.
 * @param differenceReason why they are not equal after names have been resolved; undefined when they are.
 * @param ours this member's name and peer URLs: `listed` in `--initial-cluster`, and `advertised` by its own flag.
 */
export function describeMismatch(
  ours: Readonly<{ name: string; listed: readonly MemberUrl[]; advertised: readonly MemberUrl[] }>,
  differenceReason: string | undefined,
): string | undefined {
  if (differenceReason === undefined) return undefined;
  const { name, listed, advertised } = ours;
  const texts = (urls: readonly MemberUrl[]): readonly string[] => [...new Set(urls.map((url) => url.text))];
  const notAdvertised = texts(listed).filter((url) => !texts(advertised).includes(url));
  if (notAdvertised.length > 0) {
    const missing = notAdvertised.map((url) => `${name}=${url}`).join(",");
    return `--initial-cluster has ${missing} but missing from --initial-advertise-peer-urls=${joinUrls(advertised)} (${differenceReason})`;
  }
  const notListed = texts(advertised).filter((url) => !texts(listed).includes(url));
  const cluster = describeCluster(new Map([[name, advertised]]));
  if (notListed.length > 0) {
    return `--initial-advertise-peer-urls has ${notListed.join(",")} but missing from --initial-cluster=${cluster}`;
  }
  return `failed to resolve ${joinUrls(advertised)} to match --initial-cluster=${cluster} (${differenceReason})`;
}
