import { encodeClientLabel } from "@quorate/core/contract";
import { describe, expect, it } from "vitest";
import { RevisionMetadataTable } from "../../src/diagnosis/revision-metadata.js";
import { decodeBlocks } from "../../src/diagnosis/revision-metadata-blocks.js";

const ann = { user: "ann", client: encodeClientLabel("10.0.0.7", "grpc-go/1.80.0") };
const nobody = { user: "", client: "" };

describe("RevisionMetadataTable", () => {
  it("knows when each revision was made, and by whom", () => {
    const notes = new RevisionMetadataTable();
    notes.changed(2, 1_000.7, ann);
    notes.changed(3, 1_005, ann); // Between two others of the same author and second, it has no time of its own.
    notes.changed(4, 1_010, ann);
    notes.changed(5, 1_600, nobody);
    notes.changed(6, 9_000, ann);
    const author = { user: "ann", address: "10.0.0.7", program: "grpc-go/1.80.0" };
    expect([2, 3, 4, 5, 6].map((revision) => notes.find(revision))).toEqual([
      { revision: 2, timeMs: 1_000, latestMs: 1_000, ...author },
      { revision: 3, timeMs: 1_000, latestMs: 1_010, ...author },
      { revision: 4, timeMs: 1_010, latestMs: 1_010, ...author },
      { revision: 5, timeMs: 1_600, latestMs: 1_600, user: "", address: "", program: "" },
      { revision: 6, timeMs: 9_000, latestMs: 9_000, ...author },
    ]);
  });

  it("resolves a time in a pause between two bursts, but adds few runs for a steady writer", () => {
    const [bursts, steady] = [new RevisionMetadataTable(), new RevisionMetadataTable()];
    for (const [n, timeMs] of [1_000, 1_002, 1_004, 1_300, 1_302, 1_304].entries()) bursts.changed(2 + n, timeMs, ann);
    expect(bursts.revisionsAt(1_100)).toEqual({ min: 4, max: 4 });
    for (let n = 0; n < 40; n++) steady.changed(2 + n, 1_000 + 25 * n, ann);
    expect([...decodeBlocks(steady.takeUnwritten() as Uint8Array)][0]?.runs).toHaveLength(3);
  });

  it("takes a run of an earlier release to last until the end of its second", () => {
    const notes = new RevisionMetadataTable();
    notes.restore({ nextRevision: 6, runs: [[2, 1_100, 0]], names: { 0: "\n\n" } });
    expect(notes.find(5)).toMatchObject({ timeMs: 1_100, latestMs: 1_999 });
    expect([1_500, 2_000].map((timeMs) => notes.revisionsAt(timeMs))).toEqual([
      { min: 2, max: 5 },
      { min: 5, max: 5 },
    ]);
  });

  it("names the latest authors after thousands of others, also when it reads them from the file", () => {
    const [notes, restored] = [new RevisionMetadataTable(), new RevisionMetadataTable()];
    const addressOf = (revision: number) =>
      revision % 3 === 0 ? "10.0.0.7" : `10.1.${revision >> 8}.${revision & 255}`;
    const revisions = Array.from({ length: 20_000 }, (_, at) => at + 2);
    for (const revision of revisions) {
      notes.changed(revision, revision * 1000, {
        user: "ann",
        client: encodeClientLabel(addressOf(revision), "program"),
      });
      if (revision % 100 !== 1) continue;
      for (const block of decodeBlocks(notes.takeUnwritten() as Uint8Array)) restored.restore(block);
    }
    for (const one of [notes, restored]) {
      expect(revisions.filter((revision) => one.find(revision)?.timeMs !== revision * 1000)).toEqual([]);
      const unnamed = revisions.filter((revision) => one.find(revision)?.address !== addressOf(revision));
      expect(new Set(unnamed.map((revision) => one.find(revision)?.address))).toEqual(new Set([""]));
      expect(unnamed.filter((revision) => revision % 3 === 0 || revision > 17_000)).toEqual([]);
    }
  });

  it("knows nothing of revisions that it has not seen", () => {
    const notes = new RevisionMetadataTable();
    expect(notes.find(1)).toBeUndefined();
    notes.changed(10, 1_000, ann);
    notes.changed(20, 1_100, ann); // a snapshot came between
    expect([9, 11, 19, 21, -1].map((revision) => notes.find(revision))).toEqual(Array(5).fill(undefined));
    expect([10, 20].map((revision) => notes.find(revision)?.timeMs)).toEqual([1_000, 1_100]);
  });

  it("finds the newest revision at a time", () => {
    const notes = new RevisionMetadataTable();
    notes.changed(2, 1_000, ann);
    notes.changed(3, 5_000, ann);
    notes.changed(4, 5_100, ann);
    const bounds = [999, 1_000, 4_999, 5_050, 6_000].map((timeMs) => notes.revisionsAt(timeMs));
    expect(bounds.map((one) => `${one?.min}..${one?.max}`)).toEqual(["1..1", "1..2", "2..2", "3..3", "4..4"]);
  });

  it("does not count a change to the second before it", () => {
    const notes = new RevisionMetadataTable();
    notes.changed(2, 1_900, ann);
    notes.changed(3, 2_100, ann);
    expect([notes.revisionsAt(2_000)?.max, notes.find(3)?.timeMs]).toEqual([2, 2_100]);
  });

  it("finds no revision at a time that is ambiguous because the clock was set back", () => {
    const notes = new RevisionMetadataTable();
    for (const [index, timeMs] of [10_000, 20_000, 30_000, 21_000, 40_000].entries()) {
      notes.changed(2 + index, timeMs, ann);
    }
    expect([15_000, 25_000, 35_000].map((timeMs) => notes.revisionsAt(timeMs)?.max)).toEqual([2, undefined, 5]);
  });

  it("does not mistake a line of a user's name for an address", () => {
    const notes = new RevisionMetadataTable();
    notes.changed(2, 1_000, { ...ann, user: "ann\n10.0.0.8" });
    expect(notes.find(2)).toMatchObject({ user: "ann\\n10.0.0.8", address: "10.0.0.7" });
  });

  it("forgets the oldest when there are too many", () => {
    const notes = new RevisionMetadataTable();
    for (let revision = 2; revision < 150_000; revision++) notes.changed(revision, revision * 1_000, ann);
    expect(notes.find(2)).toBeUndefined();
    expect(notes.find(149_999)?.timeMs).toBe(149_999_000);
    expect(notes.find(100_000)?.timeMs).toBe(100_000_000);
  });

  it("remembers the client of a proposal until many others have come", () => {
    const notes = new RevisionMetadataTable();
    notes.proposed(7, ann.client);
    expect([notes.clientOf(7), notes.clientOf(7 + 16_384)]).toEqual([ann.client, ""]);
    notes.proposed(7 + 16_384, "other");
    expect([notes.clientOf(7), notes.clientOf(7 + 16_384)]).toEqual(["", "other"]);
  });
});
