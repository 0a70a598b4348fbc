import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { type LogIndex, silentLogger, type Term } from "@quorate/common";
import type { CopyProgram, WriteTransaction } from "@quorate/mvcc";
import { openMemberStore } from "@quorate/mvcc/internal";
import { SimulatedClock } from "@quorate/testkit";
import { expect, it } from "vitest";

const program: CopyProgram = { thread: new URL("data:,"), write: ({ to }) => writeFileSync(to, "a snapshot") };
const names = ["peer copy", "client copy", "live file", "stream", "scrub", "compaction", "defragmentation"] as const;
type Name = (typeof names)[number];

/** Begins `first`, and keeps it unfinished as long as possible while `second` runs. */
async function overlap(first: Name, second: Name, freeBytes: number): Promise<string> {
  const directory = mkdtempSync(`${tmpdir()}/quorate-overlaps-`);
  const [path, clock] = [`${directory}/db`, new SimulatedClock()];
  let sliceMs = 500;
  const ports = {
    clock,
    logger: silentLogger,
    scheduleWrite: (run: () => void) => void clock.after(1, run),
    scheduleSlice: (run: () => void) => void clock.after(sliceMs, run),
    freeBytes: () => freeBytes,
    measureFreeBytes: async () => freeBytes,
  };
  const options = { path, storeThread: false, lock: false, cacheBytes: 100_000, compactionRewriteBytes: 0 };
  const mvcc = openMemberStore({ ...options, compactionSleepMs: 0 }, ports);
  const apply = (change: (transaction: WriteTransaction) => void): void => {
    const transaction = mvcc.begin({ index: (mvcc.applied.index + 1) as LogIndex, term: 1 as Term });
    change(transaction);
    transaction.commit();
  };
  const { signal } = new AbortController();
  const work: Record<Name, () => Promise<unknown>> = {
    "peer copy": () => mvcc.backup(signal, { purpose: "peer" }),
    "client copy": () => mvcc.backup(signal, { purpose: "client" }),
    "live file": async () => {
      const live = await mvcc.liveBackup();
      return live === undefined ? "declined" : live.verified.then(() => live.close());
    },
    stream: () => mvcc.stream(program),
    scrub: () => mvcc.scrub(),
    compaction: async () => {
      const { ino, birthtimeMs } = statSync(path);
      for (const value of ["1", "2"])
        apply((one) => one.put({ key: Buffer.from("k"), value: Buffer.from(value), lease: undefined }));
      apply((one) => one.compact(mvcc.revision));
      await mvcc.whenCompacted();
      return statSync(path).ino === ino && statSync(path).birthtimeMs === birthtimeMs ? "in place" : "done";
    },
    defragmentation: () => mvcc.defragment(),
  };
  const ended: string[] = [];
  const begin = async (name: Name, number: number): Promise<void> => {
    const outcome = await work[name]().catch((error) => error.fault.code);
    ended.push(`${number} ${typeof outcome === "string" ? outcome : "done"}`);
  };
  apply((one) => one.put({ key: Buffer.from("k"), value: Buffer.from("0"), lease: undefined }));
  await Promise.all([mvcc.flush(), clock.advance(10)]);
  void begin(first, 1);
  for (let ms = 0; ms < 20 && !readdirSync(directory).includes("db.backup-0.quorate-tmp"); ms++) await clock.advance(1);
  sliceMs = 1;
  void begin(second, 2);
  await clock.advance(1500);
  await Promise.all([mvcc.close(), clock.advance(100)]);
  rmSync(directory, { recursive: true });
  return ended.join(", ");
}

// The files list how the two have ended, in the order in which they did.
it.each([10_000, 100, 0.5])("pairs of jobs on the database file with %s MiB of free space", async (mebibytes) => {
  const lines: string[] = [];
  for (const first of names) {
    for (const second of names)
      lines.push(`${first}, then ${second}: ${await overlap(first, second, mebibytes * 2 ** 20)}\n`);
  }
  await expect(lines.join("")).toMatchFileSnapshot(`overlaps/${mebibytes}-mib.txt`);
});
