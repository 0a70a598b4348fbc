import type { Database as Connection } from "better-sqlite3";

// Stores the file's unused space ("slack"): the number of pages that a rewrite would save in addition to the free ones,
// because pages are partly empty. It describes one file rather than the data, so it has its own table, which copies
// omit and earlier releases ignore.

export const unusedPagesTableSql = "CREATE TABLE slack(pages)";

export function hasUnusedPagesTable(db: Connection): boolean {
  return db.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'slack'").get() !== undefined;
}

/** @returns undefined when it has not been measured in this file. */
export function readUnusedPages(db: Connection): number | undefined {
  if (!hasUnusedPagesTable(db)) return undefined;
  try {
    const pages: unknown = db.prepare("SELECT pages FROM slack").pluck().get();
    return typeof pages === "number" && pages >= 0 ? pages : undefined;
  } catch {
    return undefined; // A corrupt estimate is no reason to refuse the data.
  }
}

/** Call it in a transaction. */
export function writeUnusedPages(db: Connection, pages: number | undefined): void {
  db.exec("CREATE TABLE IF NOT EXISTS main.slack(pages); DELETE FROM main.slack");
  db.prepare("INSERT INTO main.slack VALUES (?)").run(pages ?? null);
}
