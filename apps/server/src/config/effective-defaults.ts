import type { SettingName } from "./settings.js";

/** What a setting of 0 means. Times are milliseconds. */
export const effectiveDefaults = {
  "snapshot-count": 10_000,
  "quota-backend-bytes": 2 * 1024 ** 3,
  "backend-batch-interval": 4000,
  "compaction-batch-limit": 1000,
  "watch-progress-notify-interval": 600_000,
  "warning-unary-request-duration": 300,
} as const satisfies Partial<Record<SettingName, number>>;
