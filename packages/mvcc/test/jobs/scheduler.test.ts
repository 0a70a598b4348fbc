import { describe, expect, it, vi } from "vitest";
import { failurePolicies, failureKindOf, withSystemCause } from "../../src/backend/failures.js";
import type { BackendJob } from "../../src/backend/jobs.js";
import { isTransient, MvccError } from "../../src/mvcc-error.js";
import { buildJobs, errorWith, follow } from "./support.js";

const jobOf = (kind: string) => ({ kind }) as BackendJob;
const work = (kind: string) => ({ job: jobOf(kind), done: vi.fn(), failed: vi.fn() });
const task = (kind: string) => ({ nextJob: () => jobOf(kind), handleResult: vi.fn(() => false), fail: vi.fn() });

describe("the scheduler", () => {
  it("alternates between urgent work and the tasks in turn, but lets a write-back lead to its checkpoint", () => {
    const { scheduler, urgent, finish } = buildJobs();
    for (const kind of ["gather", "trim"]) scheduler.add(task(kind));
    for (const kind of ["flush", "write-back", "checkpoint"]) urgent.mockReturnValueOnce(work(kind));
    expect(Array.from({ length: 6 }, () => finish()).join()).toBe("flush,gather,write-back,checkpoint,trim,gather");
  });

  it.each(["compact", "vacuum", "pack", "rewrite", "survey", "usage", "hash", "convert", "gather"])(
    "rests after slices of %s, from 2 ms on",
    (kind) => {
      const { scheduler, finish, after } = buildJobs({}, { restMs: (ms) => ms });
      scheduler.add(task(kind));
      const resting = kind === "gather" ? kind : undefined;
      expect([finish({ workMs: 1 }), finish({ workMs: 1 })]).toEqual([kind, resting]);
      scheduler.pauseAfter(5);
      expect([after(2), after(4), after(1)]).toEqual([resting, resting, kind]);
    },
  );

  it("runs only submitted work while it is reserved, and nothing while it is paused", () => {
    const { scheduler, finish, job } = buildJobs();
    scheduler.reserve();
    scheduler.add(task("gather"));
    expect(job()).toBeUndefined();
    for (const kind of ["flush", "flush"]) scheduler.submit(work(kind));
    scheduler.release(work("roll-back"));
    const resume = scheduler.pause();
    expect(finish()).toBeUndefined();
    resume();
    expect([job()?.kind, finish()]).toEqual(["roll-back", "gather"]);
  });

  it("repeats a write after a second on a full disk, gives an optional task up, and stops at other failures", async () => {
    const { scheduler, finish, after, fatal } = buildJobs();
    const [written, optional] = [task("compact"), task("vacuum")];
    for (const one of [written, optional]) scheduler.add(one);
    const full = errorWith("SQLITE_FULL");
    expect([finish(full), after(999), after(1), finish(), finish(full), finish()]).toEqual([
      undefined,
      undefined,
      "compact",
      "vacuum",
      "compact",
      "compact",
    ]);
    expect([written.fail.mock.calls, optional.fail.mock.calls]).toMatchObject([[], [[{ code: "mvcc/no-space" }]]]);
    const [idle, error] = [follow(scheduler.afterRunningJob()), errorWith("EIO")];
    expect([finish(error), fatal.mock.calls, await idle()]).toEqual([undefined, [[error]], "pending"]);
    scheduler.fail(error);
    scheduler.add(task("gather"));
    expect([await idle(), written.fail.mock.calls, after(0)]).toEqual([undefined, [[error]], undefined]);
  });

  it("waits for the running job when it stops, and gives no result to a task that has failed meanwhile", async () => {
    const { scheduler, finish } = buildJobs();
    const running = task("gather");
    scheduler.add(running);
    const stopped = follow(scheduler.stop());
    scheduler.failTasks(new Error("closed"));
    scheduler.add(task("trim"));
    expect([await stopped(), finish(), await stopped(), running.handleResult.mock.calls]).toEqual([
      "pending",
      undefined,
      undefined,
      [],
    ]);
  });
});

describe("a failure", () => {
  it.each([
    ["again again stop stop", "flush checkpoint compact finish-compaction upgrade convert"],
    ["refuse refuse stop stop", "vacuum trim rewrite replace"],
    ["refuse refuse refuse stop", "write-back pack survey"],
    ["refuse refuse refuse refuse", "end-rewrite gather usage end-usage release-pages copy"],
    ["stop stop refuse stop", "hash"],
    ["stop stop stop stop", "roll-back"],
  ])("of a full, locked, corrupt or broken database means '%s' for %s", (expected, kinds) => {
    const found = Object.entries(failurePolicies).filter(
      ([, one]) => [one["no-space"], one.locked, one.damaged, one.other].join(" ") === expected,
    );
    expect(found.map(([kind]) => kind).join(" ")).toBe(kinds);
  });

  it.each([
    ["no-space", ["SQLITE_FULL", "SQLITE_IOERR_SHMSIZE", "EDQUOT"]],
    ["locked", ["SQLITE_BUSY_RECOVERY", "SQLITE_LOCKED_SHAREDCACHE"]],
    ["damaged", ["SQLITE_CORRUPT_INDEX", "SQLITE_NOTADB", "SQLITE_CONSTRAINT_UNIQUE"]],
    ["other", ["SQLITE_IOERR_READ", undefined]],
  ])("is of the kind %s with the codes %j", (kind, codes) => {
    expect(codes.map((code) => failureKindOf(code && errorWith(code)))).toEqual(codes.map(() => kind));
  });

  it.each(["SQLITE_IOERR_WRITE", "SQLITE_IOERR_TRUNCATE", "SQLITE_IOERR_SHMOPEN", "SQLITE_CANTOPEN"])(
    "with %s is put down to a full disk if a test write finds one",
    (code) => {
      const cause = errorWith("ENOSPC");
      const probe = vi.fn(() => {
        throw cause;
      });
      expect(withSystemCause("/db", errorWith(code), probe)).toMatchObject({
        code: "ENOSPC",
        cause,
        message: "no space, inodes or quota left on the disk",
      });
      expect([withSystemCause("/db", undefined, probe), probe.mock.calls]).toEqual([
        undefined,
        [["/db.backup-probe.quorate-tmp"]],
      ]);
    },
  );

  it("passes if the store was replaced, full or locked", () => {
    const errors = ["replaced", "no-space", "locked", "closed"].map(
      (code) => new MvccError({ code: `mvcc/${code}` } as never),
    );
    expect([...errors, errorWith("mvcc/locked")].map(isTransient)).toEqual([true, true, true, false, false]);
  });
});
