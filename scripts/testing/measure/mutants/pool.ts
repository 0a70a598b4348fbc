// A Vitest pool that keeps its process from run to run, because starting one costs more than most tests. Vitest still
// evaluates the modules anew for each file. The pool also answers for a process that has been killed.
import { type ChildProcess, fork } from "node:child_process";
import { EventEmitter } from "node:events";
import { join } from "node:path";
import type { PoolOptions, PoolRunnerInitializer, PoolWorker, WorkerRequest } from "vitest/node";

/** Failed tests leave timers and sockets behind, so a process is replaced after this many files. */
const filesMax = 40;

let kept: { child: ChildProcess; files: number } | undefined;

export function keptProcess(): number | undefined {
  return kept?.child.pid;
}

export function discardProcess(): void {
  kept?.child.kill("SIGKILL");
  kept = undefined;
}

class Worker extends EventEmitter implements PoolWorker {
  readonly name = keptPool.name;
  readonly cacheFs = true;
  readonly #child: ChildProcess;
  readonly #isNew: boolean;
  readonly #onMessage = (message: unknown): void => void this.emit("message", message);
  readonly #onExit = (): void => this.#respond(this.#awaited);
  #awaited = "started";

  constructor({ project, distPath, env, execArgv }: PoolOptions) {
    super();
    const needsOwnProcess = project.name === "isolated";
    if (needsOwnProcess || !kept?.child.connected || kept.files >= filesMax) discardProcess();
    const options = { env, execArgv, stdio: "ignore", serialization: "advanced" } as const;
    kept ??= { child: fork(join(distPath, "workers/forks.js"), options).on("error", () => {}), files: 0 };
    this.#child = kept.child;
    this.#isNew = kept.files === 0;
    kept.files += needsOwnProcess ? filesMax : 1;
    // The worker of the file before may not have been stopped yet.
    this.#child.removeAllListeners("message").on("message", this.#onMessage).on("exit", this.#onExit);
  }

  async start(): Promise<void> {}

  send(request: WorkerRequest): void {
    if (request.type === "run") this.#awaited = "testfileFinished";
    if (request.type === "stop") this.#respond("stopped");
    else if (request.type === "start" && !this.#isNew) this.#respond("started");
    else if (this.#child.connected) this.#child.send(request);
    else this.#onExit();
  }

  async stop(): Promise<void> {
    this.#child.off("message", this.#onMessage).off("exit", this.#onExit);
  }

  deserialize(data: unknown): unknown {
    return data;
  }

  #respond(type: string): void {
    queueMicrotask(() => this.emit("message", { type, __vitest_worker_response__: true }));
  }
}

export const keptPool: PoolRunnerInitializer = { name: "kept", createPoolWorker: (options) => new Worker(options) };
