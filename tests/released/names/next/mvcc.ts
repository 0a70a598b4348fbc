export {
  isInconsistent,
  isProbableBug,
} from "@quorate/mvcc";
export {
  type HistorySearch,
  type HistorySearchLimits,
} from "@quorate/mvcc";
