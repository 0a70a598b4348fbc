import { closeSync, openSync, readFileSync, writeFileSync, writeSync } from "node:fs";
import type { LeaseId } from "@quorate/common";
import { DataGenerator } from "@quorate/tests-data";
import Database from "better-sqlite3";
import { afterEach, describe, expect, it, vi } from "vitest";
import { BackendReader } from "../src/backend/query/reader.js";
import type { KeyRange, Mvcc, WriteTransaction } from "../src/index.js";
import { isCorruptionError } from "../src/backend/failures.js";
import { buildPorts, bytes, mustOpen, nextEntry, removeScratch, scratchDirectory, text } from "./support/open.js";
import { everything, oneKey, put, remove, revision } from "./support/write.js";

afterEach(removeScratch);

/** With the smallest pages, a few dozen entries give each index an interior page and several leaves. */
const pageBytes = 512;
/** All bits take minutes, so the quick run flips the first ones of each page, and a sample of the rest. */
const stride = process.env.QUORATE_TESTS === "quick" ? 61 : 1;
const headerBits = 40;
const data = new DataGenerator(1);
const keys = Array.from({ length: 36 }, (_, i) => `${"abc"[i % 3]}/${data.token(12)}`).sort();
const leases = [7n, 8n, 0x1234_5678_9abcn] as LeaseId[];
const span = (start: string, end: string): KeyRange => ({ kind: "span", start: bytes(start), end: bytes(end) });
const spans = [everything, span("a/", "a0"), span("b/", "b0"), span(keys[7] as string, keys[29] as string)];
/** Every key exists at this revision. */
const earlier = revision(1 + keys.length);

/** Every key has been deleted once, and most have been created again. */
async function build(): Promise<string> {
  const path = `${scratchDirectory()}/db`;
  const store = mustOpen({ path, pageBytes });
  for (const key of keys) put(store, key, `first ${key}`);
  remove(store, everything);
  for (const [i, key] of keys.entries()) if (i % 6 !== 5) put(store, key, `second ${key}`, leases[i % 3]);
  await store.close();
  return path;
}

type Request = (store: Mvcc) => unknown;

const read = (query: Parameters<Mvcc["range"]>[0]) => (store: Mvcc) => {
  const { count, records } = store.range(query);
  return [count, records.map(text)];
};

const attempt = (run: (transaction: WriteTransaction) => unknown) => (store: Mvcc) => {
  const transaction = store.begin(nextEntry(store));
  try {
    return run(transaction);
  } finally {
    transaction.abort();
  }
};

const catchUp = (range: KeyRange) => (store: Mvcc) => {
  const search = store.searchHistory(range, revision(2), { stepRows: 1e6, changesMax: 1e6, workMax: () => 1e6 });
  while (search.step() === "searching");
  return search.read(revision(2), { revisionsMax: 1e6, bytesMax: 1e9 }).changes.map((change) => text(change.record));
};

const deletion = (range: KeyRange) =>
  attempt((transaction) => transaction.deleteRange(range, { wantPrevious: false }).deleted);

const requests: Readonly<Record<string, readonly Request[]>> = {
  latest: [
    ...keys.map((key) => read({ range: oneKey(key) })),
    ...keys.map((key) => attempt((transaction) => transaction.getMeta(bytes(key))?.version)),
    // After a key that was absent, the store looks at the neighbours first.
    ...keys.map((key) =>
      attempt((transaction) => [transaction.getMeta(bytes("absent")), transaction.getMeta(bytes(key))?.version]),
    ),
    ...spans.flatMap((range): Request[] => [
      read({ range }),
      read({ range, limit: 3 }),
      read({ range, keysOnly: true }),
      (store) => store.count(range),
      deletion(range),
    ]),
  ],
  leased: leases.map((lease) => (store) => Array.from(store.leasedKeys(lease), text)),
  versions: [
    ...keys.map((key) => read({ range: oneKey(key), revision: earlier })),
    ...spans.slice(1, 3).flatMap((range): Request[] => [read({ range, revision: earlier }), catchUp(range)]),
  ],
};

type Page = Readonly<{ pgoffset: number; pagetype: string }>;

function pagesOf(path: string, index: string): Page[] {
  const db = new Database(path);
  const pages = db.prepare("SELECT pgoffset, pagetype FROM dbstat WHERE name = ?").all(index) as Page[];
  db.close();
  return pages;
}

/**
 * True for the bytes that say which entries a page has: its header, its array of pointers to entries,
 * and its pointers to child pages.
 * @see https://www.sqlite.org/fileformat2.html#b_tree_pages
 */
function isStructure(page: Buffer, isInterior: boolean, at: number): boolean {
  const [headerBytes, entries] = [isInterior ? 12 : 8, page.readUInt16BE(3)];
  const starts = Array.from({ length: entries }, (_, i) => page.readUInt16BE(headerBytes + 2 * i));
  return at < headerBytes + 2 * entries || (isInterior && starts.some((start) => at >= start && at < start + 4));
}

/** @returns for each question its answer, or undefined if it is refused because the file is corrupt. */
function responsesOf(store: Mvcc, index: string): (string | undefined)[] {
  return (requests[index] as Request[]).map((ask) => {
    try {
      return JSON.stringify([ask(store)]);
    } catch (error) {
      if (!isCorruptionError(error)) throw error;
      return undefined;
    }
  });
}

/** The store's own reader. Dropping its pages makes it see the file as it is now. */
function readerOf(store: Mvcc): BackendReader {
  const released = vi.spyOn(BackendReader.prototype, "releasePages");
  store.releasePages();
  const reader = released.mock.contexts[0] as BackendReader;
  released.mockRestore();
  return reader;
}

/**
 * Flips each bit of an index in turn, under a store that has already answered every question.
 * A flip that gives a wrong answer there is also tried on a store that opens the corrupt file.
 */
async function flipEveryBit(index: string) {
  const path = await build();
  const [original, pages] = [readFileSync(path), pagesOf(path, index)];
  expect(pages.map((page) => page.pagetype)).toContain("internal");
  const store = mustOpen({ path, cacheBytes: 0 });
  const [reader, expected, file] = [readerOf(store), responsesOf(store, index), openSync(path, "r+")];
  expect(expected).not.toContain(undefined);
  const isWrong = (responses: (string | undefined)[]) =>
    responses.some((response, i) => (response ?? expected[i]) !== expected[i]);
  const counts = { flips: 0, refused: 0, wrongInEntries: 0, wrongInStructure: 0, wrongAfterRestart: 0 };
  for (const { pgoffset, pagetype } of pages) {
    const page = original.subarray(pgoffset, pgoffset + pageBytes);
    for (let bit = 0; bit < pageBytes * 8; bit += bit < headerBits ? 1 : stride) {
      const at = bit >> 3;
      const flipped = Buffer.from(original).fill(
        (page[at] as number) ^ (1 << (bit & 7)),
        pgoffset + at,
        pgoffset + at + 1,
      );
      writeSync(file, flipped, pgoffset, pageBytes, pgoffset);
      reader.releasePages();
      const responses = responsesOf(store, index);
      counts.flips++;
      if (responses.includes(undefined)) counts.refused++;
      if (!isWrong(responses)) continue;
      counts[isStructure(page, pagetype === "internal", at) ? "wrongInStructure" : "wrongInEntries"]++;
      if (isWrong(await responsesAfterRestart(flipped, index))) counts.wrongAfterRestart++;
    }
    writeSync(file, page, 0, pageBytes, pgoffset);
  }
  reader.releasePages();
  await store.close();
  closeSync(file);
  if (stride === 1) console.log(index, counts);
  expect(counts.refused).toBeGreaterThan(counts.flips / 4);
  return counts;
}

async function responsesAfterRestart(content: Buffer, index: string): Promise<(string | undefined)[]> {
  const path = `${scratchDirectory()}/db`;
  writeFileSync(path, content);
  const store = mustOpen({ path, cacheBytes: 0 });
  const responses = responsesOf(store, index);
  await store.close();
  return responses;
}

describe("a flipped bit", () => {
  it("in the key index gives no wrong answer, unless it changes the structure of a page that was already verified", async () => {
    const counts = await flipEveryBit("latest");
    expect(counts).toMatchObject({ wrongInEntries: 0, wrongAfterRestart: 0 });
    expect(counts.wrongInStructure).toBeLessThanOrEqual(20);
  });

  // These indexes have no counts. SQLite also skips an entry in which a flip has turned a number into NULL.
  it.each([
    ["leased", 21],
    ["versions", 86],
  ])("in the index %s gives a wrong answer for at most %i bits", async (index, wrongMax) => {
    const { wrongInEntries, wrongInStructure } = await flipEveryBit(index);
    expect(wrongInEntries + wrongInStructure).toBeLessThanOrEqual(wrongMax);
  });

  it("fails the flush of a deletion whose entry it hides", async () => {
    const path = await build();
    const fatal = vi.fn();
    const store = mustOpen({ path }, buildPorts({ fatal }));
    const key = keys[3] as string;
    remove(store, oneKey(key));
    new Database(path).prepare("UPDATE latest SET key = ? WHERE key = ?").run(bytes(`${key}!`), bytes(key));
    await expect(store.flush()).rejects.toThrow("the index of keys lacks a deleted key");
    expect(fatal).toHaveBeenCalledOnce();
  });
});

it("refuses to miss a key whose creation a page of the key index has lost", async () => {
  const path = await build();
  const before = readFileSync(path);
  const first = mustOpen({ path });
  put(first, keys[5] as string, "created");
  await first.close();
  const after = readFileSync(path);
  for (const { pgoffset } of pagesOf(path, "latest")) before.copy(after, pgoffset, pgoffset, pgoffset + pageBytes);
  writeFileSync(path, after);
  const store = mustOpen({ path });
  const range = oneKey(keys[5] as string);
  for (const ask of [read({ range }), read({ range: everything }), deletion(range), deletion(everything)]) {
    expect(() => ask(store)).toThrow("the index of keys has lost or gained entries");
  }
  await store.close();
});
