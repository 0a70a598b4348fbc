import { createHash } from "node:crypto";
import { afterEach, expect, it } from "vitest";
import { withCheckedDatabase } from "../src/backend/format/schema.js";
import { HistoryScan } from "../src/backend/query/history-scan.js";
import { mustOpen, removeScratch } from "./support/open.js";
import { put } from "./support/write.js";

afterEach(removeScratch);

it("bounds a slice also where large records follow small ones", async () => {
  const store = mustOpen();
  for (let i = 0; i < 1600; i++) {
    const digest = createHash("shake128", { outputLength: i < 1100 ? 8 : 10_000 });
    put(store, `key-${i}`, digest.update(String(i)).digest("base64"));
  }
  await store.close();
  const sizes = withCheckedDatabase(store.replicaLocation.path, (db) => {
    const scan = new HistoryScan(db);
    const rows = [...scan.slice(0, 2000, 2000)];
    for (let slice = 0; slice < 20; slice++) rows.push(...scan.slice(Number(rows.at(-1)?.rowId) + 1, 2000, 2000));
    return rows.map(({ bytes }) => bytes.length);
  });
  expect(sizes).toHaveLength(1600);
  expect(Math.max(...sizes)).toBeLessThan(2 * 2 ** 20);
});
