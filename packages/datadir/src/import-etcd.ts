import type { Clock, ClusterId, Logger, MemberId, Revision } from "@quorate/common";
import { writeOrigin } from "./data-origin.js";
import { makeMember } from "./make-member.js";
import { StoppedEtcd } from "./stopped-etcd.js";

/** Where a stopped member of etcd is, and where ours is made. */
export type ImportOptions = Readonly<{
  from: Readonly<{ dataDir: string; walDir: string | undefined }>;
  to: Readonly<{ dataDir: string; walDir: string | undefined }>;
  /** True: data of the v2 API is left behind with a warning. Otherwise it is a reason to refuse. */
  skipsV2Keys?: boolean | undefined;
  /** Hears now and then how many changes have been copied. */
  onProgress?: ((changes: number) => void) | undefined;
}>;

/** What was taken over. */
export type ImportResult = Readonly<{
  member: MemberId;
  cluster: ClusterId;
  /** Of the database; entries that only the log has come on top at the first start. */
  revision: Revision;
  entriesInLog: number;
}>;

/**
 * Makes a member of ours from the data directory of a stopped member of etcd, 3.4 to 3.7: the same
 * ids, revisions, leases, users and place in the log. What its log has beyond its database goes
 * into the new log and is applied at the first start. Nothing in the old directory changes.
 * @throws DatadirError, MvccError, WalError; there is no new member then.
 */
export async function importEtcd(
  options: ImportOptions,
  ports: { clock: Clock; logger: Logger },
): Promise<ImportResult> {
  const etcd = new StoppedEtcd(options.from, { isMigration: false, skipsV2Keys: options.skipsV2Keys }, ports);
  try {
    return await makeMember(options.to, ports, async (target) => {
      const imported = await etcd.writeTo(target, (changes) => options.onProgress?.(changes));
      writeOrigin(target.database, {});
      return imported;
    });
  } finally {
    etcd.close();
  }
}
