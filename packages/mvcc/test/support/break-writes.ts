import Database, { type Statement } from "better-sqlite3";
import { vi } from "vitest";

/** Lets SQLite's writes on all connections of this thread fail with a code, until it is told otherwise. */
export function breakWrites(): { with(code: string | undefined): void } {
  const db = new Database(":memory:");
  const prototype = Object.getPrototypeOf(db.prepare("SELECT 1")) as Statement;
  db.close();
  const run = prototype.run;
  let broken: string | undefined;
  vi.spyOn(prototype, "run").mockImplementation(function (this: Statement, ...parameters: unknown[]) {
    if (broken !== undefined) throw new Database.SqliteError("it does not work", broken);
    return run.apply(this, parameters);
  });
  return {
    with: (code) => {
      broken = code;
    },
  };
}
