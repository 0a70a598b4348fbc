import Database from "better-sqlite3";

// Started by locks.test.ts: tries to have a database for itself each time it is told a path, and answers what came of it. In this mode SQLite
// asks for the lock on the file itself, and for no other.
process.on("message", (path: string) => {
  const db = new Database(path, { timeout: 0 });
  try {
    db.pragma("locking_mode = exclusive");
    db.prepare("SELECT count(*) FROM sqlite_schema").get();
    process.send?.("it is free");
  } catch (error) {
    process.send?.((error as Error).message);
  } finally {
    db.close();
  }
});
