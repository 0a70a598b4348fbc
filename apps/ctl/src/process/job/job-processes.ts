// `lock` must hold its lock until the command and all processes that it started have ended. Together these are a job.
// On Linux this process becomes a subreaper, so that even daemons remain its descendants. Elsewhere it follows the
// command's process group.
import { readdirSync } from "node:fs";
import { readText } from "@quorate/common/internal";
import type { Subreaper } from "./subreaper.js";

/** The processes of a job: its command, and everything that the command has started. */
export interface JobProcesses {
  /** Whether any process of the job still exists. It also reaps those that have ended. */
  anyRemain(command: RootProcess): boolean;
  /** @param sparesOwnGroup leaves out the processes in the process group of this process. */
  signalAll(command: RootProcess, signal: NodeJS.Signals, sparesOwnGroup?: boolean): void;
}

/** The first process of a job. After its end, its ID may be given to another process. */
export type RootProcess = Readonly<{ pid: number; hasEnded: boolean }>;

type ProcessInfo = Readonly<{ pid: number; parent: number; group: number; isZombie: boolean }>;

/** Bounds the search for new processes. Those of another user cannot be stopped, and may keep forking. */
const stopRoundsMax = 20;

/**
 * Tracks a job as all descendants of this process, which must be a subreaper. No process can escape, and the job keeps
 * the terminal and the process group of this process. Call it before the command starts. The root process is the
 * command's guard, which gets no signal.
 */
export function descendants({ reap }: Subreaper): JobProcesses {
  // Children from before the shell's `exec`, such as the `tee` of `> >(tee log)`, are not part of the job.
  const inherited = new Set(listProcesses().flatMap(({ pid, parent }) => (parent === process.pid ? [pid] : [])));
  /** Parents come before their children. */
  const list = (): ProcessInfo[] => {
    const children = Map.groupBy(listProcesses(), ({ parent }) => parent);
    const found = new Set(children.get(process.pid)?.filter(({ pid }) => !inherited.has(pid)));
    for (const { pid } of found) for (const child of children.get(pid) ?? []) found.add(child);
    return [...found];
  };
  return {
    anyRemain(command) {
      // A scan of /proc can miss a new process, but not its ancestor among our children, which stays until it is
      // reaped.
      const found = list();
      // Orphans that became children of this process, which has to reap them. Node reaps the command itself.
      const adopted = found.filter(
        ({ pid, parent }) => parent === process.pid && (command.hasEnded || pid !== command.pid),
      );
      const ended = adopted.filter(({ isZombie }) => isZombie);
      for (const { pid } of ended) reap(pid);
      return (ended.length === 0 ? found : list()).length > 0;
    },
    signalAll(guard, signal, sparesOwnGroup = false) {
      const sparedGroup = sparesOwnGroup ? groupOf(process.pid) : undefined;
      // Stop all processes first, so that none can fork a child that would miss the signal.
      const stopped = new Set<number>();
      for (let round = 0; round < stopRoundsMax; round++) {
        const running = list().filter(
          ({ pid, group }) => !stopped.has(pid) && group !== sparedGroup && (guard.hasEnded || pid !== guard.pid),
        );
        if (running.length === 0) break;
        for (const { pid } of running) {
          stopped.add(pid);
          sendSignal(pid, "SIGSTOP");
        }
      }
      for (const pid of stopped) sendSignal(pid, signal);
      // Resume children first, so that no parent sees them stopped.
      for (const pid of [...stopped].reverse()) sendSignal(pid, "SIGCONT");
    },
  };
}

/**
 * Tracks a job as a process group, on systems without subreapers or without a usable /proc. The job has no terminal, and
 * a process can escape.
 * @param subreaper is given if this process is one. An orphan that has ended stays in the group until it is reaped,
 * and the first process of a container may never do that.
 */
export function processGroup(subreaper: Subreaper | undefined): JobProcesses {
  return {
    anyRemain({ pid, hasEnded }) {
      for (let child = subreaper?.endedChild(); child !== undefined; child = subreaper?.endedChild()) {
        if (child === pid && !hasEnded) break; // Node reaps the command itself.
        if (!subreaper?.reap(child)) break;
      }
      return sendSignal(-pid, 0);
    },
    signalAll({ pid }, signal) {
      sendSignal(-pid, signal);
      sendSignal(-pid, "SIGCONT");
    },
  };
}

/** False without /proc, and with that of another PID namespace, which would name the wrong processes. */
export function canListProcesses(): boolean {
  return readText("/proc/self/stat")?.startsWith(`${process.pid} `) === true;
}

/** The process group of a process, or undefined if it has gone. */
export function groupOf(pid: number): number | undefined {
  return readProcessInfo(`${pid}`)?.group;
}

/** @returns whether the process or group exists, even if it belongs to another user and so gets no signal. */
export function sendSignal(target: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(target, signal);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}

function listProcesses(): ProcessInfo[] {
  return readdirSync("/proc").flatMap((name) => (/^\d+$/.test(name) && readProcessInfo(name)) || []);
}

/** @returns undefined if the process has gone. */
function readProcessInfo(pid: string): ProcessInfo | undefined {
  const stat = readText(`/proc/${pid}/stat`);
  if (stat === undefined) return undefined;
  // The name before these fields is in parentheses, and can contain any character.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const [state, parent, group] = fields;
  // A process whose first thread has ended looks like a zombie while its other threads run.
  const isZombie = state === "Z" && Number(fields[17]) <= 1;
  return { pid: Number(pid), parent: Number(parent), group: Number(group), isZombie };
}
