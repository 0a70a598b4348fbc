import { execFileSync } from "node:child_process";
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { BackgroundFile } from "../src/background-file.js";

const rotation = { bytesMax: 10, daysMax: 0, filesMax: 0, isLocalTime: false, isCompressed: false };

function open(changes: Partial<typeof rotation> = {}) {
  const directory = mkdtempSync(join(tmpdir(), "quorate-background-"));
  const path = join(directory, "audit.log");
  const file = new BackgroundFile(path, { ...rotation, ...changes }, { wallMs: () => 0 });
  onTestFinished(async () => {
    await file.close();
    rmSync(directory, { recursive: true });
  });
  const names = () => readdirSync(directory).toSorted();
  return {
    directory,
    path,
    file,
    names,
    texts: () => names().map((name) => readFileSync(join(directory, name), "utf8")),
  };
}

test("a full file is rotated between two writes", async () => {
  const { file, texts } = open();
  for (const line of ["one\n", "two\n", "three\n", "a long line\n"]) await file.append(line);
  expect(texts()).toEqual(["one\ntwo\n", "three\n", "a long line\n"]);
});

test("compressed files stay private", async () => {
  const { directory, file, names } = open({ isCompressed: true });
  for (const line of ["first line\n", "second line\n"]) await file.append(line);
  await vi.waitFor(() => expect(names()).toEqual(["audit-1970-01-01T00-00-00.000.log.gz", "audit.log"]), 20_000);
  for (const name of names()) expect(statSync(join(directory, name)).mode & 0o777).toBe(0o600);
});

test("an unfinished line is ended, and a file that another program has moved is replaced", async () => {
  const { path, file, texts } = open({ bytesMax: 100 });
  writeFileSync(path, "unfini");
  await file.append("one\n");
  renameSync(path, `${path}.1`);
  await file.append("two\n");
  expect(texts()).toEqual(["two\n", "unfini\none\n"]);
});

test("a symbolic link is not rotated", async () => {
  const { directory, path, file, names } = open();
  symlinkSync(join(directory, "target"), path);
  for (const line of ["first line\n", "second line\n"]) await file.append(line);
  expect(names()).toEqual(["audit.log", "target"]);
});

test("a write that fits only in part leaves no part of a line", () => {
  const { path, texts } = open();
  const program = `
    import { BackgroundFile } from ${JSON.stringify(new URL("../dist/background-file.js", import.meta.url))};
    const file = new BackgroundFile(process.argv[1], { bytesMax: 1e6 }, { wallMs: Date.now });
    for (const line of ["one", "-".repeat(5000), "two"]) await file.append(line + "\\n").catch((e) => console.log(e.code));
    await file.close();`;
  const limited = 'ulimit -f 2; exec "$0" --input-type=module -e "$1" "$2"';
  expect(String(execFileSync("sh", ["-c", limited, process.execPath, program, path]))).toBe("EFBIG\n");
  expect(texts()).toEqual(["one\ntwo\n"]);
});
