// Runs on the main thread of an instrumented member, and reports its memory through a socket in its working directory.
import { createWriteStream } from "node:fs";
import { createRequire } from "node:module";
import { createServer } from "node:net";
import { pipeline } from "node:stream/promises";
import { writeHeapSnapshot } from "node:v8";
import { runInNewContext } from "node:vm";
import type { Worker } from "node:worker_threads";

export type ProbeReport = Readonly<{
  /** The heap snapshot of each thread, relative to the working directory. */
  snapshots: readonly Readonly<{ thread: string; file: string }>[];
  /** What the C library has handed out and not got back. */
  allocatedBytes: number;
}>;

type Koffi = Readonly<{
  struct(name: string, fields: Record<string, string>): unknown;
  load(path: null): { func<Result>(prototype: string): (...values: number[]) => Result };
}>;

const koffi = createRequire(import.meta.url)("koffi") as Koffi;
const fields = "arena ordblks smblks hblks hblkhd usmblks fsmblks uordblks fordblks keepcost".split(" ");
koffi.struct("mallinfo", Object.fromEntries(fields.map((name) => [name, "size_t"])));
const library = koffi.load(null);
const mallinfo = library.func<{ uordblks: number; hblkhd: number }>("mallinfo mallinfo2()");
const trim = library.func("int malloc_trim(size_t kept)");
const malloc = library.func("uintptr_t malloc(size_t bytes)");

/** The instrumented build calls these methods. They leak only after the command `plant`. */
class Planted {
  isActive = false;
  readonly requests: object[] = [];
  readonly connections: object[] = [];
  readonly elections: object[] = [];

  leak(kind: "requests" | "connections" | "elections"): void {
    if (!this.isActive) return;
    this[kind].push({ at: this[kind].length });
    if (kind === "requests") malloc(64);
  }
}

const planted = new Planted();
Object.assign(globalThis, { planted });

const workers = new Set<Worker>();
process.on("worker", (worker) => {
  workers.add(worker);
  worker.once("exit", () => workers.delete(worker));
});

let collect: ((options: object) => void) | undefined;

async function measure(): Promise<ProbeReport> {
  // The member has set --expose-gc by now, which takes effect in new contexts.
  collect ??= runInNewContext("gc");
  const snapshots = [{ thread: "main", file: writeHeapSnapshot("main.heapsnapshot") }];
  for (const [at, worker] of [...workers].entries()) {
    const snapshot = { thread: worker.threadName ?? "unnamed", file: `${at}.heapsnapshot` };
    // A thread that has finished its job may never respond.
    const exited = Promise.withResolvers<undefined>();
    const onExit = (): void => exited.resolve(undefined);
    worker.once("exit", onExit);
    const stream = workers.has(worker) ? await Promise.race([worker.getHeapSnapshot(), exited.promise]) : undefined;
    worker.off("exit", onExit);
    if (stream === undefined) continue;
    await pipeline(stream, createWriteStream(snapshot.file));
    snapshots.push(snapshot);
  }
  collect?.({ type: "major", flavor: "last-resort" });
  collect?.({ type: "minor" });
  trim(0);
  const { uordblks, hblkhd } = mallinfo();
  return { snapshots, allocatedBytes: uordblks + hblkhd };
}

createServer((socket) => {
  socket.once("data", async (command) => {
    if (String(command) === "plant") planted.isActive = true;
    socket.end(String(command) === "measure" ? JSON.stringify(await measure()) : "");
  });
})
  .listen("probe.sock")
  .unref();
