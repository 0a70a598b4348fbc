// Signals at each step at which a start can wait. With PEER_ETCD, that etcd must meet the same expectations.
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { findFreePort, type MemberOptions, MemberProcess, memberBinary } from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";
import { scratchDirectory } from "../process/scratch.js";
import { dropEntries } from "./short-log.js";
import { launchHosts, stopAll } from "./site.js";

const ignored = ["SIGUSR1", "SIGUSR2", "SIGALRM", "SIGPIPE", "SIGWINCH", "SIGTSTP", "SIGCONT"] as const;
const ends = {
  SIGTERM: { signal: "SIGTERM" },
  SIGINT: { signal: "SIGINT" },
  SIGHUP: { signal: "SIGHUP" },
  SIGQUIT: { code: 2 },
} as const;

/** How to bring a member to a step, and how to tell that it is there. */
type Step = (binary: string) => Promise<MemberOptions & { reached(member: MemberProcess): Promise<unknown> }>;

const logs = (text: string) => (member: MemberProcess) => member.waitForLog(text);

async function besidePeer(port: number) {
  const peerPort = await findFreePort();
  const cluster = `--initial-cluster=default=http://127.0.0.1:${peerPort},other=http://127.0.0.1:${port}`;
  return { peerPort, flags: [cluster, "--election-timeout=30000"] };
}

const commonSteps: Record<string, Step> = {
  lock: async (binary) => {
    const owner = await MemberProcess.launch({ binary });
    onTestFinished(() => owner.dispose());
    await owner.waitForLog("ready to serve client requests");
    return {
      flags: [`--data-dir=${join(owner.directory, "data")}`],
      reached: (member) => member.waitForPort(member.peerPort),
    };
  },
  ask: async () => {
    const port = await findFreePort();
    const silent = createServer((socket) => socket.on("error", () => {})).listen(port, "127.0.0.1");
    onTestFinished(() => void silent.close());
    return { ...(await besidePeer(port)), reached: () => once(silent, "connection") };
  },
  election: async () => ({
    ...(await besidePeer(await findFreePort())),
    reached: logs("now serving peer/client/metrics"),
  }),
  serving: async () => ({ reached: logs("successfully notified init daemon") }),
};

const ownSteps: Record<string, Step> = {
  join: async () => ({ flags: [`--join=http://127.0.0.1:${await findFreePort()}`], reached: logs("waiting to join") }),
  repair: async () => {
    const hosts = await launchHosts(2);
    await stopAll(hosts);
    await dropEntries(hosts[0].data);
    hosts[0].remove("member/snap");
    return {
      flags: [`--data-dir=${hosts[0].data}`],
      explained: ["corruption", /no healthy member/],
      reached: logs("repairing the database"),
    };
  },
};

const programs = [{ name: "Quorate", binary: memberBinary(), steps: { ...commonSteps, ...ownSteps } }];
if (process.env.PEER_ETCD) programs.push({ name: "etcd", binary: process.env.PEER_ETCD, steps: commonSteps });

describe.each(programs)("$name", ({ binary, steps }) => {
  it.each(Object.entries(steps))("reacts to each signal at the step %s", async (_, step) => {
    const { reached, ...options } = await step(binary);
    const exitAfter = async (program: string, harmless: readonly string[], last: string) => {
      await using member = await MemberProcess.prepare({ ...options, binary: program });
      member.start();
      await reached(member);
      for (const signal of harmless) process.kill(member.pid as number, signal);
      await sleep(100);
      for (const signal of ["SIGCONT", last]) process.kill(member.pid as number, signal);
      return await member.exit;
    };
    for (const [signal, end] of Object.entries(ends)) {
      expect(await exitAfter(binary, ignored, signal), signal).toMatchObject(end);
    }
    const withNohup = join(scratchDirectory(), "start");
    writeFileSync(withNohup, `#!/bin/sh\nexec nohup '${binary}' "$@"\n`, { mode: 0o755 });
    expect(await exitAfter(withNohup, ["SIGHUP"], "SIGTERM")).toMatchObject(ends.SIGTERM);
  });
});
