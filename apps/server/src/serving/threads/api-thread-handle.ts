import { Worker } from "node:worker_threads";
import type { Clock, Timer, Tracer } from "@quorate/common";
import { toError } from "@quorate/common/internal";
import { type ApiState, type FromCore, isSameService } from "@quorate/core/contract";
import { ResponsePacker } from "./packed-responses.js";
import type { FromApiThread, ApiThreadData, ToApiThread } from "./thread-messages.js";
import { ThreadWaits } from "./thread-waits.js";

/**
 * When run from source, as in tests, the worker loads the built file, because Node does not resolve `.js` imports to
 * `.ts`.
 */
const threadFile = new URL(
  import.meta.url.endsWith(".ts") ? "../../../dist/serving/threads/api-thread.js" : "./api-thread.js",
  import.meta.url,
);

/**
 * The limit of a worker's young generation, which stays resident: a fraction of the process's memory limit, up to a
 * maximum. It is at most the main thread's (see bin/quorate).
 */
const youngGeneration = { mebibytesMax: 24, shareOfLimit: 1 / 48 };
/** A state update that is not urgent waits up to this long, to be batched with other messages. */
const stateDelayMs = 100;

/**
 * The main thread's handle on one API thread, a worker that serves clients. It starts the worker, and batches the
 * core's responses and state updates to it.
 */
export class ApiThreadHandle {
  /** Undefined without tracing. */
  readonly waits: ThreadWaits | undefined;
  readonly #worker: Worker;
  readonly #clock: Clock;
  readonly #responses = new ResponsePacker();
  #sentState: ApiState | undefined;
  #pendingState: Extract<FromCore, { kind: "state" }> | undefined;
  #stateTimer: Timer | undefined;
  #isFlushScheduled = false;
  #isEnding = false;
  #hasEnded = false;

  /** `failed` is called if the thread ends without having been asked to. */
  constructor(
    data: ApiThreadData,
    ports: {
      clock: Clock;
      tracer: Tracer | undefined;
      receive: (message: FromApiThread) => void;
      failed: (error: Error) => void;
    },
  ) {
    const name = `front ${data.threadSlot.threadIndex}`;
    this.#clock = ports.clock;
    this.waits = ports.tracer && new ThreadWaits(ports);
    const affordableMebibytes = Math.floor((data.config.memory.limitBytes / 2 ** 20) * youngGeneration.shareOfLimit);
    const maxYoungGenerationSizeMb = Math.min(youngGeneration.mebibytesMax, affordableMebibytes);
    this.#worker = new Worker(threadFile, { workerData: data, name, resourceLimits: { maxYoungGenerationSizeMb } });
    this.#worker.on("message", ports.receive);
    this.#worker.on("error", (error) => ports.failed(toError(error)));
    this.#worker.on("exit", (code) => {
      this.#hasEnded = true;
      if (!this.#isEnding) ports.failed(new Error(`the thread "${name}" has ended with code ${code}`));
    });
  }

  /** True once the thread has exited. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Queues a message from the core. All messages until the next microtask are posted as one batch. */
  receive(message: FromCore): void {
    if (message.kind === "state") {
      this.#pendingState = message;
      if (this.#sentState !== undefined && !isUrgent(this.#sentState, message.state)) {
        this.#stateTimer ??= this.#clock.after(stateDelayMs, () => this.flush());
        return;
      }
    } else {
      this.#packPendingState();
      this.#responses.add(message);
      this.waits?.sendingResponse(message);
    }
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    queueMicrotask(() => this.flush());
  }

  /** Posts the queued messages. */
  flush(): void {
    this.#isFlushScheduled = false;
    this.#packPendingState();
    if (this.#responses.isEmpty || this.#isEnding) return;
    const waits = this.waits?.take();
    if (waits !== undefined) this.#worker.postMessage(waits);
    // Takes the packed responses, and starts a new batch.
    const packed = this.#responses.onMessage();
    this.#worker.postMessage(packed, [packed]);
  }

  /** Posts a control message, after all responses that are queued. */
  post(message: Exclude<ToApiThread, ArrayBuffer>): void {
    this.flush();
    if (!this.#isEnding) this.#worker.postMessage(message);
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    this.#stateTimer?.cancel();
    await this.#worker.terminate();
  }

  /** A state update is packed before the responses that may depend on it. */
  #packPendingState(): void {
    if (this.#pendingState === undefined) return;
    this.#responses.add(this.#pendingState);
    this.#sentState = this.#pendingState.state;
    this.#pendingState = undefined;
    this.#stateTimer?.cancel();
    this.#stateTimer = undefined;
  }
}

/**
 * Whether the API thread would wrongly reject or accept requests without this update. Growth of the database or of the
 * apply backlog is not urgent, because it is sent along with the next response.
 */
function isUrgent(sentState: ApiState, state: ApiState): boolean {
  return (
    !isSameService(state.service, sentState.service) ||
    state.leader !== sentState.leader ||
    state.isLearner !== sentState.isLearner ||
    state.isAuthEnabled !== sentState.isAuthEnabled ||
    state.hasFreeSpace !== sentState.hasFreeSpace ||
    state.hasMemory !== sentState.hasMemory ||
    state.hasMemoryPressure !== sentState.hasMemoryPressure ||
    state.isImpaired !== sentState.isImpaired ||
    state.databaseBytes < sentState.databaseBytes ||
    state.applyBacklog < sentState.applyBacklog
  );
}
