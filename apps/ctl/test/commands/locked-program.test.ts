import { describe, expect, it } from "vitest";
import { runLockedProgram } from "../../src/commands/concurrency/locked-program.js";
import { realWorld } from "../../src/process/real-world.js";
import type { World } from "../../src/world.js";
import { hastyClock } from "../hasty-clock.js";

describe("a program whose lock is lost", () => {
  it("is killed when it ignores SIGTERM", async () => {
    const signals: string[] = [];
    const lost = new AbortController();
    const world: World = {
      ...realWorld("etcdctl"),
      clock: hastyClock(),
      onInterrupt: () => () => {},
      runProgram: (_argv, { onStart }) =>
        new Promise((resolve) => {
          onStart?.((signal) => {
            signals.push(signal);
            if (signal === "SIGKILL") resolve({ kind: "signalled", signal });
          });
          lost.abort();
        }),
    };
    await runLockedProgram(["job"], { env: {}, lost: lost.signal }, world);
    expect(signals).toEqual(["SIGTERM", "SIGKILL"]);
  });
});
