// The messages of top.proto and disk_usage.proto, as the JSON gateway writes them.
import { type ByteString, toBase64 } from "../bytes/byte-string.js";
import type { Connection } from "./connection.js";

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
  not_reporting?: string;
  timeline_ppm?: readonly number[];
}>;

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
  stored_bytes?: string;
}>;

export type DiskUsage = Readonly<{
  total?: PrefixUsage;
  prefixes?: readonly PrefixUsage[];
  more?: boolean;
  missed_bytes_max?: string;
  largest_keys?: readonly Readonly<{ key?: string; truncated?: boolean; live_bytes?: string }>[];
  quota_bytes?: string;
}>;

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
