import type { Statement } from "better-sqlite3";
import { MvccError } from "../../mvcc-error.js";
import { faultOfFailure } from "../failures.js";
import { isSqliteCorruption } from "./schema.js";

/** A statement that reads one row. A page that SQLite rejects is "mvcc/corrupt", like a record that fails its checksum. */
export type Query = Readonly<{ get(...parameters: unknown[]): unknown }>;

export function queryOf(statement: Statement): Query {
  return {
    get(...parameters) {
      try {
        return statement.get(...parameters);
      } catch (cause) {
        if (!isSqliteCorruption(cause)) throw cause;
        throw new MvccError(faultOfFailure(statement.database.name, cause), { cause });
      }
    },
  };
}
