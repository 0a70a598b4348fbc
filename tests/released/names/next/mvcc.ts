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
export {
  type KeyPut,
  type LargeCommit,
  type RangeTotals,
  type ReadMemory,
  type RevisionReader,
  type Snapshot,
  type Write,
  type WriteOptions,
  type Written,
  type LargeBatch,
} from "@quorate/mvcc";
