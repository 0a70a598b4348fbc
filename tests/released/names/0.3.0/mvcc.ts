export {
  isInconsistent,
  isProbableBug,
} from "@quorate/mvcc";
export type {
  HistorySearch,
  HistorySearchLimits,
} from "@quorate/mvcc";
export {
  type KeyUsage,
  type PrefixUsage,
  type UsageQuery,
  type UsageRecord,
  type UsageReport,
  UsageTally,
  type UsageOptions,
} from "@quorate/mvcc";
export type {
  LiveBackup,
  PieceSink,
  RangePiece,
} from "@quorate/mvcc";
export { isMountPoint } from "@quorate/mvcc";
