import Database from "better-sqlite3";
import { afterEach, expect, it } from "vitest";
import { mapIfCacheable } from "../../src/body/mapping.js";
import { removeScratch, scratchDirectory } from "../support/open.js";

afterEach(removeScratch);

it("maps a file only while it takes at most half of the memory", () => {
  const db = new Database(`${scratchDirectory()}/db`);
  const isMapped = () => {
    mapIfCacheable(db, 1_000_000);
    return db.pragma("mmap_size", { simple: true }) !== 0;
  };
  db.exec("CREATE TABLE t(b); INSERT INTO t VALUES (zeroblob(300000))");
  expect(isMapped()).toBe(true);
  db.exec("INSERT INTO t VALUES (zeroblob(300000))");
  expect(isMapped()).toBe(false);
  db.close();
});
