// The options that describe a member of a new cluster, for every command that restores one.
import type { Logger, MemberId } from "@quorate/common";
import { lookUpAddresses } from "@quorate/common/internal";
import { type Identity, identityOf, type MemberRecord } from "@quorate/datadir";
import {
  describeMismatch,
  findMissingLocalError,
  parseInitialCluster,
  parseUrls,
  findDuplicateUrlError,
  describeUrlDifference,
} from "@quorate/datadir/internal";
import { CommandFailure } from "../command-failure.js";
import { badArguments } from "../commands/message-forms.js";
import type { restoreSpec } from "../commands/offline-commands.js";
import { ExitCode } from "../exit-codes.js";
import type { FlagValues } from "../cli/flag-table.js";

export type MemberFlags = FlagValues<typeof restoreSpec.flags>;

/** Revisions must stay below 2^53. Half of that range is reserved for the snapshot's revision and for future writes. */
const bumpMax = 2 ** 52;

/** @throws CommandFailure */
export function revisionBumpOf(flags: MemberFlags): number {
  const bump = Number(flags["bump-revision"]);
  if (bump > 0 !== flags["mark-compacted"]) {
    throw badArguments("--mark-compacted required if --revision-bump > 0");
  }
  if (bump > bumpMax) throw badArguments(`--bump-revision must not exceed ${bumpMax}`);
  return bump;
}

export const targetDirectoriesOf = (flags: MemberFlags) => ({
  dataDir: flags["data-dir"] === "" ? `${flags.name}.etcd` : flags["data-dir"],
  walDir: flags["wal-dir"] === "" ? undefined : flags["wal-dir"],
});

export const memberRecordOf = ({ id, name, peerUrls }: Identity["members"][number]): MemberRecord => ({
  id: id as MemberId,
  name,
  peerURLs: peerUrls,
  clientURLs: [],
  isLearner: false,
});

/** Derives the member and cluster IDs from the flags, as a bootstrap would. @throws CommandFailure */
export async function deriveIdentity(
  flags: Readonly<Record<"name" | "initial-cluster" | "initial-cluster-token" | "initial-advertise-peer-urls", string>>,
  log: Logger,
): Promise<Identity> {
  const cluster = parseInitialCluster(flags["initial-cluster"]);
  if (typeof cluster === "string") throw new CommandFailure(ExitCode.Error, cluster);
  const advertised = parseUrls(flags["initial-advertise-peer-urls"].split(","));
  if (advertised.kind === "invalid") throw new CommandFailure(ExitCode.Error, advertised.reason);
  const { name } = flags;
  const missing = findMissingLocalError(cluster, name);
  if (missing !== undefined) throw new CommandFailure(ExitCode.Error, missing);
  // This member's peer URLs in --initial-cluster, which must match the advertised ones.
  const listed = cluster.get(name) ?? [];
  const texts = (urls: typeof listed): string[] => urls.map(({ text }) => text);
  const difference = await describeUrlDifference(texts(advertised.urls), texts(listed), async (host) => {
    if (host === "localhost") return host; // As in etcd, "localhost" is not resolved.
    const addresses = await lookUpAddresses(host);
    const url = [...advertised.urls, ...listed].find((one) => one.host === host)?.text;
    log.info("resolved URL Host", { url, host, "resolved-addr": addresses[0] });
    return addresses;
  });
  const problem =
    describeMismatch({ name, listed, advertised: advertised.urls }, difference) ?? findDuplicateUrlError(cluster);
  if (problem !== undefined) throw new CommandFailure(ExitCode.Error, problem);
  return identityOf(cluster, flags["initial-cluster-token"], name) as Identity;
}
