import { type Clock, type ClusterId, type Logger, type MemberId, silentMeter } from "@quorate/common";
import { Metadata } from "@quorate/proto";
import { encodeEntry, encodeHardState, type Entry, type HardState } from "@quorate/raft";
import { openWal } from "@quorate/wal";
import { RealDisk } from "@quorate/wal/internal";
import { encodeMark, type LogMark } from "./snapshot-record.js";
import { directoriesOf } from "./member-files/layout.js";

/** The paths of a member's database file and WAL directory. */
export type MemberPaths = Readonly<{ database: string; log: string }>;

/** The approximate size of one append to the WAL. */
const batchBytesMax = 16 * 1024 * 1024;

/**
 * @param dataDir empty means the working directory, as in etcd's tools.
 * @param walDir the log's own directory; undefined: beside the database.
 */
export function memberPaths(dataDir: string, walDir?: string): MemberPaths {
  const { database, log } = directoriesOf(dataDir, walDir);
  return { database, log };
}

/** The initial content of a new member's WAL. */
export type NewLog = Readonly<{
  member: MemberId;
  cluster: ClusterId;
  /** The last entry that the database contains. Undefined if it contains none. */
  snapshotRecord: LogMark | undefined;
  /** The entries after that one. */
  entries: readonly Entry[];
  hardState: HardState | undefined;
}>;

/** Writes the log of a new member; it is on disk when this resolves. @throws WalError. */
export async function writeLog(directory: string, log: NewLog, ports: { clock: Clock; logger: Logger }): Promise<void> {
  const metadata = Metadata.encode({ NodeID: log.member, ClusterID: log.cluster });
  let failure: Error | undefined;
  const fatal = (error: Error): void => {
    failure ??= error;
    rejectAppend?.(error);
  };
  let rejectAppend: ((error: Error) => void) | undefined;
  const { wal } = await openWal(
    { directory, metadata, lock: false },
    { ...ports, disk: new RealDisk(), meter: silentMeter, fatal },
  );
  const state = log.hardState && encodeHardState(log.hardState);
  /** Only the first append carries this snapshot record, after which the log begins. */
  let reset = log.snapshotRecord && encodeMark(log.snapshotRecord);
  for (const entries of batchesOf(log.entries)) {
    await new Promise<void>((resolve, reject) => {
      rejectAppend = reject;
      const encoded = entries.map((entry) => ({ index: entry.index, data: encodeEntry(entry) }));
      wal.append({ reset, entries: encoded, state, mustSync: true }, resolve);
    });
    reset = undefined;
  }
  await wal.close();
  if (failure !== undefined) throw failure;
}

/** Returns at least one batch, possibly empty, because the snapshot record and the hard state must be written. */
function batchesOf(entries: readonly Entry[]): Entry[][] {
  const batches: Entry[][] = [[]];
  let bytes = 0;
  for (const entry of entries) {
    if (bytes >= batchBytesMax) {
      batches.push([]);
      bytes = 0;
    }
    batches.at(-1)?.push(entry);
    bytes += entry.data.length;
  }
  return batches;
}
