import { copyFileSync } from "node:fs";
import Database from "better-sqlite3";
import * as fc from "fast-check";
import { afterEach, expect, it } from "vitest";
import { Compactor } from "../../src/backend/write/compactor.js";
import { RowIdSet } from "../../src/backend/write/row-id-set.js";
import { mustOpen, removeScratch, scratchDirectory } from "../support/open.js";
import { put } from "../support/write.js";

afterEach(removeScratch);

it("lists the members of a set in order", async () => {
  await fc.assert(
    fc.property(fc.array(fc.oneof(fc.nat(70_000), fc.maxSafeNat()), { maxLength: 200 }), (members) => {
      const set = new RowIdSet();
      for (const member of members) set.add(member);
      expect([...set.ascending()]).toEqual([...new Set(members)].sort((a, b) => a - b));
    }),
  );
});

it("removes the same rows in several rounds when its memory is small", async () => {
  const path = `${scratchDirectory()}/db`;
  const mvcc = mustOpen({ path });
  for (let i = 0; i < 300; i++) put(mvcc, `k${(i * i) % 41}`, String(i));
  const end = { lastRowId: 300, lastRevision: mvcc.revision };
  await mvcc.close();
  const outcomes = [1, 1_000_000].map((foundBytesMax) => {
    copyFileSync(path, `${path}-${foundBytesMax}`);
    const db = new Database(`${path}-${foundBytesMax}`);
    const compactor = new Compactor(db, { foundBytesMax });
    let rounds = 0;
    for (let afterRowId: number | undefined = 0; afterRowId !== undefined;) {
      const slice = compactor.advance({ from: 0, to: end.lastRevision, afterRowId, rows: 7 }, end, {});
      if (slice.rows > 0 && slice.removed > 0) rounds++;
      ({ afterRowId } = slice);
    }
    const rowIdsOf = (table: string) => db.prepare(`SELECT seq FROM ${table} ORDER BY seq`).pluck().all();
    expect(rowIdsOf("history")).toEqual(rowIdsOf("latest"));
    db.close();
    return rounds;
  });
  expect(outcomes[0]).toBeGreaterThan(5);
  expect(outcomes[1]).toBe(1);
});
