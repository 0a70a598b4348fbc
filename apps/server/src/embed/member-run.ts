import { Worker } from "node:worker_threads";
import { leaveDeletedDirectory } from "../ports/working-directory.js";
import { MemberError } from "./member-error.js";
import type { FromThread, RaftView, ThreadData, ThreadFailure, ToThread } from "./messages.js";
import { clearTimeout, setTimeout } from "./real-timers.js";

const threadFile = new URL(
  import.meta.url.endsWith(".ts") ? "../../dist/bundle/embed-thread.js" : "./embed-thread.js",
  import.meta.url,
);

/** One run of a member: a worker thread from its start to its end. Ending the thread closes all that it has opened. */
export class MemberRun {
  /** Resolves with the member's ID when it serves clients. Rejects, once the thread is gone, when it never does. */
  readonly serving: Promise<bigint>;
  /** Resolves when the thread is gone, with the failure unless the end was asked for. */
  readonly ended: Promise<MemberError | undefined>;
  readonly #worker: Worker;
  readonly #waitingForView: ((view: RaftView | undefined) => void)[] = [];
  #failure: ThreadFailure | undefined;
  #hasServed = false;
  #isEnding = false;
  #isGone = false;

  constructor(name: string, data: ThreadData, startTimeoutMs: number) {
    // The application's preloaded modules and its coverage collection stay out of the thread.
    const { NODE_OPTIONS: _options, NODE_V8_COVERAGE: _coverage, ...env } = process.env;
    const execArgv = ["--disable-warning=ExperimentalWarning"];
    leaveDeletedDirectory();
    this.#worker = new Worker(threadFile, { workerData: data, name: `quorate ${name}`, env, execArgv });
    const serving = Promise.withResolvers<bigint>();
    const ended = Promise.withResolvers<MemberError | undefined>();
    this.serving = serving.promise;
    this.ended = ended.promise;
    const reason = `not ready after ${startTimeoutMs} ms. Check that no other member uses its data directory and that a quorum is running, or raise startTimeoutMs.`;
    const timer = setTimeout(() => this.#terminate({ reason }), Math.min(startTimeoutMs, 2 ** 31 - 1));
    this.#worker.on("message", (message: FromThread) => {
      if (message.kind === "view") this.#waitingForView.shift()?.(message.view);
      else if (message.kind === "ended") this.#terminate(message.failure);
      else if (!this.#isEnding) {
        clearTimeout(timer);
        this.#hasServed = true;
        serving.resolve(message.id);
      }
    });
    this.#worker.on("error", (error: Error) => this.#terminate({ reason: error.message, stack: error.stack }));
    this.#worker.on("exit", (code) => {
      clearTimeout(timer);
      if (!this.#isEnding) this.#failure = { reason: `its thread ended with code ${code}` };
      this.#isEnding = true;
      this.#isGone = true;
      for (const resolve of this.#waitingForView.splice(0)) resolve(undefined);
      const error = this.#errorOf(name);
      if (!this.#hasServed) serving.reject(error);
      ended.resolve(error);
    });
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

  /** @returns undefined from a member that does not serve. */
  ask(message: Exclude<ToThread, { kind: "stop" }>): Promise<RaftView | undefined> {
    if (this.#isGone) return Promise.resolve(undefined);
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
