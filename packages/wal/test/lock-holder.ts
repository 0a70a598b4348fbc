import { RealClock } from "@quorate/common";
import { lockDirectory } from "@quorate/wal";

// Started by directory-lock.test.ts: locks a directory, says so, and stays until it is killed or its input ends.
const [directory = "", kind] = process.argv.slice(2);
const ignore = (): void => {};
const clock = new RealClock();
const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore, fatal: ignore };
if (kind === "sqlite") {
  const { default: Database } = await import("better-sqlite3");
  const database = new Database(`${directory}/lock`, { timeout: 0 });
  database.pragma("journal_mode = MEMORY");
  database.exec("BEGIN EXCLUSIVE");
  process.stdin.on("end", () => database.close());
} else await lockDirectory(directory, { clock, logger });
process.stdout.write("locked\n");
process.stdin.resume();
