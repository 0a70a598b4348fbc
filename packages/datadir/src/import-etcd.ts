import type { Clock, ClusterId, Logger, MemberId, Revision } from "@quorate/common";
import { writeOrigin } from "./data-origin.js";
import { makeMember } from "./make-member.js";
import { StoppedEtcd } from "./stopped-etcd.js";

/** The directories of the stopped etcd member, and those of the new Quorate member. */
export type ImportOptions = Readonly<{
  from: Readonly<{ dataDir: string; walDir: string | undefined }>;
  to: Readonly<{ dataDir: string; walDir: string | undefined }>;
  /** If true, data of the v2 API is skipped with a warning. Otherwise it makes the import fail. */
  skipsV2Keys?: boolean | undefined;
  /** Called periodically with the number of records copied. */
  onProgress?: ((changes: number) => void) | undefined;
}>;

/** A summary of the imported member. */
export type ImportResult = Readonly<{
  member: MemberId;
  cluster: ClusterId;
  /** The database's revision. Entries that are only in the log are applied at the first start. */
  revision: Revision;
  entriesInLog: number;
}>;

/**
 * Creates a Quorate member from the data directory of a stopped etcd member, 3.4 to 3.7, with the same IDs, revisions,
 * leases, users and log position. Entries that etcd had not applied are copied to the new log, and applied at the first
 * start. The old directory is not changed.
 * @throws DatadirError, MvccError, WalError; no member is created then.
 */
export async function importEtcd(
  options: ImportOptions,
  ports: { clock: Clock; logger: Logger },
): Promise<ImportResult> {
  using etcd = new StoppedEtcd(options.from, { isMigration: false, skipsV2Keys: options.skipsV2Keys }, ports);
  return await makeMember(options.to, ports, async (target) => {
    const imported = await etcd.writeTo(target, (changes) => options.onProgress?.(changes));
    // An origin record without a snapshot says that the data was imported, so the members compare it.
    writeOrigin(target.database, {});
    return imported;
  });
}
