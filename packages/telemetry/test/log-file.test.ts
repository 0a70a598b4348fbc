// Only root can create a directory of another user. For anyone else, these tests show that nothing changes.
import { chownSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { openLogOutputs } from "../src/log-output.js";
import { RotatingFile } from "../src/rotating-file.js";

const self = process.getuid?.() ?? 0;
const owner = self || 4321;

function prepare() {
  const directory = mkdtempSync(join(tmpdir(), "log-file-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  chownSync(directory, owner, -1);
  const owners = (): number[] =>
    readdirSync(directory)
      .sort()
      .map((name) => statSync(join(directory, name)).uid);
  return { directory, owners };
}

it("keeps a new log file in another user's directory, and leaves an existing one alone", () => {
  const { directory, owners } = prepare();
  writeFileSync(join(directory, "old.log"), "");
  chownSync(join(directory, "old.log"), owner, -1);
  openLogOutputs([join(directory, "new.log"), join(directory, "old.log")]).close();
  expect(owners()).toEqual([self, owner]);
});

it.each([false, true])(
  "gives rotated and compressed files to the owner of the log (deferred: %s)",
  async (isDeferred) => {
    const { directory, owners } = prepare();
    writeFileSync(join(directory, "etcd.log"), "");
    chownSync(join(directory, "etcd.log"), owner, -1);
    const rotation = { bytesMax: 8, daysMax: 0, filesMax: 0, isLocalTime: false, isCompressed: true };
    const ports = { clock: { wallMs: () => 0 }, isDeferred: () => isDeferred };
    const file = new RotatingFile(join(directory, "etcd.log"), rotation, ports);
    file.write("first\n");
    file.write("second\n");
    await file.cleanupDone;
    file.close();
    expect(owners()).toEqual([owner, owner]);
  },
);
