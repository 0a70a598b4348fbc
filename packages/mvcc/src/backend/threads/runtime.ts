import { availableParallelism } from "node:os";
import { Worker } from "node:worker_threads";
import { isolatedThreadOptions, withCode } from "@quorate/common/internal";
import type { CopyProgram, CopyRequest, MvccPorts } from "../../mvcc.js";
import { backgroundCalls, blockingCalls, type FileCalls } from "../file/file-calls.js";
import type { WriterSettings } from "../format/schema.js";
import type { Backend, Slices } from "../jobs.js";
import type { BackendReader } from "../query/reader.js";
import { fileJobs, type JobName, type RequestOf, type ResultOf } from "./file-jobs.js";
import { LocalBackend } from "./local-backend.js";
import { localReadThread, type ReadThread, startReadThread } from "./read-thread.js";
import { openThreadBackend, replaceInThread } from "./thread-backend.js";

/**
 * Controls a job. After `signal` aborts, the job rejects with its reason once it has stopped. `receive` gets the job's
 * messages, such as its progress.
 */
type Control<Message> = Readonly<{ signal: AbortSignal; receive?: ((message: Message) => void) | undefined }>;

/** The port through which the store starts its workers and its file operations. */
export interface Runtime {
  /** "inline" finishes each job within its call. "simulated" also uses the caller's thread, but `scheduleSlice` interleaves the jobs. */
  readonly kind: "threaded" | "inline" | "simulated";
  readonly cores: number;
  /** The number of blocks that the whole process has read from disks. */
  diskBlocksRead(): number;
  readonly files: FileCalls;
  openBackend(): Backend;
  /** Replaces the database with another file without blocking the caller. */
  readonly replaceBackend?: (by: string) => Promise<Backend>;
  /** Starts a thread that fetches the records of long ranges. `guard` is a `FileGuard`'s memory. */
  startReader(reader: BackendReader, guard: SharedArrayBuffer): ReadThread;
  /** Runs one of the `fileJobs`: a copy or a verification of the whole database file. */
  run<Name extends JobName>(name: Name, request: RequestOf<Name>, control: Control<number>): Promise<ResultOf<Name>>;
  /** Runs the caller's code that writes a copy of the database in a format of its own. */
  runProgram<Message>(program: CopyProgram, request: CopyRequest, control: Control<Message>): Promise<void>;
}

const workerUrl = new URL(
  import.meta.url.endsWith(".ts") ? "../../../dist/backend/threads/copy-worker.js" : "./copy-worker.js",
  import.meta.url,
);

export function threadedRuntime(settings: WriterSettings, { logger, fatal, pacing }: MvccPorts): Runtime {
  const { path } = settings;
  const noSpace = (error: Error): void =>
    logger.warn("the database cannot be written; trying again", { path, job: "install", error: error.message });
  const failed = (error: Error): void => logger.warn("a reader thread has failed", { path, error: error.message });
  return {
    kind: "threaded",
    cores: availableParallelism(),
    diskBlocksRead: () => process.resourceUsage().fsRead,
    files: backgroundCalls,
    openBackend: () => openThreadBackend(settings, { fatal }),
    replaceBackend: (by) => replaceInThread(settings, by, { fatal, noSpace }),
    startReader: (reader, guard) => startReadThread({ path, guard }, reader, failed),
    runProgram: ({ thread }, request, control) => runThread(thread, { ...request, pacing: pacing?.memory }, control),
    async run(name, request, control) {
      let result: ResultOf<typeof name> | undefined;
      const receive = (message: number | typeof result): void => {
        if (typeof message === "number") control.receive?.(message);
        else result = message;
      };
      await runThread(workerUrl, { name, request, pacing: pacing?.memory }, { ...control, receive });
      if (result === undefined)
        throw withCode("mvcc/thread-ended", new Error(`the thread ended before its ${name} did`));
      return result;
    },
  };
}

async function runThread<Message>(url: URL, workerData: object, { signal, receive }: Control<Message>): Promise<void> {
  signal.throwIfAborted();
  const worker = new Worker(url, {
    ...isolatedThreadOptions(),
    workerData,
    name: "mvcc-copy",
    resourceLimits: { maxYoungGenerationSizeMb: 3 },
  });
  const stop = (): void => void worker.terminate();
  signal.addEventListener("abort", stop);
  const errors: unknown[] = [];
  worker.on("message", (message) => receive?.(message)).on("error", (error) => errors.push(error));
  await new Promise((resolve) => worker.once("exit", resolve));
  signal.removeEventListener("abort", stop);
  signal.throwIfAborted();
  if (errors.length > 0) throw errors[0];
}

export function localRuntime(settings: WriterSettings, ports: MvccPorts): Runtime {
  function* write(program: CopyProgram, request: CopyRequest): Slices<void> {
    yield;
    program.write(request);
    yield;
  }
  return {
    kind: ports.scheduleSlice === undefined ? "inline" : "simulated",
    cores: 1,
    diskBlocksRead: () => 0,
    files: { ...blockingCalls, freeBytes: async (path) => ports.freeBytes?.(path) },
    openBackend: () => new LocalBackend(settings, ports),
    startReader: (reader) => localReadThread(reader, ports.clock),
    runProgram: (program, request, { signal }) => runSlices(write(program, request), signal, ports),
    run: (name, request, { signal, receive: report = () => {} }) =>
      runSlices(fileJobs[name](request as never, { report }) as Slices<never>, signal, ports),
  };
}

async function runSlices<Result>(slices: Slices<Result>, signal: AbortSignal, ports: MvccPorts): Promise<Result> {
  try {
    for (;;) {
      signal.throwIfAborted();
      const slice = slices.next();
      if (slice.done === true) return slice.value;
      if (ports.scheduleSlice === undefined) continue;
      const { promise, resolve } = Promise.withResolvers<void>();
      // The job's connection closes at once, because a checkpoint may follow.
      const stop = (): void => resolve(void slices.return(undefined as never));
      signal.addEventListener("abort", stop);
      ports.scheduleSlice(resolve);
      await promise;
      signal.removeEventListener("abort", stop);
    }
  } finally {
    slices.return(undefined as never);
  }
}
