// Signals at each step of a start. With PEER_ETCD, that etcd must meet the same expectations.
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  checkoutLauncher,
  findFreePort,
  type MemberOptions,
  MemberProcess,
  memberBinary,
  until,
} from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";
import { dropEntries } from "./short-log.js";
import { etcdBinary, expectHealthy, type Host, hasEtcd, hasNamespaces, launchHosts, stopAll, under } from "./site.js";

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
    expect(await exitAfter(under("nohup", binary), ["SIGHUP"], "SIGTERM")).toMatchObject(ends.SIGTERM);
  });
});

const firstProcess = "unshare --map-root-user --pid --fork --kill-child --mount-proc";

/** A command under which a member gets these signals when it logs `text`, or without one, before its own code runs. */
function signalled(text: string, signals: readonly string[]): string {
  const preload = join(import.meta.dirname, "signal-at.cjs");
  return `env NODE_OPTIONS='--require ${preload}' SIGNAL_AT='${text}' SIGNALS=${signals}`;
}

async function exitUnder(command: string, host: Host, ...flags: string[]) {
  host.binary = under(command, checkoutLauncher); // The single executable ignores NODE_OPTIONS.
  const member = await host.start(...flags);
  host.binary = undefined;
  await until("the member to exit", () => !member.isRunning, { everyMs: 20 });
  return member.exit;
}

describe.each([
  { step: "convert", text: "conversion progress", binary: etcdBinary, flags: ["--migrate-from-etcd"] },
  { step: "check", text: "checking the database", flags: [] },
  { step: "open", text: '"step":"open"', flags: [] },
])("the step $step, which does not wait", ({ step, text, binary, flags }) => {
  it.for([false, true])("ends at each signal, and loses nothing (as PID 1: %s)", async (isFirst, { skip }) => {
    skip(binary !== undefined && !hasEtcd(), "needs etcd");
    skip(isFirst && !hasNamespaces(), "needs user namespaces");
    const [host] = await launchHosts(1, binary);
    await host.stop();
    if (step === "check") writeFileSync(host.path("snap/db.suspect"), "");
    const reset = host.copy();
    for (const [signal, end] of Object.entries(ends)) {
      reset();
      const command = signalled(text, [...ignored.filter((one) => one !== "SIGTSTP"), signal]);
      const exit = await exitUnder(isFirst ? `${firstProcess} ${command}` : command, host, ...flags);
      expect(exit, signal).toMatchObject(isFirst && "signal" in end ? { code: 0 } : end);
      await host.start(...flags);
      await expectHealthy([host]);
      await host.stop();
    }
  });
});

it("ends as PID 1 at a SIGTERM during Node's own start", async ({ skip }) => {
  skip(!hasNamespaces(), "needs user namespaces");
  const [host] = await launchHosts(1, under(firstProcess));
  await host.process?.stop("SIGKILL");
  expect(await exitUnder(`${firstProcess} ${signalled("", ["SIGTERM"])}`, host)).toMatchObject({ code: 0 });
});
