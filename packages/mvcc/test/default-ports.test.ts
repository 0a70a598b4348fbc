import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, it, onTestFinished } from "vitest";

it("openMvcc without ports ends the process when its file is removed", () => {
  const directory = mkdtempSync(`${tmpdir()}/default-ports-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const program = `
    const path = ${JSON.stringify(`${directory}/db`)};
    process.on("uncaughtException", () => console.log("survived"));
    const store = require("@quorate/mvcc").openMvcc({ path });
    const put = (index) => {
      const transaction = store.begin({ index, term: 1 });
      transaction.put({ key: Uint8Array.of(1), value: Uint8Array.of(index), lease: undefined });
      transaction.commit();
      return store.checkpoint();
    };
    put(1).then(() => {
      console.log("durable");
      require("node:fs").rmSync(path);
      return put(2).finally(() => console.log("survived"));
    });`;
  const { status, stdout, stderr } = spawnSync(process.execPath, ["-e", program], {
    cwd: import.meta.dirname,
    encoding: "utf8",
    timeout: 60_000,
  });
  expect({ status, stdout }).toEqual({ status: 1, stdout: "durable\n" });
  expect(stderr).toContain("MvccError");
});
