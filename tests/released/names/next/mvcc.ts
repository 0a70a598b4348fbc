export {
  type HistoryReader,
  type HistoryRetention,
} from "@quorate/mvcc";
