import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RealClock, RealRandom } from "@quorate/common";
import { findFreePort } from "@quorate/tests-harness";
import { onTestFinished } from "vitest";
import { memberStarter } from "../../src/lifecycle/compose.js";
import { realTurn } from "../../src/ports/turn.js";
import { type ProcessContext, type RunningMember, runDaemon } from "../../src/lifecycle/process/daemon.js";
import { realProcessContext, realProcessInfo, realWait } from "../../src/lifecycle/process/real-process.js";

/** A member in this process that serves on real sockets. */
export type ServingMember = Readonly<{
  port: number;
  directory: string;
  /** Undefined when it did not start. */
  running: RunningMember | undefined;
  /** The lines of its log so far. */
  log(): readonly Readonly<{ level: string; msg: string; error?: string; advice?: string }>[];
  stop(): Promise<void>;
}>;

/** Starts a member. It is stopped at the end of the test. */
export async function serve(
  flags: readonly string[],
  given: {
    scheme?: "http" | "https";
    port?: number;
    directory?: string;
    filesMax?: number;
    awaitsReadiness?: boolean;
  } = {},
): Promise<ServingMember> {
  const port = given.port ?? (await findFreePort());
  const peer = `http://127.0.0.1:${await findFreePort()}`;
  const client = `${given.scheme ?? "http"}://127.0.0.1:${port}`;
  const directory = given.directory ?? mkdtempSync(join(tmpdir(), "quorate-serving-"));
  const logFile = join(directory, "log");
  const argv = [
    "--name=one",
    `--data-dir=${join(directory, "data")}`,
    `--log-outputs=${logFile}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
    `--initial-cluster=one=${peer}`,
    ...flags,
  ];
  const real = realProcessContext();
  const signals = { ...real.signals, on: () => {}, off: () => {} };
  const quiet = { onUncaught: () => {}, writeError: () => {}, exit: () => {}, end: () => {} };
  const world: ProcessContext = { ...real, ...quiet, argv, environment: {}, signals, notifyInit: undefined };
  const ports = {
    ...{ clock: new RealClock(), random: new RealRandom(), turn: realTurn },
    wait: realWait,
    process: { ...realProcessInfo, fileDescriptorLimit: () => given.filesMax ?? realProcessInfo.fileDescriptorLimit() },
  };
  let running: RunningMember | undefined;
  const opened = Promise.withResolvers<void>();
  const daemon = runDaemon(world, async (context) => {
    const member = await memberStarter(ports)(context);
    if (!("kind" in member)) running = member;
    if (running !== undefined && given.awaitsReadiness === false) opened.resolve();
    return member;
  });
  await Promise.race([daemon, opened.promise]);
  const stop = async (): Promise<void> => {
    const member = running;
    running = undefined;
    await member?.stop();
  };
  onTestFinished(async () => {
    await stop();
    if (given.directory === undefined) rmSync(directory, { recursive: true, force: true });
  });
  const log = (): ReturnType<ServingMember["log"]> =>
    readFileSync(logFile, "utf8")
      .split("\n")
      .filter(Boolean)
      .map((line) => JSON.parse(line) as ReturnType<ServingMember["log"]>[number]);
  return { port, directory, running, log, stop };
}
