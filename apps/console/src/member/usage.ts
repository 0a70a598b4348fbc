// The messages of top.proto, disk_usage.proto and quota.proto, as the JSON gateway writes them.
import { type ByteString, toBase64 } from "@quorate/proto/internal/values";
import type { Connection } from "./connection.js";

/** `share_ppm` is the largest share of a member's time that this load took, in parts per million, at `member_name`. */
export type Load = Readonly<{
  requests?: string;
  received_bytes?: string;
  sent_bytes?: string;
  watchers?: string;
  member_name?: string;
  share_ppm?: number;
}>;

export type MemberLoad = Readonly<{
  member_id: string;
  member_name?: string;
  /** The reason why the member reports no load. */
  not_reporting?: string;
  /** The share of the member's time that clients took, for each 10 seconds of the last 15 minutes, oldest first. */
  timeline_ppm?: readonly number[];
}>;

/** The report of `quoratectl top`: the clients and key prefixes that caused the most load in a period. */
export type Top = Readonly<{
  end_us?: string;
  window_us?: string;
  members?: readonly MemberLoad[];
  clients?: readonly Readonly<{ name?: string; address?: string; user_agent?: string; prefix?: string; load?: Load }>[];
  prefixes?: readonly Readonly<{ prefix?: string; load?: Load }>[];
}>;

export type PrefixUsage = Readonly<{
  prefix?: string;
  keys?: string;
  live_bytes?: string;
  history_bytes?: string;
  /** An estimate of what the live data and the history count against the quota. */
  stored_bytes?: string;
}>;

export type DiskUsage = Readonly<{
  total?: PrefixUsage;
  prefixes?: readonly PrefixUsage[];
  more?: boolean;
  /** Set if there were too many prefixes to rank exactly. One with up to this many stored bytes may be missing. */
  missed_bytes_max?: string;
  largest_keys?: readonly Readonly<{ key?: string; truncated?: boolean; live_bytes?: string }>[];
  quota_bytes?: string;
}>;

/** An absent limit does not apply. While `measuring`, `used_bytes` is an estimate. */
export type PrefixQuota = Readonly<{
  prefix?: string;
  bytes_limit?: string;
  keys_limit?: string;
  used_bytes?: string;
  keys?: string;
  measuring?: boolean;
}>;

export function readQuotas(
  connection: Connection,
  stop: AbortSignal,
): Promise<Readonly<{ quotas?: readonly PrefixQuota[]; warnings?: readonly string[] }>> {
  return connection.call("/quorate/v1/quota/list", {}, { signal: stop, isPoll: true });
}

/** The load in the minute that ended `agoSeconds` ago. */
export function readTop(connection: Connection, agoSeconds: number, stop: AbortSignal): Promise<Top> {
  return connection.call("/quorate/v1/usage/top", { ago_seconds: agoSeconds }, { signal: stop, isPoll: true });
}

export async function readDiskUsage(
  connection: Connection,
  { prefix, limit = 0 }: { prefix: ByteString; limit?: number },
  { stop, onProgress }: { stop: AbortSignal; onProgress(percent: number): void },
): Promise<DiskUsage> {
  const request = { prefix: toBase64(prefix), limit, largest_keys: 5 };
  const responses = connection.stream<{ percent?: number; report?: DiskUsage }>(
    "/quorate/v1/usage/disk",
    [request],
    stop,
  );
  for await (const { percent = 0, report } of responses) {
    if (report !== undefined) return report;
    onProgress(percent);
  }
  throw new Error("the member ended the scan without a report");
}
