export {
  type ScannedBatch,
  scanEntries,
  type ScanPlace,
} from "@quorate/wal";
