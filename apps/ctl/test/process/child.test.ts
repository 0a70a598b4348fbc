import { describe, expect, it, onTestFinished, vi } from "vitest";
import { runProgram } from "../../src/process/child.js";

describe("runProgram", () => {
  const cases = [
    ["a directory", "/", "fork/exec /: permission denied"],
    ["a path that is not there", "/no/such", "fork/exec /no/such: no such file or directory"],
    ["a name that is nowhere", "no-such", 'exec: "no-such": executable file not found in $PATH'],
  ] as const;
  for (const [what, program, message] of cases) {
    it(`says of ${what} what Go says`, async () => {
      expect(await runProgram([program], { env: {}, stdin: "none" })).toEqual({ kind: "failed", message });
    });
  }

  it("passes on the environment without what the launcher has recorded for lock", async () => {
    vi.stubEnv("QUORATE_CALLER_ENVIRONMENT", "QT0x").stubEnv("KEPT", "a");
    onTestFinished(() => void vi.unstubAllEnvs());
    const check = 'test "$QUORATE_CALLER_ENVIRONMENT$KEPT$ADDED" = ab';
    const end = await runProgram(["sh", "-c", check], { env: { ADDED: "b" }, stdin: "none" });
    expect(end).toEqual({ kind: "exited", code: 0 });
  });
});
