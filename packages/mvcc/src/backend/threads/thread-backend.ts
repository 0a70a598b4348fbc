import { Worker } from "node:worker_threads";
import { isolatedThreadOptions, withCode } from "@quorate/common/internal";
import { MvccError, type MvccFault } from "../../mvcc-error.js";
import type { FileIdentities } from "../file/file-identity.js";
import type { Backend, BackendJob, BackendContents, BackendResult } from "../jobs.js";
import { LocalBackend } from "./local-backend.js";
import type { WriterSettings } from "../format/schema.js";

/**
 * How the store thread, the only writer of the database, starts. It either takes over the files that the calling thread
 * has opened, or first replaces the database with the file `by`.
 */
export type ThreadStart = Readonly<
  { settings: WriterSettings } & ({ kind: "take-over"; files: FileIdentities } | { kind: "replace"; by: string })
>;

/** From the main thread to the store thread. */
export type ToThread = { kind: "job"; job: BackendJob } | { kind: "close" };

/** An error as plain data, because its class is lost when it crosses threads. */
export type SerializedError = {
  message: string;
  code: string | undefined;
  errno: number | undefined;
  stack: string | undefined;
  fault: MvccFault | undefined;
};

/** From the store thread to the main thread. */
export type FromThread =
  | { kind: "done"; result: BackendResult }
  | { kind: "failed"; error: SerializedError }
  /** The file that replaces the database is in place, but there is no space to open it yet. */
  | { kind: "no-space"; error: SerializedError }
  | { kind: "replaced"; opened: BackendContents }
  /** The thread cannot go on. */
  | { kind: "lost"; error: SerializedError };

type ThreadPorts = Readonly<{ fatal: (error: Error) => void }>;

// Node starts a worker without a TypeScript loader, so it needs the built file even when tests run from the sources.
const workerUrl = new URL(
  import.meta.url.endsWith(".ts") ? "../../../dist/backend/threads/worker.js" : "./worker.js",
  import.meta.url,
);

/** The thread's young generation stays resident, so it is kept small. */
const youngBytesDefault = 24 * 1024 * 1024;

/**
 * Opens the database in the calling thread, so that errors are thrown synchronously. All jobs run in the store
 * thread, which starts with the first one.
 */
export function openThreadBackend(settings: WriterSettings, ports: ThreadPorts): Backend {
  const local = new LocalBackend(settings);
  let thread: StoreThread | undefined;
  // Only one connection may write. The store's reader is open by now, so closing this one does not make SQLite
  // checkpoint and remove its log.
  const takeOver = (): StoreThread => {
    void local.close(); // It closes synchronously.
    return new StoreThread({ kind: "take-over", settings, files: local.files }, ports);
  };
  return {
    opened: local.opened,
    run: (job, done, failed) => {
      thread ??= takeOver();
      thread.run(job, done, failed);
    },
    close: () => (thread ?? local).close(),
  };
}

/** Starts a store thread that replaces the database with the file `by`, and opens it. */
export function replaceInThread(
  settings: WriterSettings,
  by: string,
  ports: ThreadPorts & Readonly<{ noSpace: (error: Error) => void }>,
): Promise<Backend> {
  return new Promise((resolve, reject) => {
    let fatal: (error: Error) => void = reject;
    const replaced = (opened: BackendContents): void => {
      fatal = ports.fatal;
      resolve({ opened, run: (job, done, failed) => thread.run(job, done, failed), close: () => thread.close() });
    };
    const listener = { fatal: (error: Error) => fatal(error), noSpace: ports.noSpace, replaced };
    const thread = new StoreThread({ kind: "replace", settings, by }, listener);
  });
}

/**
 * `noSpace` and `replaced` receive the `FromThread` messages of those kinds, while the thread replaces the database.
 */
type ThreadListener = ThreadPorts &
  Readonly<{ noSpace?(error: Error): void; replaced?(opened: BackendContents): void }>;

/** The handle of the store thread. Jobs run there one after the other. */
class StoreThread implements Omit<Backend, "opened"> {
  readonly #listener: ThreadListener;
  readonly #worker: Worker;
  readonly #exited: Promise<void>;
  /** The callbacks of the running job. */
  #waiter: { done: (result: BackendResult) => void; failed: (error: Error) => void } | undefined;
  #isExitExpected = false;

  constructor(start: ThreadStart, listener: ThreadListener) {
    const resourceLimits = {
      maxYoungGenerationSizeMb: (start.settings.threadYoungBytes ?? youngBytesDefault) / 2 ** 20,
    };
    this.#listener = listener;
    this.#worker = new Worker(workerUrl, {
      ...isolatedThreadOptions(),
      workerData: start,
      name: "mvcc-store",
      resourceLimits,
    });
    this.#worker.on("message", (message: FromThread) => this.#receive(message));
    this.#worker.on("error", (error) => this.#onThreadLost(error as Error));
    this.#exited = new Promise((resolve) => {
      this.#worker.once("exit", () => {
        resolve();
        if (!this.#isExitExpected)
          this.#onThreadLost(withCode("mvcc/thread-ended", new Error("the store thread has ended")));
      });
    });
  }

  run(job: BackendJob, done: (result: BackendResult) => void, failed: (error: Error) => void): void {
    this.#waiter = { done, failed };
    const message: ToThread = { kind: "job", job };
    this.#worker.postMessage(message, job.kind === "flush" ? job.batches.map((run) => run.buffer) : []);
  }

  async close(): Promise<void> {
    this.#isExitExpected = true;
    this.#worker.postMessage({ kind: "close" } satisfies ToThread);
    await this.#exited;
  }

  #receive(message: FromThread): void {
    if (message.kind === "lost") return this.#onThreadLost(deserializeError(message.error));
    if (message.kind === "no-space") return this.#listener.noSpace?.(deserializeError(message.error));
    if (message.kind === "replaced") return this.#listener.replaced?.(message.opened);
    const waiter = this.#waiter;
    this.#waiter = undefined;
    if (message.kind === "failed") waiter?.failed(deserializeError(message.error));
    else waiter?.done(message.result);
  }

  #onThreadLost(error: Error): void {
    this.#isExitExpected = true;
    this.#waiter = undefined;
    this.#listener.fatal(error);
  }
}

function deserializeError(sent: SerializedError): Error {
  if (sent.fault !== undefined) return new MvccError(sent.fault);
  const error = Object.assign(
    withCode("mvcc/thread-failed", new Error(sent.message)),
    sent.code === undefined ? {} : { code: sent.code, errno: sent.errno },
  );
  if (sent.stack !== undefined) error.stack = sent.stack;
  return error;
}
