import {
  chmodSync,
  chownSync,
  linkSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { copyOwnerAndMode, inheritOwner, inheritOwnerInBackground } from "../src/internal.js";

const self = process.getuid?.() ?? 0;
/** Only root can create a directory of another user. For anyone else, these tests show that nothing changes. */
const owner = self || 4321;
const ownerOf = (path: string): number => lstatSync(path).uid;

function prepare({ hasData = true } = {}) {
  const top = mkdtempSync(join(tmpdir(), "ownership-"));
  onTestFinished(() => rmSync(top, { recursive: true }));
  const directory = join(top, "data");
  mkdirSync(directory);
  chownSync(directory, owner, -1);
  const create = (name: string, home = directory): string => {
    writeFileSync(join(home, name), "", { mode: 0o600 });
    return join(home, name);
  };
  if (hasData) chownSync(create("db"), owner, -1);
  return { top, directory, create };
}

describe.each([inheritOwner, inheritOwnerInBackground])("%o", (inherit) => {
  it("gives a file and a directory to the owner of the data, also through a link to it", async () => {
    const { top, directory, create } = prepare();
    symlinkSync(directory, join(top, "link"));
    mkdirSync(join(directory, "folder"));
    const paths = [create("file"), join(directory, "folder"), create("other", join(top, "link"))];
    for (const path of paths) await inherit(path);
    expect(paths.map(ownerOf)).toEqual([owner, owner, owner]);
  });

  it.each([symlinkSync, linkSync])("leaves alone the target of %o", async (link) => {
    const { top, directory, create } = prepare();
    const target = create("elsewhere", top);
    link(target, join(directory, "file"));
    await inherit(join(directory, "file"));
    expect(ownerOf(target)).toBe(self);
  });

  it("takes neither an empty directory nor other files for a service's data", async () => {
    const { directory, create } = prepare({ hasData: false });
    const first = create("first");
    await inherit(first);
    for (const name of ["lost+found", "member", "member/snap"]) mkdirSync(join(directory, name));
    for (const name of [".keep", "README", "saved.db"]) create(name);
    for (const name of readdirSync(directory, { recursive: true, encoding: "utf8" }))
      if (name !== "first") chownSync(join(directory, name), owner, -1);
    const later = [create("second"), create("member/lock"), create("member/snap/db")];
    for (const path of later) await inherit(path);
    expect([first, ...later].map(ownerOf)).toEqual([self, self, self, self]);
  });

  it.each([
    { data: 0o640, file: 0o600, folder: 0o700 },
    { data: 0o660, file: 0o660, folder: 0o770 },
    { data: 0o666, file: 0o666, folder: 0o777 },
  ])("lets everybody who can write the data use a new file and directory: %o", async (modes) => {
    const { directory, create } = prepare();
    chmodSync(join(directory, "db"), modes.data);
    mkdirSync(join(directory, "folder"), 0o700);
    const paths = [create("file"), join(directory, "folder")];
    for (const path of paths) await inherit(path);
    expect(paths.map(ownerOf)).toEqual([owner, owner]);
    const expected = self === 0 ? [modes.file, modes.folder] : [0o600, 0o700];
    expect(paths.map((path) => lstatSync(path).mode & 0o777)).toEqual(expected);
  });

  it("lets the group use a new file beside group-writable data that root itself owns", async () => {
    const { directory, create } = prepare();
    for (const path of [directory, join(directory, "db")]) {
      chownSync(path, self, self === 0 ? 2000 : -1);
      chmodSync(path, lstatSync(path).mode | 0o060);
    }
    const path = create("file");
    await inherit(path);
    expect(lstatSync(path).gid).toBe(lstatSync(directory).gid);
    expect(lstatSync(path).mode & 0o777).toBe(self === 0 ? 0o660 : 0o600);
  });

  it("shares a file with the group of the data, not with that of the directory", async () => {
    const { directory, create } = prepare();
    const database = join(directory, "db");
    chmodSync(database, 0o660);
    if (self === 0) chownSync(database, owner, 2000);
    const path = create("file");
    await inherit(path);
    expect(lstatSync(path).gid).toBe(lstatSync(database).gid);
  });

  it("gives a file to the owner of a model, without any data", async () => {
    const { directory, create } = prepare({ hasData: false });
    const path = create("file");
    await inherit(path, directory);
    expect(ownerOf(path)).toBe(owner);
  });

  it("leaves alone a file in a shared directory, and accepts one that is gone", async () => {
    const { directory, create } = prepare();
    chmodSync(directory, 0o1777);
    const path = create("file");
    await inherit(path);
    await inherit(join(directory, "gone"));
    expect(ownerOf(path)).toBe(self);
  });
});

it("gives a replacement the owner and the mode of the file that it replaces", () => {
  const { top, create } = prepare();
  const [replaced, replacement] = [create("old", top), create("new", top)];
  chownSync(replaced, owner, -1);
  chmodSync(replaced, 0o640);
  copyOwnerAndMode(replacement, replaced);
  expect([ownerOf(replacement), lstatSync(replacement).mode & 0o777]).toEqual([owner, 0o640]);
});
