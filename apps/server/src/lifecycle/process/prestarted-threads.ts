// Node's own modules come with cached code, which V8 rejects once `runtime-policy.ts` has changed a V8 flag. A thread
// that starts later compiles all of them, which triples its cost. So the threads that every member needs load first,
// and then wait for their data.
import { isDeepStrictEqual } from "node:util";
import {
  MessageChannel,
  type MessagePort,
  receiveMessageOnPort,
  type Worker,
  type WorkerOptions,
} from "node:worker_threads";

/** What must be known when a thread starts. */
export type ThreadOptions = Pick<WorkerOptions, "name" | "resourceLimits">;

/**
 * The `workerData` of a prestarted thread. The real data arrives later through `port`, and the thread blocks on
 * `signal` until then.
 */
export type Handover = Readonly<{ port: MessagePort; signal: Int32Array }>;

type WaitingThread = Handover & Readonly<{ worker: Worker; options: ThreadOptions; removeListeners(): void }>;

/** Threads that have loaded their code and are blocked until their owner asks for them. */
export class PrestartedThreads {
  readonly #spawn: (file: string, options: WorkerOptions) => Worker;
  readonly #waiting = new Map<string, WaitingThread>();

  /** @param spawn starts a thread that calls `awaitData` when it needs its `workerData`. */
  constructor(spawn: (file: string, options: WorkerOptions) => Worker) {
    this.#spawn = spawn;
  }

  /** Resolves when the thread waits or has failed. Its owner then starts another one, and reports that one's failure. */
  async start(file: string, options: ThreadOptions): Promise<void> {
    const { port1: port, port2 } = new MessageChannel();
    const signal = new Int32Array(new SharedArrayBuffer(4));
    await new Promise((resolve) => {
      const workerData: Handover = { port: port2, signal };
      const worker = this.#spawn(file, { ...options, workerData, transferList: [port2] });
      const onFailure = (): void => resolve(this.#waiting.delete(file));
      worker.on("error", onFailure).on("exit", onFailure);
      const removeListeners = (): void => void worker.off("error", onFailure).off("exit", onFailure);
      this.#waiting.set(file, { worker, options, port, signal, removeListeners });
      port.once("message", resolve);
    }).catch(() => port.close());
  }

  /**
   * `env` and `execArgv` are ignored. The packages set them to keep an application's options out of their threads, and
   * this process is no such application.
   * @returns the waiting thread, which now runs, or undefined if there is none with these options.
   */
  take(
    file: string,
    { workerData, transferList, env: _env, execArgv: _execArgv, ...options }: WorkerOptions,
  ): Worker | undefined {
    const waiting = this.#waiting.get(file);
    if (waiting === undefined) return undefined;
    this.#waiting.delete(file);
    if (!isDeepStrictEqual(options, waiting.options)) return void waiting.worker.terminate();
    waiting.removeListeners();
    waiting.port.postMessage(workerData, transferList ?? []);
    Atomics.store(waiting.signal, 0, 1);
    Atomics.notify(waiting.signal, 0);
    return waiting.worker;
  }
}

/** Blocks a prestarted thread until it is taken. @returns the `workerData` that its owner has passed. */
export function awaitData({ port, signal }: Handover): unknown {
  port.postMessage("loaded");
  Atomics.wait(signal, 0, 0);
  const data = receiveMessageOnPort(port)?.message;
  port.close();
  return data;
}
