// What Linux has counted for a process, by the kind of thread.
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";

export const threadKinds = ["all", "main", "wal", "store", "others"] as const;
export const counterNames = ["cpuUs", "sleeps", "preemptions", "reads", "writes", "diskBytes"] as const;
export type Counters = Record<(typeof counterNames)[number], number>;
export type ThreadCounters = Partial<Record<(typeof threadKinds)[number], Counters>>;

const kindsByName: Readonly<Record<string, "wal" | "store">> = { wal: "wal", "mvcc-store": "store" };

const countersBy = (of: (name: keyof Counters) => number): Counters =>
  Object.fromEntries(counterNames.map((name) => [name, of(name)])) as Counters;

/** @returns undefined if the thread has ended. */
function readThread(pid: number, id: string) {
  try {
    const read = (file: string): string => readFileSync(`/proc/${pid}/task/${id}/${file}`, "utf8");
    const fields = read("status") + read("io");
    const field = (name: string): number => Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(fields)?.[1]);
    const counters: Counters = {
      cpuUs: Number.parseInt(read("schedstat"), 10) / 1000,
      sleeps: field("voluntary_ctxt_switches"),
      preemptions: field("nonvoluntary_ctxt_switches"),
      reads: field("syscr"),
      writes: field("syscw"),
      diskBytes: field("write_bytes"),
    };
    return {
      id,
      kind: id === String(pid) ? "main" : (kindsByName[read("comm").trim()] ?? "others"),
      counters,
    } as const;
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
    throw error;
  }
}

const readThreads = (pid: number) => readdirSync(`/proc/${pid}/task`).flatMap((id) => readThread(pid, id) ?? []);

/** @returns a function that gives the counts since this call. It misses threads that have ended by then. */
export function countThreads(pid: number): () => ThreadCounters {
  const before = new Map(readThreads(pid).map(({ id, counters }) => [id, counters]));
  return () => {
    const sums: ThreadCounters = {};
    for (const { id, kind, counters } of readThreads(pid))
      for (const to of ["all", kind] as const)
        sums[to] = countersBy((name) => (sums[to]?.[name] ?? 0) + counters[name] - (before.get(id)?.[name] ?? 0));
    return sums;
  };
}

/** The TCP segments with data that a process has sent to the processes `peers` on its open connections, and their bytes. */
export function sentTo(pid: number, peers: readonly number[]): { packets: number; bytes: number } {
  const lines = execFileSync("ss", ["-HOtinp", "state", "established"], { encoding: "utf8", maxBuffer: 2 ** 28 });
  const sockets = lines.split("\n").map((line) => {
    const [, , local, remote] = line.trim().split(/\s+/);
    const field = (name: string): number => Number(new RegExp(`\\b${name}(\\d+)`).exec(line)?.[1] ?? 0);
    return { local, remote, pid: field("pid="), packets: field("data_segs_out:"), bytes: field("bytes_sent:") };
  });
  const ofPeers = new Set(
    sockets.filter((one) => peers.includes(one.pid)).map(({ local, remote }) => `${remote} ${local}`),
  );
  const own = sockets.filter((one) => one.pid === pid && ofPeers.has(`${one.local} ${one.remote}`));
  return {
    packets: own.reduce((sum, { packets }) => sum + packets, 0),
    bytes: own.reduce((sum, { bytes }) => sum + bytes, 0),
  };
}
