import { existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { encodeClientLabel } from "@quorate/core/contract";
import { decodeBlocks, RevisionMetadataStore, RevisionMetadataTable } from "@quorate/features/diagnosis";
import { afterAll, describe, expect, it } from "vitest";
import { openRotatingFile } from "../../../src/ports/rotating-file.js";

const directory = mkdtempSync(join(tmpdir(), "quorate-notes-"));
afterAll(() => rmSync(directory, { recursive: true }));

const ann = { user: "ann", client: encodeClientLabel("10.0.0.7", "grpc-go") };
const bob = { user: "", client: encodeClientLabel("10.0.0.8", "quoratectl") };

function keep(notes: RevisionMetadataTable, path: string, warnings: string[] = []): RevisionMetadataStore {
  const clock = { monotonicMs: () => 0, wallMs: () => 0, after: () => ({ cancel() {} }) };
  const logger = { debug() {}, info() {}, warn: (message: string) => void warnings.push(message), error() {} };
  return new RevisionMetadataStore(notes, { clock, logger, revisionMetadataFile: openRotatingFile(path) } as never);
}

describe("RevisionMetadataStore", () => {
  it("finds after a restart what was noted before it", () => {
    const path = join(directory, "restart");
    const first = new RevisionMetadataTable();
    const before = keep(first, path);
    first.changed(2, 1_000, ann);
    before.stop();
    first.changed(3, 1_100, ann);
    first.changed(4, 1_200, bob);
    before.stop();
    before.stop(); // nothing new
    const second = new RevisionMetadataTable();
    second.changed(7, 9_000, bob);
    keep(second, path).stop();
    const read = keep(new RevisionMetadataTable(), path).read();
    expect([2, 3, 4, 5, 6, 7, 8].map((revision) => read.find(revision)?.timeMs)).toEqual([
      ...[1_000, 1_100, 1_200, undefined, undefined, 9_000, undefined],
    ]);
    expect(read.find(3)).toMatchObject({ user: "ann", address: "10.0.0.7", program: "grpc-go" });
    expect(read.find(7)).toMatchObject({ user: "", address: "10.0.0.8", program: "quoratectl" });
    expect(read.revisionsAt(5_000)).toEqual({ min: 4, max: 4 });
  });

  it("reads a file up to where it is cut off", () => {
    const path = join(directory, "cut");
    const notes = new RevisionMetadataTable();
    notes.changed(2, 1_000, ann);
    keep(notes, path).stop();
    openRotatingFile(path).appendSync(Uint8Array.of(1, 2, 3));
    expect(keep(notes, path).read().find(2)?.timeMs).toBe(1_000);
  });

  it("skips a block that is cut off anywhere, and reads what follows it", () => {
    const notes = new RevisionMetadataTable();
    const [first, cut, last] = [2, 3, 4].map((revision) => {
      notes.changed(revision, revision * 1_000, ann);
      return notes.takeUnwritten() as Uint8Array;
    }) as [Uint8Array, Uint8Array, Uint8Array];
    for (let length = 0; length < cut.length - 8; length++) {
      const blocks = [...decodeBlocks(Buffer.concat([first, cut.subarray(0, length), last]))];
      expect(blocks.map(({ runs }) => runs)).toEqual([[[2, 2_000, 1]], [[4, 4_000, 1]]]);
    }
  });

  it("forgets revisions that were made again", () => {
    const path = join(directory, "again");
    const former = new RevisionMetadataTable();
    for (const revision of [2, 3, 4]) former.changed(revision, revision * 1_000, ann);
    keep(former, path).stop();
    const later = new RevisionMetadataTable();
    later.changed(3, 9_000, bob);
    keep(later, path).stop();
    const read = keep(new RevisionMetadataTable(), path).read();
    expect([2, 3, 4].map((revision) => read.find(revision)?.timeMs)).toEqual([2_000, 9_000, undefined]);
  });

  it("keeps two files of 4 MiB at most", async () => {
    const path = join(directory, "long");
    const file = openRotatingFile(path);
    for (let block = 0; block < 12; block++) await file.append(new Uint8Array(1_048_576));
    expect(readdirSync(directory).filter((name) => name.startsWith("long"))).toEqual(["long", "long.old"]);
    expect(file.read().map(({ length }) => length)).toEqual([4_194_304, 4_194_304]);
  });

  // The manual gives these numbers. The test stops just after a rotation, when the files hold the least.
  it.each([
    { perSecond: 5_000, kept: 170_000 },
    { perSecond: 1, kept: 30_000 },
  ])("keeps $kept revisions of programs that write $perSecond a second", ({ perSecond, kept }) => {
    const notes = new RevisionMetadataTable();
    const path = join(directory, `kept-${perSecond}`);
    const file = openRotatingFile(path);
    const store = keep(notes, path);
    const clients = Array.from({ length: 20 }, (_, n) => encodeClientLabel(`10.0.0.${n}`, "grpc-go/1.80.0"));
    let revision = 1;
    for (let second = 1; !existsSync(`${path}.old`);) {
      const blocks = [];
      for (const end = revision + 1_000; revision < end; second++) {
        for (let n = 0; n < perSecond; n++)
          notes.changed(++revision, second * 1_000, { user: "ann", client: clients[revision % 20] as string });
        blocks.push(notes.takeUnwritten() as Uint8Array);
      }
      file.appendSync(Buffer.concat(blocks));
      if (second < 3) store.read(); // What is cached now must not hide later blocks.
    }
    const read = store.read();
    expect([revision - kept, revision - kept / 2].map((old) => read.find(old)?.user)).toEqual(["ann", "ann"]);
  });

  it("goes on when the file cannot be written", () => {
    const notes = new RevisionMetadataTable();
    notes.changed(2, 1_000, ann);
    const warnings: string[] = [];
    keep(notes, join(directory, "no", "such", "place"), warnings).stop();
    expect(warnings).toEqual(["cannot write down when revisions were made"]);
  });
});
