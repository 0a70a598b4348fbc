import { CodedError, type LogIndex, type MemberId } from "@quorate/common";
import { receivedPath } from "@quorate/core/snapshot";

/** Why a data directory cannot be used. */
export type RecoverFault =
  /**
   * The WAL has discarded entries that the database has not applied, and no received snapshot at `snapshot` fills the
   * gap.
   */
  | { code: "recover/database-behind-log"; applied: number; firstKept: number; snapshot: string; reason: string }
  /** `lastKept` is 0 when there is no log at all. */
  | { code: "recover/log-behind-database"; applied: number; lastKept: number }
  /** The cluster has seen entries or votes of this member that its WAL lacks. */
  | { code: "recover/log-lost"; reason: string }
  /** The member is the only voter by its own log, but belongs to a larger cluster. */
  | { code: "recover/second-store"; reason: string }
  /** The entry that the database applied last has another term in the log. */
  | { code: "recover/log-of-other-database"; applied: number; appliedTerm: number; logTerm: number }
  /** The database is corrupt, and the WAL no longer has all entries to rebuild it. */
  | { code: "recover/database-damaged"; path: string; reason: string }
  /** The member needs another repair after `repairs` of them within `days`. The file `history` lists them. */
  | { code: "recover/repeated-repairs"; repairs: number; days: number; history: string; reason: string }
  /** The WAL is still empty, and was created for a member that is not one of the initial members ("founders"). */
  | { code: "recover/not-a-founder"; member: MemberId }
  /** The data belongs to this member, whose name and peer URLs are not those of the settings. The ID is hexadecimal. */
  | { code: "recover/other-member"; member: string; name: string; peerURLs: string }
  /** A new cluster cannot be forced from a member that was removed, or has not finished joining. */
  | { code: "recover/not-a-member"; member: MemberId };

/** The log and the database of a data directory do not belong together. */
export class RecoverError extends CodedError<RecoverFault> {}

/** @param base the last entry that the log has dropped. */
export function databaseBehindLog(path: string, { applied, base }: { applied: number; base: LogIndex }): RecoverError {
  const snapshot = receivedPath(path, base);
  const reason = `the log goes on after entry ${base}, the database ends with entry ${applied}, and the snapshot between them is not there`;
  return new RecoverError({ code: "recover/database-behind-log", applied, firstKept: base + 1, snapshot, reason });
}
