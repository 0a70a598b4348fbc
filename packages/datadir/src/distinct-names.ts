import { isUtf8 } from "node:buffer";
import { quoteGoBytes } from "@quorate/common/internal";
import { DatadirError } from "./datadir-error.js";
import type { EtcdDatabase } from "./etcd-database.js";

const buckets = { user: "authUsers", role: "authRoles" } as const;

/**
 * etcd before 3.7 accepts names that are not UTF-8. Quorate reads their stray bytes as U+FFFD, which must not merge two
 * users or two roles.
 * @throws DatadirError "datadir/untranslatable" if it would.
 */
export function checkDistinctNames(source: EtcdDatabase, path: string): void {
  for (const [kind, bucket] of Object.entries(buckets)) {
    const seen = new Map<string, string>();
    for (const [key] of source.entries(bucket)) {
      if (isUtf8(key)) continue;
      const name = Buffer.from(key).toString();
      const other = seen.get(name);
      if (other !== undefined) {
        const reason = `${path} has the ${kind}s ${other} and ${quoteGoBytes(key)}, whose names differ only in bytes that are not UTF-8: replace one of them in etcd 3.6 or earlier first`;
        throw new DatadirError({ code: "datadir/untranslatable", reason });
      }
      seen.set(name, quoteGoBytes(key));
    }
  }
}
