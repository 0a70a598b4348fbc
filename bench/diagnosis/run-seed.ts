// Runs the faults of one seed in a real cluster, and asks `quoratectl` about them while they last.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, copyFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import {
  ControlGroup,
  checkoutLauncher,
  isolated,
  issueCertificate,
  makeCertificates,
  openssl,
} from "@quorate/tests-harness";
import { advisedCommands } from "./advised-commands.ts";
import { type Fault, type LinkFault, members, type Plan } from "./draw-faults.ts";

/** What stage.go carries out. */
type Step = Readonly<{
  links?: readonly (LinkFault & { from: number; to: number })[];
  pause?: Readonly<{ member: number; runsMs: number; pausesMs: number }>;
  kill?: number;
  flood?: number;
  busyClients?: number;
  timePuts?: boolean;
  run?: readonly string[];
  host?: number;
}>;

/** A command that the diagnosis has advised. For a remedy, `putMs` has the median put at each member before and after it. */
export type FollowedAdvice = Readonly<{
  command: string;
  hasSucceeded: boolean;
  putMs?: Readonly<{ before: number[]; after: number[] }>;
}>;

/** The JSON output of `quoratectl`, which is empty if it has failed, and the wall-clock time at which the faults began. */
export type Responses = Readonly<{
  diagnosis: string;
  traces: string;
  beganMs: number;
  followed: readonly FollowedAdvice[];
}>;
type Place = Readonly<{ pid: number; group: ControlGroup; directory: string }>;
export type Options = Readonly<{ program: string; directory: string; faultSeconds: number }>;

const warmUpMs = 3000;
/** An earlier fault lasts this long, and the cluster is then left alone for the second period. */
const earlierMs = 5000;
const recoveryMs = 15_000;
/** A new leader gets this long before the puts are timed again. */
const settlingMs = 1000;
const clientHost = members.length;
const memoryBytes = 512 * 1024 * 1024;
const slowDisk = join(import.meta.dirname, "../../tests/console/src/slow-disk.cjs");
const endpoints = members.map((member) => `http://192.0.2.${member + 1}:2379`).join();

export async function runSeed(
  { load, faults, earlier }: Plan,
  { program, directory, faultSeconds }: Options,
): Promise<Responses> {
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  const groups = members.map((member) => new ControlGroup(limitsOf(faults.find((one) => one.member === member))));
  const servers = groups.map((group, member) => launcher(group, directory, member, faults));
  const words = [
    "timeout",
    `${faultSeconds + 180}`,
    program,
    `-idle=${load === "idle"}`,
    `-fault=${faultSeconds + 120}s`,
  ];
  // The members' data is in a private /dev/shm, so that other users of the machine's disk are no fault.
  const mounted = ["sh", "-c", 'mount -t tmpfs none /dev/shm && exec "$@"', "sh", ...words, servers.join(), directory];
  const child = spawn("unshare", [...isolated, ...mounted], { stdio: ["pipe", "pipe", "inherit"] });
  const ended = once(child, "close");
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const next = async <Output>(): Promise<Output> => {
    const { value } = await lines.next();
    if (value === undefined) throw new Error(`the cluster in ${directory} has ended early`);
    return JSON.parse(value);
  };
  const carryOut = (step: Step): Promise<string> => {
    child.stdin.write(`${JSON.stringify(step)}\n`);
    return next();
  };
  try {
    const pids = await next<number[]>();
    if (load === "busy") await carryOut({ busyClients: 8 });
    await sleep(warmUpMs);
    const placeOf = ({ member }: Fault): Place => ({
      pid: pids[member] as number,
      group: groups[member] as ControlGroup,
      directory,
    });
    if (earlier !== undefined) {
      for (const step of inject(earlier, placeOf(earlier))) await carryOut(step);
      await sleep(earlierMs);
      for (const step of heal(earlier, placeOf(earlier))) await carryOut(step);
      await sleep(recoveryMs);
    }
    const beganMs = Date.now();
    for (const fault of faults) for (const step of inject(fault, placeOf(fault))) await carryOut(step);
    await sleep(1000 * faultSeconds);
    const ctl = [join(dirname(checkoutLauncher), "quoratectl"), `--endpoints=${endpoints}`];
    const script = '"$@" trace --limit=5 >"$0/traces.json" & "$@" diagnose; wait';
    const diagnosis = await carryOut({ run: ["sh", "-c", script, directory, ...ctl, "--write-out=json"] });
    const traces = await carryOut({ run: ["cat", join(directory, "traces.json")] });
    const followed: FollowedAdvice[] = [];
    for (const command of advisedCommands(diagnosis)) followed.push(await follow(command, ctl, carryOut));
    return { diagnosis, traces, beganMs, followed };
  } finally {
    child.stdin.end();
    await ended;
    for (const group of groups) group.remove();
  }
}

async function follow(
  command: string,
  ctl: readonly string[],
  carryOut: (step: Step) => Promise<string>,
): Promise<FollowedAdvice> {
  const run = async (): Promise<boolean> =>
    (await carryOut({ run: ["sh", "-c", '"$@" >/dev/null; echo $?', "sh", ...ctl, ...command.split(" ")] })) === "0\n";
  if (!command.startsWith("move-leader")) return { command, hasSucceeded: await run() };
  const timePuts = async (): Promise<number[]> => JSON.parse(await carryOut({ timePuts: true }));
  const before = await timePuts();
  const hasSucceeded = await run();
  await sleep(settlingMs);
  return { command, hasSucceeded, putMs: { before, after: await timePuts() } };
}

/** A CPU limit has no effect until the fault lowers it. */
function limitsOf(fault: Fault | undefined): { memoryBytes?: number; millicores?: number } {
  if (fault?.kind === "memory") return { memoryBytes };
  return fault?.kind === "cpu" && fault.by === "limit" ? { millicores: 2000 } : {};
}

function launcher(group: ControlGroup, directory: string, member: number, faults: readonly Fault[]): string {
  const name = join(directory, `peer${member}`);
  const hasCertificates = faults.some(({ kind }) => kind === "certificate");
  if (hasCertificates) {
    if (member === 0) makeCertificates(directory);
    const extensions = `subjectAltName=IP:192.0.2.${member + 1}\nextendedKeyUsage=serverAuth,clientAuth`;
    issueCertificate(directory, `peer${member}`, { extensions });
    const signer = "-CA authority.crt -CAkey authority.key -extfile extensions";
    openssl(directory, `x509 -req -days 0 -in request ${signer} -out peer${member}.expired`);
  }
  const tls = `--peer-auto-tls=false --peer-cert-file=${name}.crt --peer-key-file=${name}.key --peer-trusted-ca-file=${directory}/authority.crt`;
  const environment = `export NODE_OPTIONS='--require=${slowDisk}' SLOW_DISKS='${directory}'`;
  writeFileSync(
    `${name}.sh`,
    `#!/bin/sh\n${environment}\nexec '${checkoutLauncher}' "$@" --data-dir=/dev/shm/m${member} ${hasCertificates ? tls : ""}\n`,
  );
  chmodSync(`${name}.sh`, 0o755);
  return group.launcher(`${name}.sh`, join(directory, `start${member}.sh`));
}

/** Begins a fault. @returns the steps that must happen inside the cluster's namespaces. */
function inject(fault: Fault, { pid, group, directory }: Place): Step[] {
  const { member } = fault;
  const inBackground = (script: string, ...words: string[]): Step => ({
    run: ["sh", "-c", `(${script}) >/dev/null 2>&1 &`, ...words],
  });
  switch (fault.kind) {
    case "link":
      return [{ links: linksOf(member, fault.peers, fault.way, fault.fault) }];
    case "disk":
      writeFileSync(join(directory, `${pid}`), `${fault.syncMs}`);
      return [];
    case "cpu":
      if (fault.by === "pauses") return [{ pause: { member, runsMs: fault.runsMs, pausesMs: fault.pausesMs } }];
      if (fault.by === "limit") {
        group.resize({ millicores: fault.millicores });
        return [];
      }
      // The member shares one CPU with busy processes of a higher priority. The other members have a higher one still.
      return [
        inBackground(`taskset -a -p 1 ${pid}; renice -n ${fault.nice} -p $(ls /proc/${pid}/task)`),
        inBackground("exec taskset 1 nice -n 2 sh -c 'while :; do :; done'"),
      ];
    case "memory": {
      // A file in the member's container grows until 12 MiB are left.
      const used = `$(awk '/RssAnon/ {print $2}' /proc/${pid}/status) - $(du -sk /dev/shm/m${member} | cut -f1)`;
      const grow = `while :; do fallocate -l $((${memoryBytes / 1024 - 12 * 1024} - ${used}))K /dev/shm/file${member}; sleep 1; done`;
      return [inBackground('"$0" -c "$1"', group.launcher("/bin/sh", join(directory, `shell${member}.sh`)), grow)];
    }
    case "client":
      return [{ flood: member }];
    case "lost":
      if (fault.by === "kill") return [{ kill: member }];
      if (fault.by === "freeze") return [{ run: ["sh", "-c", `kill -STOP ${pid}`] }];
      return [{ links: linksOf(member, [...members, clientHost], "both", { loss: 1 }) }];
    case "certificate": {
      copyFileSync(join(directory, `peer${member}.expired`), join(directory, `peer${member}.crt`));
      const reset = { ...inBackground("sleep 2; ss -K 'sport = :2380 or dport = :2380'"), host: member };
      return fault.reconnects ? [reset] : [];
    }
  }
}

function heal(fault: Fault, place: Place): Step[] {
  if (fault.kind === "link") return inject({ ...fault, fault: {} }, place);
  if (fault.kind === "disk") return inject({ ...fault, syncMs: 0 }, place);
  if (fault.kind === "lost" && fault.by === "freeze") return [{ run: ["sh", "-c", `kill -CONT ${place.pid}`] }];
  throw new Error(`this fault cannot be ended: ${JSON.stringify(fault)}`);
}

function linksOf(member: number, peers: readonly number[], way: string, fault: LinkFault): NonNullable<Step["links"]> {
  return peers.flatMap((peer) => [
    ...(way === "out" ? [] : [{ from: peer, to: member, ...fault }]),
    ...(way === "in" ? [] : [{ from: member, to: peer, ...fault }]),
  ]);
}
