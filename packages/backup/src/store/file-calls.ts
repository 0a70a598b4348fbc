// Makes system calls that may never return, as on a share whose server is gone. Such a call cannot be cancelled and keeps its thread.
import fs, { type Stats } from "node:fs";
import { promisify } from "node:util";
import { Worker } from "node:worker_threads";
import { CallSlots } from "./call-slots.js";
import { type FolderCalls, folderCallsCode } from "./folder-calls.js";

/** Node's pool has four threads, which also hash passwords, compress and write logs. */
const poolCallsMax = 2;
/**
 * The limit of dedicated threads, about 8 MB each. They read folders, and take the calls that exceed `poolCallsMax`.
 */
const threadsMax = 8;
const threadIdleMs = 60_000;
/** A small heap is collected early, so reading a large folder leaves little garbage. */
const resourceLimits = { maxYoungGenerationSizeMb: 1, maxOldGenerationSizeMb: 48 };

/** The functions of `node:fs` that a directory store needs, with results that can come from another thread. */
type FileCalls = FolderCalls &
  Readonly<{
    open(path: string, flags: string, mode?: number): number;
    close(file: number): void;
    read(file: number, buffer: Uint8Array): Uint8Array;
    writeFile(file: number, bytes: Uint8Array): void;
    fsync(file: number): void;
    fdatasync(file: number): void;
    stat(path: string): Pick<Stats, "mode" | "size" | "mtimeMs" | "ctimeMs" | "birthtimeMs" | "ino" | "nlink" | "uid">;
    fstat(file: number): Pick<Stats, "size">;
    mkdir(path: string, options: { recursive: boolean; mode: number }): string | undefined;
    realpath(path: string): string;
    link(path: string, added: string): void;
    rename(path: string, renamed: string): void;
    unlink(path: string): void;
  }>;

/** Calls the file system function `name` in another thread. */
export type FileCall = <Name extends keyof FileCalls>(
  name: Name,
  ...args: Parameters<FileCalls[Name]>
) => Promise<ReturnType<FileCalls[Name]>>;

type ThreadResponse = Readonly<{ result?: unknown; failure?: Readonly<{ message: string; code: string }> }>;

/** The code of a dedicated thread. It is a string, so that it needs no file of its own in a bundle. */
const threadCode = `
const fs = process.getBuiltinModule("node:fs");
const { parentPort } = process.getBuiltinModule("node:worker_threads");
${folderCallsCode}
parentPort.on("message", ([name, args]) => {
  try {
    let result = (folderCalls[name] ?? fs[name + "Sync"])(...args);
    if (name === "read") result = args[1].subarray(0, result);
    parentPort.postMessage({ result }, name === "firstNames" ? [result.names.buffer] : []);
  } catch ({ message, code }) {
    parentPort.postMessage({ failure: { message, code } });
  }
});`;

const slots = new CallSlots(poolCallsMax + threadsMax);
const idleThreads = new Map<Worker, NodeJS.Timeout>();
let poolCalls = 0;

/**
 * Returns a `FileCall` that leaves half of Node's thread pool free, even if calls hang. `signal` cancels a call that
 * still waits for a thread.
 */
export function fileCalls(signal?: AbortSignal): FileCall {
  const call = (name: keyof FileCalls, ...args: unknown[]): Promise<unknown> =>
    slots.run(() => (name in fs && poolCalls < poolCallsMax ? inPool(name, args) : inThread(name, args)), signal);
  return call as FileCall;
}

async function inPool(name: keyof FileCalls, args: unknown[]): Promise<unknown> {
  poolCalls++;
  try {
    const result: unknown = await Reflect.apply(
      promisify(fs[name as Exclude<typeof name, keyof FolderCalls>]),
      undefined,
      args,
    );
    if (name === "read") return (args[1] as Uint8Array).subarray(0, (result as { bytesRead: number }).bytesRead);
    return result;
  } finally {
    poolCalls--;
  }
}

async function inThread(name: keyof FileCalls, args: unknown[]): Promise<unknown> {
  const thread = takeThread();
  const { result, failure } = await new Promise<ThreadResponse>((resolve, reject) => {
    thread.once("error", reject).once("message", (response: ThreadResponse) => {
      thread.off("error", reject);
      resolve(response);
    });
    thread.postMessage([name, args]);
  });
  const end = (): void => void (idleThreads.delete(thread) && thread.terminate());
  idleThreads.set(thread, setTimeout(end, threadIdleMs).unref());
  thread.unref();
  if (failure !== undefined) throw Object.assign(new Error(failure.message), { code: failure.code });
  return result;
}

function takeThread(): Worker {
  const [thread, timer] = [...idleThreads].at(-1) ?? [];
  if (thread === undefined) {
    // A file may be opened in one thread and closed in another.
    return new Worker(threadCode, {
      eval: true,
      name: "store",
      env: {},
      execArgv: [],
      trackUnmanagedFds: false,
      resourceLimits,
    });
  }
  clearTimeout(timer);
  idleThreads.delete(thread);
  thread.ref();
  return thread;
}
