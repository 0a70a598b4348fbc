export {
  type DecodedEvent,
  type DecodedRange,
  decodeChange,
  decodeEvents,
  decodeRecord,
  type KeyValue,
  readKey,
  readRange,
} from "@quorate/mvcc";
