import type { Revision } from "@quorate/common";
import { readState } from "../body/body-state.js";
import { type Connection, openForReading, openWhole, rowKind, withOpenFaults } from "../body/schema.js";
import { type DatabaseFacts, factsOf } from "./inspect-database.js";
import { isBlank } from "../record/record.js";
import type { StoredRecord } from "./stored-record.js";
import { noteGarbage } from "../body/garbage.js";

const cacheBytes = 2 * 1024 * 1024;
const noRecord = new Uint8Array(0);

/**
 * One state of a database file, which others may go on writing to. Reading it takes no more memory
 * than a row.
 */
export class DatabaseReader {
  readonly facts: DatabaseFacts;
  /** The last compaction whose rows are gone; undefined: none. */
  readonly finishedCompaction: Revision | undefined;
  readonly #db: Connection;

  private constructor(db: Connection) {
    this.#db = db;
    // A transaction sees the state of its first read.
    db.exec("BEGIN");
    this.facts = factsOf(db);
    const { finishedPlusOne } = readState(db);
    this.finishedCompaction = finishedPlusOne === 0 ? undefined : ((finishedPlusOne - 1) as Revision);
  }

  /**
   * @throws MvccError "mvcc/cannot-open", "mvcc/foreign-file", "mvcc/newer-format", "mvcc/corrupt",
   * each with the path.
   */
  static open(path: string): DatabaseReader {
    openWhole(path, () => {});
    return withOpenFaults(path, () => {
      const db = openForReading({ path, cacheBytes });
      try {
        return new DatabaseReader(db);
      } catch (error) {
        db.close();
        throw error;
      }
    });
  }

  /** All changes that are kept, in order. Nothing else may be asked before the walk has ended. */
  *records(): Generator<StoredRecord> {
    const rows = this.#db.prepare("SELECT main, sub, kind, record FROM history ORDER BY seq").raw().iterate();
    for (const row of rows) {
      const [main, sub, kind, record] = row as [number, number, number, Uint8Array];
      noteGarbage(record.length);
      yield { main, sub, isDeletion: kind === rowKind.deletion, record: isBlank(record) ? noRecord : record };
    }
  }

  close(): void {
    this.#db.close();
  }
}
