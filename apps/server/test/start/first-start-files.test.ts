import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { silentLogger, type Term, type LogIndex } from "@quorate/common";
import { directoriesOf } from "@quorate/datadir";
import { encodeHardState } from "@quorate/raft";
import { lockDirectory, openWal } from "@quorate/wal";
import { describe, expect, it, onTestFinished } from "vitest";
import { prepareDirectories } from "../../src/start/data-directory.js";
import { FirstStartFiles } from "../../src/start/first-start-files.js";
import { scratchDirectory } from "../process/scratch.js";

const withPeers = { isAlone: false, isRegistered: false };

async function begin(directories = directoriesOf(join(scratchDirectory(), "data"))) {
  const files = new FirstStartFiles(directories);
  prepareDirectories(directories);
  const lock = await lockDirectory(directories.member);
  onTestFinished(() => lock.release());
  files.locked(lock);
  files.postponeLogDirectory();
  const createMember = async (term: number): Promise<void> => {
    files.createLogDirectory();
    const options = { directory: directories.log, metadata: new Uint8Array(0), lock: false, segmentBytesMax: 65_536 };
    const { wal } = await openWal({ ...options, thread: false });
    const state = encodeHardState({ term: term as Term, vote: undefined, commit: 0 as LogIndex });
    await new Promise<void>((resolve) => wal.append({ entries: [], state, mustSync: true }, resolve));
    await wal.close();
    writeFileSync(directories.database, "");
  };
  return { ...directories, files, lock, createMember };
}

describe("the files of a first start", () => {
  it("include no log directory until the member has an ID", async () => {
    const { files, log } = await begin();
    expect(existsSync(log)).toBe(false);
    files.createLogDirectory();
    expect(existsSync(log)).toBe(true);
  });

  it.each([
    ["has promised nothing", 1, withPeers, undefined, false],
    ["is alone", 2, { ...withPeers, isAlone: true }, undefined, false],
    ["may have voted", 2, withPeers, undefined, true],
    ["is known to a discovery service", 1, { ...withPeers, isRegistered: true }, undefined, true],
    ["was added to a cluster", 1, withPeers, "member/joining", true],
    ["must not start again", 1, { ...withPeers, isAlone: true }, "member/snap/log-outdated", true],
  ])("stay only if the member needs them, and this one %s", async (_, term, start, mark, isKept) => {
    const { files, data, database, createMember } = await begin();
    await createMember(term);
    if (mark !== undefined) writeFileSync(join(data, mark), "");
    files.discard(start, silentLogger);
    expect([existsSync(data), existsSync(database)]).toEqual([isKept, isKept]);
  });

  it("do not include directories and files that were there", async () => {
    const directories = directoriesOf(scratchDirectory(), scratchDirectory());
    mkdirSync(join(directories.log, "lost+found"));
    mkdirSync(directories.member);
    for (const name of ["owner.txt", "owner.recovered"]) writeFileSync(join(directories.log, name), "");
    writeFileSync(join(directories.member, "changes"), "");
    const { files, member, log, createMember } = await begin(directories);
    await createMember(1);
    for (const name of ["owner.generation", "owner.notes"]) writeFileSync(join(log, name), "");
    files.discard(withPeers, silentLogger);
    expect(readdirSync(member)).toEqual(["changes"]);
    expect(readdirSync(log).sort()).toEqual(["lost+found", "owner.notes", "owner.recovered", "owner.txt"]);
  });

  it.each([
    [undefined, false],
    ["mayBecomeMember", true],
    ["createLogDirectory", true],
  ] as const)("stay at a signal only if the member may be known (after %s: %s)", async (step, isKept) => {
    const { files, data, lock } = await begin();
    if (step !== undefined) files[step]();
    files.interrupt(silentLogger);
    expect([existsSync(data), existsSync(lock.path)]).toEqual([isKept, isKept]);
  });

  it("do not include the data of an earlier start, also with another log directory", async () => {
    const earlier = await begin();
    await earlier.createMember(1);
    earlier.lock.release();
    for (const log of [undefined, join(scratchDirectory(), "wal")]) {
      const { files, lock } = await begin(directoriesOf(earlier.data, log));
      files.discard({ ...withPeers, isAlone: true }, silentLogger);
      lock.release();
      expect(existsSync(earlier.database)).toBe(true);
    }
  });
});
