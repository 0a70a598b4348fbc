import { describe, expect, it } from "vitest";
import { runLockedProgram } from "../../src/commands/concurrency/locked-program.js";
import { realWorld } from "../../src/process/real-world.js";
import { type ChildEnd, ClosedPipe, type EndingSignal, type World } from "../../src/world.js";
import { hastyClock } from "../hasty-clock.js";

const settled = () => new Promise(setImmediate);

/** A job that only SIGKILL ends by itself, run by a process whose standard error is closed. */
function start({ isInForeground = false } = {}) {
  const signals: string[] = [];
  const lost = new AbortController();
  const [command, all] = [Promise.withResolvers<ChildEnd>(), Promise.withResolvers<void>()];
  let interrupt: (signal: EndingSignal) => void = () => {};
  const world: World = {
    ...realWorld("etcdctl"),
    clock: hastyClock(),
    onInterrupt(run) {
      interrupt = run;
      return () => {};
    },
    startJob: async () => ({
      commandEnded: command.promise,
      ended: all.promise.then(() => command.promise),
      isInForeground: () => isInForeground,
      signalCommand: (signal) => void signals.push(`command ${signal}`),
      signalAll(signal) {
        signals.push(`all ${signal}`);
        if (signal === "SIGKILL") all.resolve();
      },
    }),
  };
  const warn = (): never => {
    throw new ClosedPipe();
  };
  const ended = runLockedProgram(["job"], { env: {}, lost: lost.signal, warn }, world);
  const endCommand = () => command.resolve({ kind: "exited", code: 3 });
  return { signals, lost, interrupt, endCommand, endAll: all.resolve, ended };
}

describe("runLockedProgram", () => {
  it("kills what ignores SIGTERM after the lock is lost, although the command has ended", async () => {
    const { signals, lost, endCommand, ended } = start();
    lost.abort(new Error("revoked"));
    endCommand();
    expect(await ended).toEqual({ kind: "exited", code: 3 });
    expect(signals).toEqual(["all SIGTERM", "all SIGKILL"]);
  });

  it.each([
    ["SIGTERM", true, ["command SIGTERM"]],
    ["SIGINT", false, ["command SIGINT"]],
    ["SIGINT", true, []],
  ] as const)("lets the command handle %s first (in the foreground: %s)", async (signal, isInForeground, passedOn) => {
    const { signals, interrupt, endCommand, endAll, ended } = start({ isInForeground });
    interrupt(signal);
    await settled();
    expect(signals.splice(0)).toEqual(passedOn);
    endCommand();
    await settled();
    interrupt(signal);
    await settled();
    expect(signals).toEqual(["all SIGTERM", "all SIGTERM"]);
    endAll();
    await ended;
  });
});
