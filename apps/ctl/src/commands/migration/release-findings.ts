import { type EtcdDifference, etcdDifference, etcdDifferences, fixedIn } from "@quorate/common/internal";
import type { Finding } from "./finding.js";

/** The newest minor version of etcd 3 whose clusters Quorate can join. */
const newestMinor = 7;

/** The differences in behaviour between etcd releases that cannot occur while authentication is disabled. */
const needingAuthentication: readonly EtcdDifference[] = [
  etcdDifference.txnReadPermission,
  etcdDifference.nestedPermission,
  etcdDifference.txnPutPermission,
  etcdDifference.rootRevoke,
  etcdDifference.noSpacePermission,
  etcdDifference.tokenIndex,
];

/** Checks the members' etcd releases for known bugs, and for requests that they apply differently from Quorate. */
export function releaseFindings(releases: readonly string[], clusterVersion: string, hasAuth: boolean): Finding[] {
  const sorted = [...new Set(releases)].sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  const newest = sorted.at(-1);
  if (newest === undefined) return [];
  const versions = sorted.flatMap(unsafeRelease);
  const minors = new Set([...sorted, clusterVersion || newest].map((release) => release.split(".", 2).join(".")));
  const summary = `etcd ${sorted.join(", ")}, cluster version ${clusterVersion || "unknown"}`;
  if (minors.size > 1) {
    const message = `${summary}: an upgrade or downgrade is in progress. Upgrade all members to ${newest} first.`;
    versions.push({ check: "versions", result: "unsafe", message, upgrade: newest });
  }
  if (versions.length === 0) versions.push({ check: "versions", result: "ok", message: summary });
  return [...versions, ...etcdDifferences.flatMap((difference) => behaviourFindings(difference, sorted, hasAuth))];
}

function unsafeRelease(release: string): Finding[] {
  const [major = 0, minor = 0, patch = 0] = release.split(".").map((part) => Number.parseInt(part, 10));
  const unsafe = (cause: string, upgrade: string): Finding[] => {
    const message = `etcd ${release} ${cause}. Upgrade to ${upgrade} or later.`;
    return [{ check: "versions", result: "unsafe", message, upgrade }];
  };
  if (major !== 3 || minor > newestMinor) {
    const message = `etcd ${release} is not supported: Quorate joins clusters of 3.4 to 3.${newestMinor}.`;
    return [{ check: "versions", result: "unsafe", message }];
  }
  if (minor < 4) return unsafe("is too old", "3.4.8");
  if (minor === 4 && patch < 8) return unsafe("can count changes of users twice after a restart", "3.4.8");
  if (minor === 5 && patch < 3) return unsafe("can skip log entries after a crash", "3.5.3");
  return [];
}

/** Reports a difference if any of the members' releases, `sorted` from old to new, still has the old behaviour. */
function behaviourFindings(difference: EtcdDifference, sorted: readonly string[], hasAuth: boolean): Finding[] {
  const older = sorted.filter((release) => fixedIn(difference, release) !== undefined);
  const upgrade = older.map((release) => fixedIn(difference, release)).at(-1);
  if (upgrade === undefined) return [];
  const finding = (result: Finding["result"], consequence: string): Finding[] => {
    const message = `In etcd ${older.join(", ")}, ${difference.summary} (changed in ${upgrade}). ${consequence}`;
    return [{ check: "behaviour", result, message, upgrade }];
  };
  if (!hasAuth && needingAuthentication.includes(difference)) {
    return finding("note", "It matters only with authentication.");
  }
  if (older.length < sorted.length) {
    return finding("unsafe", `The members differ in this: upgrade all to ${upgrade} or later.`);
  }
  // "handled" means that Quorate accepts such requests, and applies them as the older release does.
  if (difference.effect === "handled") return finding("note", "Quorate allows for it.");
  return finding(
    "warning",
    "Quorate members refuse such a request, and follow etcd when it arrives through an etcd member.",
  );
}
