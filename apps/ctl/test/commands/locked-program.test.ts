import { describe, expect, it } from "vitest";
import { runLockedProgram } from "../../src/commands/concurrency/locked-program.js";
import { realProcessIo } from "../../src/process/real-process-io.js";
import { type ChildEnd, ClosedPipe, type ProcessIo } from "../../src/process-io.js";
import { hastyClock } from "../hasty-clock.js";

const settled = () => new Promise(setImmediate);

/** A job that only SIGKILL ends by itself, run by a process whose standard error is closed. */
function start() {
  const signals: string[] = [];
  const lost = new AbortController();
  const [command, all] = [Promise.withResolvers<ChildEnd>(), Promise.withResolvers<void>()];
  let onInterrupt: (terminateRest: () => void) => void = () => {};
  const interrupt = () => onInterrupt(() => void signals.push("rest SIGTERM"));
  const io: ProcessIo = {
    ...realProcessIo("etcdctl"),
    clock: hastyClock(),
    startJob: async () => ({
      commandEnded: command.promise,
      ended: all.promise.then(() => command.promise),
      onInterrupt(run) {
        onInterrupt = run;
      },
      signalAll(signal) {
        signals.push(`all ${signal}`);
        if (signal === "SIGKILL") all.resolve();
      },
    }),
  };
  const warn = (): never => {
    throw new ClosedPipe();
  };
  const ended = runLockedProgram(["job"], { env: {}, stdin: "none", lost: lost.signal, warn }, io);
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

  it("lets the command handle an interrupt before it stops the other processes", async () => {
    const { signals, interrupt, endCommand, endAll, ended } = start();
    await settled();
    interrupt();
    await settled();
    expect(signals).toEqual([]);
    endCommand();
    await settled();
    interrupt();
    expect(signals).toEqual(["rest SIGTERM", "rest SIGTERM"]);
    endAll();
    await ended;
  });
});
