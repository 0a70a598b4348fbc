// Ends tests that loop or hang. It never counts time in which a thread waits for a core or for the disk, so a busy
// machine cannot make a test reach its limit.
import { readdirSync, readFileSync } from "node:fs";

const intervalMs = 200;
const msPerClockTick = 10;

/** A process can end at any moment, and then has no threads, children or time. */
function orNothing(read: () => string[]): string[] {
  try {
    return read();
  } catch {
    return [];
  }
}

const threadsOf = (pid: string): string[] =>
  orNothing(() => readdirSync(`/proc/${pid}/task`)).map((thread) => `/proc/${pid}/task/${thread}`);
/** The fields from the state on. @see proc_pid_stat(5) */
const statOf = (directory: string): string[] =>
  orNothing(() =>
    readFileSync(`${directory}/stat`, "utf8")
      .replace(/^.*\) /s, "")
      .split(" "),
  );

function descendantsOf(pid: string): string[] {
  const children = threadsOf(pid).flatMap((thread) =>
    orNothing(() => readFileSync(`${thread}/children`, "utf8").match(/\d+/g) ?? []),
  );
  return children.flatMap((child) => [child, ...descendantsOf(child)]);
}

/** How long each thread of this process has waited for a core. */
function waitsMs(): Map<string, number> {
  const waitOf = (thread: string) => orNothing(() => readFileSync(`${thread}/schedstat`, "utf8").split(" "))[1];
  return new Map(threadsOf("self").map((thread) => [thread, Number(waitOf(thread) ?? 0) / 1e6]));
}

/** @returns a function that estimates how long the work since this call would have taken on an idle machine. */
export function startStopwatch(): () => number {
  const [startMs, cpuAtStart, waitsAtStart] = [performance.now(), process.cpuUsage(), waitsMs()];
  return () => {
    const waits = [...waitsMs()].map(([thread, ms]) => ms - (waitsAtStart.get(thread) ?? 0));
    const { user, system } = process.cpuUsage(cpuAtStart);
    return Math.max((user + system) / 1000, performance.now() - startMs - Math.max(0, ...waits));
  };
}

export function killDescendants(ancestor: string): void {
  for (const pid of descendantsOf(ancestor)) {
    try {
      process.kill(Number(pid), "SIGKILL");
    } catch {
      // It has ended by itself.
    }
  }
}

/** Kills this process's descendants once one step has used its limit, as CPU time or with all their threads asleep. */
export class Watchdog implements Disposable {
  hasFired = false;
  readonly #timer: NodeJS.Timeout;
  #step = { name: "", cpuMsAtStart: 0, asleepMs: 0 };

  constructor(currentStep: () => Readonly<{ name: string; limitMs: number }>, onFire: () => void) {
    this.#timer = setInterval(() => {
      const { name, limitMs } = currentStep();
      const pids = descendantsOf("self");
      const ticks = pids.flatMap((pid) => statOf(`/proc/${pid}`).slice(11, 15));
      const cpuMs = msPerClockTick * ticks.reduce((sum, count) => sum + Number(count), 0);
      if (name !== this.#step.name) this.#step = { name, cpuMsAtStart: cpuMs, asleepMs: 0 };
      const states = pids.flatMap(threadsOf).map((thread) => statOf(thread)[0]);
      if (!states.includes("R") && !states.includes("D")) this.#step.asleepMs += intervalMs;
      if (Math.max(cpuMs - this.#step.cpuMsAtStart, this.#step.asleepMs) < limitMs) return;
      if (!this.hasFired) onFire();
      this.hasFired = true;
      killDescendants("self");
    }, intervalMs);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}
