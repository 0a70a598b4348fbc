import { Worker } from "node:worker_threads";
import { isolatedThreadOptions } from "@quorate/common/internal";
import { leaveDeletedDirectory } from "../ports/working-directory.js";
import { MemberError } from "./member-error.js";
import type { FromThread, RaftView, ThreadData, ThreadFailure, ToThread } from "./messages.js";
import { clearTimeout, setTimeout } from "./real-timers.js";

const threadFile = new URL(
  import.meta.url.endsWith(".ts") ? "../../dist/bundle/embed-thread.js" : "./embed-thread.js",
  import.meta.url,
);

/**
 * One incarnation of a member, from a start to a stop or kill, in a worker thread. Terminating the thread closes
 * everything that it has opened. A member that restarts itself to repair a corrupt database gets a new thread, without
 * ending this object.
 */
export class MemberIncarnation {
  readonly #serving = Promise.withResolvers<bigint>();
  readonly #ended = Promise.withResolvers<MemberError | undefined>();
  /** Resolves with the member's ID when it serves clients. Rejects, once the thread is gone, when it never does. */
  readonly serving: Promise<bigint> = this.#serving.promise;
  /** Resolves when the thread has exited, with the failure unless the end was requested. */
  readonly ended: Promise<MemberError | undefined> = this.#ended.promise;
  readonly #name: string;
  readonly #startTimer: ReturnType<typeof setTimeout>;
  /** The callers of `request`, in order. The thread responds to each with its view of the leader and the voters. */
  readonly #waitingForView: ((view: RaftView | undefined) => void)[] = [];
  #data: ThreadData;
  #worker: Worker;
  #failure: ThreadFailure | undefined;
  #hasServed = false;
  #isEnding = false;
  #hasExited = false;

  constructor(name: string, data: ThreadData, startTimeoutMs: number) {
    this.#name = name;
    this.#data = data;
    this.#worker = this.#startThread();
    const reason = `not ready after ${startTimeoutMs} ms. Check that no other member uses its data directory and that a quorum is running, or raise startTimeoutMs.`;
    this.#startTimer = setTimeout(() => this.#terminate({ reason }), Math.min(startTimeoutMs, 2 ** 31 - 1));
  }

  #startThread(): Worker {
    const { env, execArgv } = isolatedThreadOptions();
    // The application's coverage collection stays out of the thread too.
    delete env.NODE_V8_COVERAGE;
    leaveDeletedDirectory();
    const worker = new Worker(threadFile, { workerData: this.#data, name: `quorate ${this.#name}`, env, execArgv });
    let isRestarting = false;
    worker.on("message", (message: FromThread) => {
      if (message.kind === "view") this.#waitingForView.shift()?.(message.view);
      else if (message.kind === "ended") this.#terminate(message.failure);
      else if (message.kind === "restart") {
        isRestarting = true;
        void worker.terminate();
      } else if (!this.#isEnding) {
        clearTimeout(this.#startTimer);
        this.#hasServed = true;
        this.#data = { ...this.#data, rootPassword: undefined };
        this.#serving.resolve(message.id);
      }
    });
    worker.on("error", (error: Error) => this.#terminate({ reason: error.message, stack: error.stack }));
    worker.on("exit", (code) => {
      for (const resolve of this.#waitingForView.splice(0)) resolve(undefined);
      if (isRestarting && !this.#isEnding) this.#worker = this.#startThread();
      else this.#exited(code);
    });
    return worker;
  }

  #exited(code: number): void {
    clearTimeout(this.#startTimer);
    if (!this.#isEnding) this.#failure = { reason: `its thread ended with code ${code}` };
    this.#isEnding = true;
    this.#hasExited = true;
    const error = this.#errorOf(this.#name);
    if (!this.#hasServed) this.#serving.reject(error);
    this.#ended.resolve(error);
  }

  get isRunning(): boolean {
    return this.#hasServed && !this.#isEnding;
  }

  /** Shuts down gracefully. A member that does not serve yet has nothing to finish. */
  async stop(): Promise<void> {
    if (!this.#hasServed) return this.kill();
    this.#isEnding = true;
    this.#worker.postMessage({ kind: "stop" } satisfies ToThread);
    await this.ended;
  }

  async kill(): Promise<void> {
    this.#terminate(undefined);
    await this.ended;
  }

  /** @returns the member's view of Raft, or undefined if it is not serving. */
  request(message: Exclude<ToThread, { kind: "stop" }>): Promise<RaftView | undefined> {
    if (this.#hasExited) return Promise.resolve(undefined);
    if (message.kind === "partition") this.#data = { ...this.#data, unreachable: message.unreachable };
    this.#worker.postMessage(message);
    return new Promise((resolve) => this.#waitingForView.push(resolve));
  }

  #terminate(failure: ThreadFailure | undefined): void {
    this.#failure ??= failure;
    this.#isEnding = true;
    void this.#worker.terminate();
  }

  #errorOf(name: string): MemberError | undefined {
    const failure = this.#failure;
    const options = failure?.stack === undefined ? {} : { cause: failure.stack };
    if (!this.#hasServed) {
      const reason = failure?.reason ?? "it was stopped first";
      return new MemberError("member/start-failed", `member "${name}" cannot start: ${reason}`, options);
    }
    if (failure === undefined) return undefined;
    const code = failure.isRemoved === true ? "member/removed" : "member/failed";
    return new MemberError(code, `member "${name}" has stopped: ${failure.reason}`, options);
  }
}
