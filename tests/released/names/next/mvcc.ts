export type {
  HistoryReader,
  HistoryRetention,
} from "@quorate/mvcc";
export type {
  CopyOptions,
  CopyPurpose,
} from "@quorate/mvcc";
