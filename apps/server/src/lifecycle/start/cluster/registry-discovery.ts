import { posix } from "node:path";
import type { Clock, Logger, MemberId } from "@quorate/common";
import { formatGoDuration, messageOf } from "@quorate/common/internal";
import { singleMemberCluster, type MemberUrl, parseInitialCluster } from "@quorate/datadir/internal";
import { hidden } from "../../../config/secrets.js";

/** One key of a registry. */
export type RegistryEntry = Readonly<{ key: string; value: string; createRevision: bigint }>;

/**
 * etcd's v3 discovery service: another cluster, in which the initial members of this one register their peer URLs. Any
 * call may fail. A `PermanentDiscoveryError` means that a retry cannot help.
 */
export interface Registry {
  read(key: string): Promise<string | undefined>;
  /** The keys with a prefix, and the revision of that read. */
  list(prefix: string): Promise<Readonly<{ entries: readonly RegistryEntry[]; revision: bigint }>>;
  write(key: string, value: string): Promise<void>;
  /** Resolves when something below the prefix was written at this revision or later. */
  changed(prefix: string, fromRevision: bigint): Promise<void>;
  close(): void;
}

/** A failure of discovery that is not retried. */
export class PermanentDiscoveryError extends Error {
  override readonly name = "RegistryRefusal";
}

/** The member that registers itself. */
export type InitialMember = Readonly<{ id: MemberId; name: string; advertised: readonly MemberUrl[] }>;

export type RegistryPorts = Readonly<{ registry: Registry; clock: Clock; logger: Logger }>;

/** The configured cluster size, and the members that had registered at `revision`, in the order of registration. */
type State = Readonly<{ size: number; members: readonly RegistryEntry[]; revision: bigint }>;

/** With the backoff below, this many retries take a day. */
const retriesMax = 343;
const firstPauseMs = 2000;
const pauseMaxMs = 256_000;

/**
 * Registers this member, and waits until the configured number of members have registered.
 * @returns the first members to register, in the format of `--initial-cluster`.
 * @throws PermanentDiscoveryError if the token has no cluster, or its cluster is full.
 * @see etcd 3.7.1, v3discovery.JoinCluster.
 */
export async function joinByRegistry(token: string, self: InitialMember, ports: RegistryPorts): Promise<string> {
  const { registry, logger } = ports;
  const root = posix.join("/_etcd/registry", token);
  const prefix = `${posix.join(root, "members")}/`;
  const ownKey = `${prefix}${self.id.toString(16)}`;
  const ownValue = singleMemberCluster(self.name, self.advertised);
  const readState = async (): Promise<State> => {
    const text = await registry.read(posix.join(root, "_config/size"));
    const { entries, revision } = await registry.list(prefix);
    return {
      size: sizeOf(text),
      members: entries.filter((entry) => isMember(entry, logger)).sort(byCreateRevision),
      revision,
    };
  };
  for (let loggedCount = -1; ;) {
    const { size, members, revision } = await withRetries("cluster status check", readState, ports);
    const position = members.findIndex(({ key }) => key === ownKey);
    const initialMembers = members.slice(0, size);
    if (initialMembers.length === size && (position === -1 || position >= size)) {
      throw new PermanentDiscoveryError("discovery: cluster is full");
    }
    rejectDuplicateName(initialMembers, { key: ownKey, value: ownValue });
    if (members[position]?.value !== ownValue) {
      await withRetries("register member itself", () => registry.write(ownKey, ownValue), ports);
      logger.info("register member itself successfully", { memberKey: withoutToken(ownKey), memberInfo: ownValue });
      continue;
    }
    const counts = { clusterSize: size, "found-peers": members.length };
    if (initialMembers.length === size) {
      logger.info("found all needed peers from discovery service", counts);
      return clusterOf(initialMembers);
    }
    if (members.length !== loggedCount) logger.info("waiting for peers from discovery service", counts);
    loggedCount = members.length;
    await withRetries("wait for peers", () => registry.changed(prefix, revision + 1n), ports);
  }
}

/** A member's key as the log may show it. */
function withoutToken(key: string): string {
  return `/_etcd/registry/${hidden}/members/${posix.basename(key)}`;
}

function sizeOf(text: string | undefined): number {
  if (text === undefined) throw new PermanentDiscoveryError("discovery: size key not found");
  const size = /^\+?\d+$/.test(text) ? Number(text) : 0;
  if (size === 0 || !Number.isSafeInteger(size)) throw new PermanentDiscoveryError("discovery: size key is bad");
  return size;
}

function isMember({ key, value }: RegistryEntry, logger: Logger): boolean {
  if (value.includes("=")) return true;
  logger.warn("invalid peer info returned from discovery service", { memberKey: withoutToken(key), memberInfo: value });
  return false;
}

function byCreateRevision(a: RegistryEntry, b: RegistryEntry): number {
  return a.createRevision < b.createRevision ? -1 : 1;
}

/**
 * Two members with one name would be parsed as one member with two URLs, and their cluster would never get a quorum.
 */
function rejectDuplicateName(
  initialMembers: readonly RegistryEntry[],
  own: Readonly<{ key: string; value: string }>,
): void {
  const keys = new Map<string, string>();
  for (const { key, value } of [own, ...initialMembers.filter((initialMember) => initialMember.key !== own.key)]) {
    const name = value.slice(0, value.indexOf("="));
    const other = keys.get(name);
    if (other !== undefined) {
      throw new PermanentDiscoveryError(
        `discovery: two members have the name ${JSON.stringify(name)}: ${withoutToken(other)} and ${withoutToken(key)}`,
      );
    }
    keys.set(name, key);
  }
}

function clusterOf(initialMembers: readonly RegistryEntry[]): string {
  const cluster = initialMembers.map(({ value }) => value.trim()).join(",");
  const parsed = parseInitialCluster(cluster);
  if (typeof parsed === "string") throw new PermanentDiscoveryError(`discovery: invalid peer URL: ${parsed}`);
  return cluster;
}

/** Retries a step with exponential backoff while the discovery service is unreachable. */
async function withRetries<Result>(
  reason: string,
  step: () => Promise<Result>,
  { clock, logger }: RegistryPorts,
): Promise<Result> {
  for (let retries = 0; ; retries++) {
    try {
      return await step();
    } catch (error) {
      if (error instanceof PermanentDiscoveryError) throw error;
      const cause = messageOf(error);
      if (retries === retriesMax)
        throw new PermanentDiscoveryError(`discovery: too many retries: ${cause}`, { cause: error });
      const pauseMs = Math.min(firstPauseMs * 2 ** retries, pauseMaxMs);
      const fields = { reason, backoff: formatGoDuration(pauseMs), error: cause };
      logger.warn("retry connecting to discovery service", fields);
      await new Promise<void>((resolve) => void clock.after(pauseMs, resolve));
    }
  }
}
