import { createHash } from "node:crypto";
import { readJwtKeys } from "@quorate/auth/internal";
import { formatGoDuration } from "@quorate/common/internal";
import type { AutoCompactionOptions } from "@quorate/core/contract";
import type { Config } from "./config.js";
import type { ReadFile } from "./config-file.js";
import { readKeyFiles, type TokenConfig } from "./token-config.js";

/**
 * The settings that should be equal on all members, because clients would otherwise notice which member they use or
 * which one leads. They are effective values, so that two spellings of one value agree. A diagnosis compares the quota
 * and the backup's settings separately.
 */
export function sharedSettingsOf(config: Config, readFile: ReadFile): Record<string, string> {
  const { raft, limits, bootstrap, maintenance, auth, gates } = config;
  const settings = {
    "heartbeat-interval": raft.heartbeatMs,
    "election-timeout": raft.electionMs,
    "pre-vote": raft.isPreVoteOn,
    "auto-compaction-retention": describeCompaction(maintenance.autoCompaction),
    "max-request-bytes": limits.requestBytesMax,
    "max-txn-ops": limits.txnOperationsMax,
    "watch-progress-notify-interval": formatGoDuration(limits.watchProgressMs),
    "max-learners": bootstrap.learnersMax,
    "strict-reconfig-check": bootstrap.strictReconfigCheck,
    "corrupt-check-time": formatGoDuration(maintenance.corruptCheckMs),
    "client-cert-auth": auth.authenticatesByCertificate,
    "auth-token": describeTokens(auth.tokens, readFile),
    ...(auth.tokens.kind === "simple" && { "auth-token-ttl": auth.tokens.ttlMs / 1000 }),
    ...Object.fromEntries(
      gates.filter(({ name }) => sharedGates.includes(name)).map(({ name, isOn }) => [`feature-gates=${name}`, isOn]),
    ),
  };
  return Object.fromEntries(Object.entries(settings).map(([name, value]) => [name, String(value)]));
}

const sharedGates: readonly string[] = ["CompactHashCheck", "FaultMasking"];

function describeCompaction(compaction: AutoCompactionOptions): string {
  if (compaction.mode === "off") return "off";
  return compaction.mode === "periodic"
    ? formatGoDuration(compaction.retentionMs)
    : `${compaction.retention} revisions`;
}

function describeTokens(tokens: TokenConfig, readFile: ReadFile): string {
  if (tokens.kind !== "jwt") return tokens.kind;
  let key = "unusable";
  try {
    const { verifying } = readJwtKeys(tokens.method, readKeyFiles(tokens.keyFiles, readFile));
    // The key can be a shared secret. Sixteen bits tell keys apart, and are too few to confirm a guess of one.
    key = createHash("sha256").update(verifying).digest("hex").slice(0, 4);
  } catch {
    // The member logs the reason, and keeps using the last good key.
  }
  return `jwt (${tokens.method}, ttl ${formatGoDuration(tokens.ttlMs ?? 0)}, key ${key})`;
}
