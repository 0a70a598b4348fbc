import { cpSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { checkTarget, unfinishedRestoreIn } from "../src/member-target.js";
import { makeMember } from "../src/make-member.js";
import type { MemberPaths } from "../src/member-directory.js";
import { ports, removeScratch, scratchDirectory } from "./scratch.js";

afterEach(removeScratch);

/** A directory with these entries: a name that ends in a slash is a directory. */
function buildTree(...entries: readonly string[]): string {
  const root = scratchDirectory();
  for (const entry of entries) {
    mkdirSync(entry.endsWith("/") ? join(root, entry) : dirname(join(root, entry)), { recursive: true });
    if (!entry.endsWith("/")) writeFileSync(join(root, entry), "before");
  }
  return root;
}

const filesIn = (root: string): string[] =>
  readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((one) => one.isFile())
    .map((one) => join(one.parentPath, one.name).slice(root.length + 1))
    .sort();

const targetIn = (root: string, walDir?: string) => ({ dataDir: `${root}/d`, walDir: walDir && `${root}/${walDir}` });

async function write({ database, log }: MemberPaths): Promise<void> {
  writeFileSync(database, "new");
  writeFileSync(`${log}/0.wal`, "new");
}

describe("makeMember", () => {
  it.each<[string, string[], string | undefined, string]>([
    ["new volumes", ["d/lost+found/", "w/lost+found/"], "w", "w"],
    ["the empty directories of a member", ["d/member/wal/lost+found/", "d/member/snap/"], undefined, "d/member/wal"],
    ["a log directory with new parents and a trailing slash", [], "a/b/w/", "a/b/w"],
    ["the default log directory, spelled out", [], "d/./member/wal/", "d/member/wal"],
    ["a new log directory in the data directory", [], "d/w", "d/w"],
    ["an existing log directory in the data directory", ["d/w/"], "d/w", "d/w"],
    ["what an earlier release has left", [`d/member.${process.pid}.part/snap/db`], undefined, "d/member/wal"],
  ])("takes %s", async (_, entries, walDir, log) => {
    const root = buildTree(...entries);
    checkTarget(targetIn(root, walDir));
    await makeMember(targetIn(root, walDir), ports, write);
    expect(filesIn(root)).toEqual(["d/member/snap/db", `${log}/0.wal`].sort());
    expect(unfinishedRestoreIn(readdirSync(`${root}/d`))).toBeUndefined();
  });

  it("writes through symbolic links and keeps them", async () => {
    const root = buildTree("volume/data/", "volume/log/");
    symlinkSync("volume/data", `${root}/d`);
    symlinkSync("volume/log", `${root}/w`);
    checkTarget(targetIn(root, "w"));
    await makeMember(targetIn(root, "w"), ports, write);
    expect(filesIn(`${root}/volume`)).toEqual(["data/member/snap/db", "log/0.wal"]);
  });

  it.each<[string, string, RegExp]>([
    ["a member", "d/member/snap/db", /^datadir\/not-empty/],
    ["a file that is named like a leftover", "d/backup.99999999.part", /^datadir\/not-empty/],
    ["a log", "w/0.wal", /^datadir\/exists/],
  ])("leaves %s alone", async (_, file, rejection) => {
    const root = buildTree(file);
    await expect(makeMember(targetIn(root, "w"), ports, write)).rejects.toThrow(rejection);
    expect(filesIn(root)).toEqual([file]);
  });

  it("leaves nothing that would stop the next attempt when it fails", async () => {
    const root = buildTree();
    const failing = async (paths: MemberPaths): Promise<void> => {
      await write(paths);
      throw Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
    };
    await expect(makeMember(targetIn(root, "w"), ports, failing)).rejects.toThrow(/^datadir\/io: .*no space/);
    expect(readdirSync(root, { recursive: true })).toEqual(["d"]);
  });

  it("refuses a second attempt while the first one runs", async () => {
    const root = buildTree();
    await makeMember(targetIn(root), ports, async (paths) => {
      await write(paths);
      await expect(makeMember(targetIn(root), ports, write)).rejects.toThrow(/^datadir\/busy/);
    });
    expect(filesIn(root)).toEqual(["d/member/snap/db", "d/member/wal/0.wal"]);
  });

  it("marks the directory while it builds, and starts over after a kill", async () => {
    const [root, killed] = [buildTree(), buildTree()];
    await makeMember(targetIn(root, "w"), ports, async (paths) => {
      await write(paths);
      cpSync(root, killed, { recursive: true });
    });
    expect(unfinishedRestoreIn(readdirSync(`${killed}/d`))).toBe("restore.part");
    checkTarget(targetIn(killed, "w"));
    await makeMember(targetIn(killed, "w"), ports, write);
    expect(filesIn(killed)).toEqual(filesIn(root));
  });

  it("removes what a killed attempt had moved into place, unless a member has run there", async () => {
    const root = buildTree("d/restore.part/", "w/old.wal", "d/member/snap/db", "d/member/lock", "elsewhere");
    writeFileSync(`${root}/d/restore.part/moving`, `${root}/w/old.wal\0${root}/d/member\0${root}/elsewhere\0`);
    await expect(makeMember(targetIn(root, "w"), ports, write)).rejects.toThrow(/^datadir\/not-empty/);
    rmSync(`${root}/d/member/lock`);
    await makeMember(targetIn(root, "w"), ports, write);
    expect(filesIn(root)).toEqual(["d/member/snap/db", "elsewhere", "w/0.wal"]);
  });
});
