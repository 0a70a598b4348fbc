import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";

const program = fileURLToPath(new URL("busy-process.ts", import.meta.url));

describe("exitImmediately", () => {
  for (const code of [0, 2]) {
    it(`ends with ${code} although a thread is in a call that does not come back`, () => {
      const { status, signal, stdout, stderr } = spawnSync(process.execPath, [program, `${code}`], {
        encoding: "utf8",
      });
      expect({ status, signal, stdout, stderr }).toEqual({
        status: code,
        signal: null,
        stdout: "last line\n",
        stderr: "",
      });
    });
  }
});
