import type { CopyRequest } from "../mvcc.js";
import { openForReading } from "./schema.js";

/**
 * Writes one consistent state of the database into another file, compact. Writers go on meanwhile.
 */
export function copyDatabase(request: CopyRequest): void {
  const db = openForReading({ path: request.from, cacheBytes: 2 * 1024 * 1024 });
  try {
    db.prepare("VACUUM INTO ?").run(request.to);
  } finally {
    db.close();
  }
}
