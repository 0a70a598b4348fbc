// How Raft's entries, hard state and snapshots are kept in the write-ahead log.
import {
  decodeEntry,
  decodeHardState,
  decodeSnapshotMetadata,
  encodeEntry,
  encodeHardState,
  encodeSnapshotMetadata,
  type PersistRequest,
  type Snapshot,
} from "@quorate/raft";
import type { Recovered, WalBatch, WalSnapshot } from "@quorate/wal";

export function toBatch({ snapshot, entries, hardState, mustSync }: PersistRequest): WalBatch {
  return {
    reset: snapshot && toRecord(snapshot),
    entries: entries.map((entry) => ({ index: entry.index, data: encodeEntry(entry) })),
    state: hardState && encodeHardState(hardState),
    mustSync: mustSync || snapshot !== undefined,
  };
}

export function fromRecovered({ snapshot, entries, state }: Recovered) {
  return {
    snapshot: snapshot && fromRecord(snapshot),
    entries: entries.map(({ data }) => decodeEntry(data)),
    hardState: state && decodeHardState(state),
  };
}

/** The state is small, so the record holds it. A large state belongs in a file that is synced first. */
export function toRecord(snapshot: Snapshot): WalSnapshot {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(snapshot.data.length);
  return { index: snapshot.index, data: Buffer.concat([length, snapshot.data, encodeSnapshotMetadata(snapshot)]) };
}

function fromRecord({ data }: WalSnapshot): Snapshot {
  const end = 4 + Buffer.from(data).readUInt32BE();
  return { ...decodeSnapshotMetadata(data.subarray(end)), data: data.subarray(4, end) };
}
