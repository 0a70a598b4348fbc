import { rpcs } from "@quorate/client";
import { formatGoFixed } from "@quorate/common/internal";
import type { Session } from "../../connection/session.js";
import { ExitCode } from "../../exit-codes.js";
import { argumentBytes } from "../../cli/argument-bytes.js";
import { defineCommand } from "../../cli/command.js";
import { Progress } from "../../output/progress.js";
import type { ProcessIo } from "../../process-io.js";
import { untilInterrupted } from "../concurrency/interrupts.js";
import {
  checkFlags,
  cleanUp,
  requireNoKeys,
  keysUnder,
  type LoadName,
  RequestStats,
  readLoad,
  writeTimeoutMs,
} from "./load.js";

type Plan = { readonly writesPerSecond: number; readonly clients: number; readonly seconds: number };

const plans: Readonly<Record<LoadName, Plan>> = {
  s: { writesPerSecond: 150, clients: 50, seconds: 60 },
  m: { writesPerSecond: 1_000, clients: 200, seconds: 60 },
  l: { writesPerSecond: 8_000, clients: 500, seconds: 60 },
  xl: { writesPerSecond: 15_000, clients: 1_000, seconds: 60 },
};
const keyBytes = 256;
const value = new Uint8Array(1_024);
const tickMs = 10;
/** The fraction of the target rate that the throughput must exceed. */
const throughputFractionMin = 0.9;
const slowestMaxSeconds = 0.5;
const deviationMaxSeconds = 0.1;

export const checkPerf = defineCommand({
  name: "perf",
  usage: "[options]",
  short: "Check the performance of the etcd cluster",
  long: "Writes at a constant rate for a minute, checks throughput and latency, and deletes the test keys.",
  flags: checkFlags("/etcdctl-check-perf/"),
  async run(context) {
    const { prefix, load } = context.flags;
    const plan = plans[readLoad(load)];
    const session = await context.connect();
    await requireNoKeys(
      session,
      prefix,
      `prefix "${prefix}" has keys. Delete with 'etcdctl del --prefix ${prefix}' first`,
    );
    // `seconds` is how long the writes took.
    const { stats, seconds } = await untilInterrupted(context.io, async (interrupted) => {
      const result = await writeSteadily(session, { plan, prefix }, interrupted, context.io);
      await cleanUp(session, keysUnder(prefix), context);
      return result;
    });
    const { lines, isGood } = evaluate(stats, plan, seconds);
    context.printText((page) => {
      for (const line of lines) page.line(line);
    });
    return isGood ? ExitCode.Success : ExitCode.Error;
  },
});

/** Sends writes at the planned rate, with at most `plan.clients` of them in flight. */
async function writeSteadily(
  session: Session,
  { plan, prefix }: { plan: Plan; prefix: string },
  interrupted: AbortSignal,
  io: ProcessIo,
): Promise<{ stats: RequestStats; seconds: number }> {
  const { clock } = io;
  const stats = new RequestStats();
  const running = new Set<Promise<void>>();
  const startMs = clock.nowMs();
  const elapsedSeconds = () => (clock.nowMs() - startMs) / 1_000;
  const progress = new Progress(io);
  let sent = 0;
  while (elapsedSeconds() < plan.seconds && !interrupted.aborted) {
    // The number of writes that should have been sent by now.
    const due = Math.floor(elapsedSeconds() * plan.writesPerSecond);
    for (; sent < due && running.size < plan.clients; sent += 1) {
      const key = randomKey(prefix);
      const put = () =>
        session.client.call(rpcs.put, { key, value }, { timeoutMs: writeTimeoutMs, retryWrites: "always" });
      const one: Promise<void> = stats.measure(put, io).finally(() => running.delete(one));
      running.add(one);
    }
    progress.show(() => `${Math.floor(elapsedSeconds())} of ${plan.seconds} s, ${stats.count} writes`);
    await new Promise<void>((resolve) => clock.after(tickMs, resolve));
  }
  await Promise.all(running);
  progress.end();
  return { stats, seconds: elapsedSeconds() };
}

function randomKey(prefix: string): Uint8Array {
  return Buffer.concat([argumentBytes(prefix), crypto.getRandomValues(new Uint8Array(keyBytes))]);
}

/** Compares the measurements with the thresholds, and returns the PASS and FAIL lines. */
export function evaluate(stats: RequestStats, plan: Plan, seconds: number): { lines: string[]; isGood: boolean } {
  const perSecond = stats.count / seconds;
  const { slowestSeconds, deviationSeconds } = stats;
  const failures = stats.failureLines();
  const checks = [
    perSecond > plan.writesPerSecond * throughputFractionMin
      ? `PASS: Throughput is ${Math.floor(perSecond) + 1} writes/s`
      : `FAIL: Throughput too low: ${Math.floor(perSecond) + 1} writes/s`,
    slowestSeconds <= slowestMaxSeconds
      ? `PASS: Slowest request took ${formatGoFixed(slowestSeconds, 6)}s`
      : `Slowest request took too long: ${formatGoFixed(slowestSeconds, 6)}s`,
    deviationSeconds <= deviationMaxSeconds
      ? `PASS: Stddev is ${formatGoFixed(deviationSeconds, 6)}s`
      : `Stddev too high: ${formatGoFixed(deviationSeconds, 6)}s`,
  ];
  const isGood = failures.length === 0 && checks.every((line) => line.startsWith("PASS"));
  return { lines: [...failures, ...checks, isGood ? "PASS" : "FAIL"], isGood };
}
