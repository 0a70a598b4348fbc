import type { Revision } from "@quorate/common";
import { describe, expect, it, vi } from "vitest";
import type { BackendResult, BackendSize } from "../../src/backend/jobs.js";
import { type CompactionSettings, Compactions, isRewriteCheaper } from "../../src/jobs/compaction.js";
import { Defragmentations } from "../../src/jobs/defragmentations.js";
import { FormatUpgrade } from "../../src/jobs/format-upgrade.js";
import { MvccError } from "../../src/mvcc-error.js";
import { revision } from "../support/write.js";
import { buildJobs, errorWith, follow, parent } from "./support.js";

const state = (kind: string, more = {}) => ({ rewrite: { kind, ...more } }) as Partial<BackendResult>;
const noSpace = state("no-space", { neededBytes: 7000 });

function build(
  size: Partial<BackendSize> = {},
  { quotaBytes = 1e9, ...given }: Partial<CompactionSettings & { quotaBytes: number }> = {},
  requested?: Revision,
) {
  const jobs = buildJobs({ pages: 20, ...size });
  jobs.parts.owner.limits = { quotaBytes, conversionBytesMax: Infinity };
  const settings = {
    compactionBatchLimit: 7,
    compactionSleepMs: 0,
    compactionRewriteBytes: 1,
    compactionBacklogBytes: 0,
    ...given,
  };
  const own = { settings, onFinished: vi.fn(), chargedBytes: () => jobs.size.pages * 1000, isAnyAwaited: () => false };
  const compactions = new Compactions({ ...jobs.parts, ...own }, { finished: undefined, requested });
  jobs.scheduler.add(compactions);
  const defragmentations = new Defragmentations({ ...jobs.parts, compactions });
  function compact(...revisions: number[]): string | undefined {
    compactions.start(revisions.map((to) => ({ ...compactions.request(revision(to)), parent })));
    jobs.scheduler.dispatch();
    return jobs.job()?.kind;
  }
  return { ...jobs, compactions, defragmentations, compact };
}

describe("a compaction", () => {
  it("hashes, removes rows with a pause after each slice, and is logged, counted and traced", async () => {
    const { compact, compactions, finish, after, job, lines, values, spans } = build(
      { freePages: 5 },
      { compactionSleepMs: 500 },
    );
    const waiters = [3, 4].map((to) => follow(compactions.whenFinished(revision(to))));
    expect([
      compact(3, 4),
      finish(),
      finish({ hash: 9 }),
      finish({ afterRowId: 6, removed: 2, workMs: 8 }),
      after(499),
      after(1),
    ]).toEqual(["hash", "hash", "compact", undefined, undefined, "compact"]);
    expect([job(), compactions.isAwaited(4), compactions.isAwaited(5)]).toEqual([
      { kind: "compact", from: 0, to: 3, afterRowId: 6, rows: 7, rewriteBytesMin: 1 },
      true,
      false,
    ]);
    expect([finish({ removed: 1 }), finish(), finish({ hash: 8 }), job()]).toMatchObject([
      "finish-compaction",
      "hash",
      "compact",
      { from: 3, to: 4, afterRowId: 0 },
    ]);
    const sizes = {
      "current-db-size-bytes": 20_000,
      "current-db-size": "20 kB",
      "current-db-size-in-use-bytes": 15_000,
      "current-db-size-in-use": "15 kB",
    };
    expect(lines).toEqual([
      [
        "info: finished scheduled compaction",
        { "compact-revision": 3, took: "500ms", "number-of-keys-compacted": 3, hash: 9, ...sizes },
      ],
    ]);
    expect(values).toEqual({
      "compaction.slice.duration": [0.008, 0],
      "compaction.rows": [2, 1],
      "compaction.duration": [0.5],
      "compaction.last": [5],
    });
    const error = new Error("closed");
    compactions.fail(error);
    expect(
      await Promise.all([...waiters, follow(compactions.whenFinished(revision(3)))].map((outcome) => outcome())),
    ).toEqual([undefined, error, undefined]);
    expect(spans()).toMatchObject([
      { name: "mvcc.compact", attributes: { "mvcc.revision": 3 }, parentSpanContext: parent },
      { status: { code: 2, message: "closed" } },
    ]);
  });

  it("goes on without a hash that meets corruption, and leaves the next hash free", () => {
    const { compact, finish, compactions } = build();
    expect([
      compact(3),
      finish(errorWith("SQLITE_CORRUPT")),
      finish(),
      finish(),
      compactions.hashAt(revision(3)),
    ]).toEqual(["hash", "compact", "finish-compaction", undefined, undefined]);
    compact(4);
    expect(finish({ hash: 1 })).toBe("compact");
  });

  it.each([
    [{ bytes: 50_000, leafBytes: 10_000, runs: 1 }, true],
    [{ bytes: 50_000, leafBytes: 9999, runs: 1 }, false],
    [{ bytes: 49_999, leafBytes: 49_999, runs: 1 }, false],
    [{ bytes: 20_000, leafBytes: 20_000, runs: 38 }, true],
    [{ bytes: 20_000, leafBytes: 20_000, runs: 37 }, false],
    [{ bytes: 2e8, leafBytes: 1e8, runs: 9000 }, true],
    [{ bytes: 3e8, leafBytes: 1e8, runs: 9000 }, true],
    [{ bytes: 2e8, leafBytes: 1e8, runs: 8999 }, false],
  ])("that removes %j rewrites the file: %s", (removal, expected) => {
    expect(isRewriteCheaper(removal, buildJobs({ pages: removal.runs > 99 ? 600_000 : 100 }).size)).toBe(expected);
  });

  const large = { afterRowId: 6, removal: { bytes: 16_000, leafBytes: 16_000, runs: 1 } };
  it.each<[Partial<BackendSize>, number, Revision | undefined, string]>([
    [{}, 25_001, undefined, "rewrite"],
    [{}, 25_000, undefined, "compact"],
    [{ isConverted: false }, 1e9, undefined, "compact"],
    [{}, 1e9, revision(3), "compact"],
  ])("of a file %j below a quota of %i, resumed at %s, goes on with a %s", (size, quotaBytes, resumed, kind) => {
    const { compact, finish } = build(size, { quotaBytes }, resumed);
    if (resumed === undefined) expect([compact(3), finish({ hash: 1 })]).toEqual(["hash", "compact"]);
    expect(finish(large)).toBe(kind);
  });

  it("gives its rewrite up once the file has grown by a quarter of the removal, and tries only once", () => {
    const { compact, finish, size, job, owner } = build();
    compact(3);
    expect([finish({ hash: 1 }), finish(large), job()]).toEqual([
      "compact",
      "rewrite",
      { kind: "rewrite", begins: { compactedTo: 3 } },
    ]);
    const grown = (pages: number) => Object.assign(size, { pages }) && finish(state("copying"));
    expect([grown(24), grown(25), finish(), job(), finish(large)]).toMatchObject([
      "rewrite",
      "end-rewrite",
      "compact",
      { afterRowId: 6 },
      "compact",
    ]);
    expect(owner.fileUses.map(({ kind }) => kind)).toEqual(["compaction"]);
  });

  it.each([
    [
      state("failed", { fault: { code: "mvcc/closed" } }),
      [
        [
          "warn: the compaction could not rewrite the database; continuing in place",
          { error: "mvcc/closed: the store is closed" },
        ],
      ],
      6,
    ],
    [errorWith("SQLITE_FULL"), [], 0],
  ])("continues in place after a failed rewrite (%#)", (outcome, expected, afterRowId) => {
    const { compact, finish, lines, job, owner } = build();
    compact(3);
    for (const result of [{ hash: 1 }, large, outcome]) finish(result);
    expect([job(), lines]).toMatchObject([{ kind: "compact", afterRowId }, expected]);
    finish({ afterRowId: 7 });
    finish({ afterRowId: 8 });
    expect(owner.fileUses.map(({ kind }) => kind)).toEqual(["compaction"]);
  });
});

describe("a defragmentation", () => {
  it("catches up every 250 ms while a copy is in its way, and is traced below its request", async () => {
    const { defragmentations, finish, after, owner, spans } = build();
    const outcomes = [undefined, parent].map((context) => follow(defragmentations.request(undefined, context)));
    const release = owner.hold({ kind: "copy", purpose: "peer" });
    expect([finish(state("copied")), finish(state("copied")), after(249), after(1)]).toEqual([
      "rewrite",
      undefined,
      undefined,
      "rewrite",
    ]);
    release();
    expect([finish(state("copied")), finish(state("complete")), finish(), owner.fileUses]).toEqual([
      "replace",
      "end-rewrite",
      undefined,
      [],
    ]);
    expect([await outcomes[0]?.(), await outcomes[1]?.(), spans().map(({ name }) => name)]).toEqual([
      undefined,
      undefined,
      ["mvcc.defragment"],
    ]);
  });

  it.each(["replace", "trim"])("tries to %s 201 times, 50 ms apart, while another program reads", async (kind) => {
    const { defragmentations, finish, after, spans } = build();
    const outcome = follow(defragmentations.request(undefined, parent));
    for (const result of kind === "trim" ? [noSpace, {}] : [state("copied")]) finish(result);
    const busy = kind === "trim" ? {} : state("busy");
    for (let tries = 0; tries < 200; tries++) expect([finish(busy), after(49), after(1)].join()).toBe(`,,${kind}`);
    if (finish(busy) === "end-rewrite") finish();
    expect(await outcome()).toMatchObject({
      fault: { code: "mvcc/locked", path: "/db", reason: expect.stringContaining("another program keeps reading") },
    });
    expect(spans()).toMatchObject([{ status: { code: 2 }, parentSpanContext: parent }]);
  });

  it.each([
    [
      noSpace,
      5,
      "rewrite pack rewrite vacuum rewrite pack rewrite",
      "mvcc/no-space",
      "needs 7.0 kB of free disk space to free 5.0 kB more",
    ],
    [noSpace, 4, "rewrite", "mvcc/no-space", "needs 7.0 kB of free disk space to free 4.0 kB more"],
    [
      state("mount-point"),
      5,
      "pack vacuum pack rewrite",
      "mvcc/io",
      "cannot replace the database file, which is a mount point; mount its directory instead to free 5.0 kB more",
    ],
  ])(
    "without a new file shrinks in place, and says what is left (%#)",
    async (obstacle, unusedPages, kinds, code, text) => {
      const { defragmentations, finish, size, job } = build({ unusedPages, pages: 100 });
      const outcome = follow(defragmentations.request(undefined));
      const seen: string[] = [];
      for (let running = job(); running !== undefined; running = job()) {
        if (running.kind !== "trim") seen.push(running.kind);
        const isFirstPack = running.kind === "pack" && running.afterRowId === 0;
        size.freePages = isFirstPack ? 128 : running.kind === "vacuum" ? 0 : size.freePages;
        if (seen.length > 0 && running.kind === "trim") size.pages = 97;
        finish(running.kind === "rewrite" ? obstacle : { isComplete: true, afterRowId: isFirstPack ? 9 : undefined });
      }
      const reason = `the defragmentation freed 3.0 kB, but ${text} and to erase compacted values`;
      expect([seen.slice(1).join(" "), await outcome()]).toMatchObject([
        kinds,
        { fault: { code, reason, isIncomplete: true } },
      ]);
    },
  );

  it.each([
    [2048, 1024, "rewrite"],
    [2049, 1024, undefined],
    [1023, 1023, undefined],
  ])("begins by itself with %i pages of which %i are free: %s", (pages, freePages, kind) => {
    const { defragmentations, job } = build({ pages, freePages });
    defragmentations.afterCompaction();
    expect(job()?.kind).toBe(kind);
  });

  it.each([
    [new MvccError({ code: "mvcc/closed" }), false, 0],
    [new MvccError({ code: "mvcc/replaced" }), false, 0],
    [new Error("why"), true, 0],
    [new Error("why"), false, 1],
  ])("that ends with %s (requested: %s) warns %i times, and removes its file", (error, isRequested, count) => {
    const { defragmentations, scheduler, lines, finish, owner } = build({ pages: 2048, freePages: 1024 });
    defragmentations.afterCompaction();
    if (isRequested) follow(defragmentations.request(undefined));
    scheduler.failTasks(error);
    expect(lines).toEqual(Array(count).fill(["warn: the automatic defragmentation did not finish", { error: "why" }]));
    expect([finish(), finish(), owner.fileUses]).toEqual(["end-rewrite", undefined, []]);
  });

  it("waits for its compaction until three writes have found the disk full", () => {
    const { defragmentations, scheduler, job } = build();
    defragmentations.onDiskFull();
    follow(defragmentations.request(3));
    const afterFullDisk = () => {
      defragmentations.onDiskFull();
      scheduler.dispatch();
      return job()?.kind;
    };
    expect([defragmentations.awaits(3), defragmentations.awaits(4), ...[1, 2, 3].map(afterFullDisk)]).toEqual([
      true,
      false,
      undefined,
      undefined,
      "rewrite",
    ]);
  });
});

describe("a survey of the size", () => {
  it.each<[Partial<BackendSize>, number | undefined, string | undefined]>([
    [{ pages: 110, freePages: 10 }, 2, "survey"],
    [{ pages: 110, freePages: 10 }, 1, undefined],
    [{ lastRowId: 1 }, 1, "survey"],
    [{ pages: 32 }, undefined, "survey"],
    [{ pages: 31 }, undefined, undefined],
    [{ pages: 31, unusedPages: 1 }, undefined, "survey"],
  ])("of %j after %s removed rows is %s", (size, rows, kind) => {
    const { parts, job } = buildJobs(size);
    parts.spaceMeasurements.onRowsRemoved(rows);
    expect(job()?.kind).toBe(kind);
  });

  it("begins again for a later removal, counts from its own start, and is due again after a failure", async () => {
    const { parts, job, finish } = buildJobs({ lastRowId: 50 });
    const { spaceMeasurements } = parts;
    const next = (isComplete: boolean) => finish({ isComplete }) && job();
    spaceMeasurements.onRowsRemoved(5);
    const idle = follow(spaceMeasurements.whenIdle());
    expect([job(), next(false)]).toEqual([true, false].map((begins) => ({ kind: "survey", begins })));
    spaceMeasurements.onRowsRemoved(5);
    expect([next(true), await idle(), next(true), await idle()]).toEqual([
      { kind: "survey", begins: true },
      "pending",
      undefined,
      undefined,
    ]);
    expect([1, 1].map((rows) => spaceMeasurements.onRowsRemoved(rows) ?? spaceMeasurements.isRunning)).toEqual([
      false,
      true,
    ]);
    finish(errorWith("SQLITE_FULL"));
    expect([spaceMeasurements.isRunning, spaceMeasurements.onRowsRemoved(0) ?? spaceMeasurements.isRunning]).toEqual([
      false,
      true,
    ]);
  });
});

it("an upgrade waits for its request, and its conversion pauses while it grows a file at its limit", async () => {
  const { parts, scheduler, size, job, finish, lines, owner } = buildJobs({
    format: 1,
    isConverted: false,
    pages: 110,
    freePages: 10,
  });
  const converted = vi.fn();
  owner.limits = { quotaBytes: Infinity, conversionBytesMax: 102_000 };
  const upgrade = new FormatUpgrade({ ...parts, converted });
  scheduler.add(upgrade);
  const [refused, error] = [follow(upgrade.request()), new Error("closed")];
  upgrade.fail(error);
  scheduler.dispatch();
  expect([job(), await refused()]).toEqual([undefined, error]);
  const requested = follow(upgrade.request());
  scheduler.dispatch();
  const after = (changes: Partial<BackendSize>) => Object.assign(size, changes) && finish();
  expect([
    after({ format: 2 }),
    await requested(),
    after({ pages: 111 }),
    after({ pages: 112 }),
    owner.fileUses,
  ]).toEqual(["convert", undefined, "convert", undefined, []]);
  size.pages = 111;
  scheduler.dispatch();
  expect([
    after({}),
    converted.mock.calls.length,
    after({ isConverted: true }),
    converted.mock.calls.length,
    await upgrade.request(),
  ]).toEqual(["convert", 0, undefined, 1, undefined]);
  expect(lines).toEqual([
    ["info: upgraded the database to format 2", undefined],
    ["warn: the conversion to format 2 waits until the database is smaller or its quota is raised", undefined],
    ["info: converted all records to format 2", { "size-in-use-bytes": 101_000 }],
  ]);
});
