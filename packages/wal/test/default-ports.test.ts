import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, it, onTestFinished } from "vitest";

it.each([true, false])("openWal without ports ends the process when its log is removed (thread: %s)", (thread) => {
  const directory = mkdtempSync(`${tmpdir()}/default-ports-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const program = `
    const { openWal } = require("@quorate/wal");
    const directory = ${JSON.stringify(`${directory}/wal`)};
    process.on("uncaughtException", () => console.log("survived"));
    openWal({ directory, thread: ${thread}, metadata: Uint8Array.of(1) }).then(({ wal }) => {
      const append = (index) =>
        wal.append({ entries: [{ index, data: Uint8Array.of(1) }], mustSync: true }, () => {
          if (index === 1) {
            console.log("acknowledged");
            require("node:fs").rmSync(directory, { recursive: true });
          }
          append(index + 1);
        });
      append(1);
    });`;
  const { status, stdout, stderr } = spawnSync(process.execPath, ["-e", program], {
    cwd: import.meta.dirname,
    encoding: "utf8",
    timeout: 60_000,
  });
  expect({ status, stdout }).toEqual({ status: 1, stdout: "acknowledged\n" });
  expect(stderr).toContain("wal/removed");
});
