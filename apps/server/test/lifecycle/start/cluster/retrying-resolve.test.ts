import { setImmediate as turn } from "node:timers/promises";
import { silentLogger } from "@quorate/common";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { retryingResolve } from "../../../../src/lifecycle/start/cluster/retrying-resolve.js";

function build({ knownAtMs }: { knownAtMs: number }) {
  const clock = new SimulatedClock();
  const startMs = clock.monotonicMs();
  const elapsedMs = (): number => clock.monotonicMs() - startMs;
  const lookUp = async (): Promise<string> =>
    elapsedMs() >= knownAtMs ? "10.0.0.1" : Promise.reject(new Error("unknown"));
  const resolve = retryingResolve({ resolve: lookUp, clock, logger: silentLogger });
  /** Resolves a name while the clock runs. @returns the result, and the time at which it came. */
  return async (): Promise<readonly [unknown, number]> => {
    let outcome: readonly [unknown, number] | undefined;
    const settle = (result: unknown): void => {
      outcome = [result, elapsedMs()];
    };
    resolve("m1").then(settle, settle);
    for (await turn(); outcome === undefined; await turn()) clock.advance(1_000);
    return outcome;
  };
}

describe("retryingResolve", () => {
  it("waits for a name that appears late", async () => {
    expect(await build({ knownAtMs: 20_000 })()).toEqual(["10.0.0.1", 20_000]);
  });

  it("gives up after 30 s for all names together", async () => {
    const resolve = build({ knownAtMs: Number.POSITIVE_INFINITY });
    expect(await resolve()).toEqual([new Error("unknown"), 30_000]);
    expect(await resolve()).toEqual([new Error("unknown"), 30_000]);
  });
});
