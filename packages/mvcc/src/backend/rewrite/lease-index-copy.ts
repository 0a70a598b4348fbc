import type { Statement } from "better-sqlite3";
import { inconsistency } from "../verify/corruption.js";
import { sliceRows, takeSlice } from "./rewrite-slices.js";
import { type Connection, formatOf, limitParameter, schemaOf } from "../format/schema.js";

type Entry = [key: Uint8Array, lease: bigint];

const beforeAll: Entry = [Buffer.alloc(0), -(2n ** 63n)];
const indexed = "INDEXED BY leased WHERE lease IS NOT NULL";
const differs = "the index of leases differs from the keys";

/**
 * Copies the index of leases for a `Rewrite`, in the order of the index. If SQLite built it while the keys are
 * copied, each slice would write pages all over it, and the time would grow faster than the data.
 *
 * SQL cannot insert into an index. So it is a table with the same B-tree, until `finish` changes its definition.
 * Each of its entries matches a row of the copy's table `latest`.
 * @see https://sqlite.org/imposter.html
 */
export class LeaseIndexCopy {
  readonly #source: Connection;
  readonly #copy: Connection;
  readonly #leaseOf: Statement;
  readonly #remove: Statement;
  readonly #add: Statement;
  /** Keys of the copy that have a lease and no entry. */
  #missing = 0;

  /** @param copy is empty, and has the file of `source` attached under that name. */
  constructor(source: Connection, copy: Connection) {
    this.#source = source;
    this.#copy = copy;
    copy.exec("DROP INDEX main.leased; CREATE TABLE main.leased(lease, key, PRIMARY KEY(lease, key)) WITHOUT ROWID");
    const ofKey = "FROM main.latest WHERE key = ? AND lease IS NOT NULL";
    this.#leaseOf = copy.prepare(`SELECT lease ${ofKey}`).pluck().safeIntegers();
    this.#remove = copy.prepare("DELETE FROM main.leased WHERE lease = ? AND key = ?");
    this.#add = copy.prepare(`INSERT OR FAIL INTO main.leased SELECT lease, key ${ofKey}`);
  }

  /** Call it with the number of keys with a lease that were copied before `copySlices` runs. */
  countLeasedKeys(keys: number): void {
    this.#missing += keys;
  }

  /**
   * Copies the index up to the entry that is last when it starts. Keys whose lease has changed since they were copied
   * are left to `add`.
   */
  *copySlices(): Generator<void> {
    const select = (rest: string): Statement =>
      this.#source.prepare(`SELECT key, lease FROM latest ${indexed} ${rest}`).raw().safeIntegers();
    const last = select("ORDER BY lease DESC, key DESC LIMIT 1").get() as Entry | undefined;
    if (last === undefined) return;
    const next = `AND (lease, key) > (?, ?) ORDER BY lease, key ${limitParameter}`;
    const entries = select(next);
    const copyEntries = this.#copy.prepare(
      `INSERT OR FAIL INTO main.leased SELECT lease, key FROM (SELECT lease, key FROM source.latest ${indexed} ${next}) e
       WHERE EXISTS (SELECT 1 FROM main.latest l WHERE l.key = e.key AND l.lease = e.lease)`,
    );
    // Finds an index entry that matches no key. The plus sign makes SQLite read the lease from the table instead of the
    // index.
    const findStray = this.#source.prepare(
      `SELECT 1 FROM (SELECT lease, key FROM latest ${indexed} ${next}) e
       WHERE NOT EXISTS (SELECT 1 FROM latest l WHERE l.key = e.key AND +l.lease = e.lease)`,
    );
    if (!isBefore(beforeAll, last)) throw inconsistency(this.#source.name, differs);
    for (let after = beforeAll; isBefore(after, last); yield) {
      const [key, lease] = after;
      const count = takeSlice(entries.iterate(lease, key, sliceRows), (entry: Entry) => {
        if (!isBefore(after, entry)) throw inconsistency(this.#source.name, differs);
        after = entry;
      });
      if (count === 0) return;
      const copied = copyEntries.run(lease, key, count).changes;
      if (copied < count && findStray.get(lease, key, count) !== undefined)
        throw inconsistency(this.#source.name, differs);
      this.#missing -= copied;
    }
  }

  /** Call it before a key is removed from the copy. */
  remove(key: Uint8Array): void {
    const lease = this.#leaseOf.get(key);
    if (lease !== undefined) this.#missing += this.#remove.run(lease, key).changes - 1;
  }

  /** Call it after a key has been copied again. */
  add(key: Uint8Array): void {
    this.#add.run(key);
  }

  /** Makes the table an index. A wrong index in the source may have led to wrong data, so it must not vanish unreported. */
  finish(): void {
    const copy = this.#copy;
    if (this.#missing !== 0) throw inconsistency(this.#source.name, differs);
    copy.unsafeMode(true).pragma("writable_schema = ON");
    copy
      .prepare("UPDATE main.sqlite_schema SET type = 'index', tbl_name = 'latest', sql = ? WHERE name = 'leased'")
      .run(schemaOf(formatOf(copy)).leased);
    copy.pragma("writable_schema = RESET");
    copy.unsafeMode(false);
  }
}

/** False also for an entry whose key has the wrong type. */
function isBefore([key, lease]: Entry, [otherKey, otherLease]: Entry): boolean {
  if (!(otherKey instanceof Uint8Array)) return false;
  return lease < otherLease || (lease === otherLease && Buffer.compare(key, otherKey) < 0);
}
