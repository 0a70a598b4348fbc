import { Worker } from "node:worker_threads";
import type { Clock, Timer } from "@quorate/common";
import { toError } from "@quorate/common/internal";
import type { FromCore, ApiState } from "../../core/contract/core-link.js";
import { isSameService } from "../../core/contract/service-level.js";
import { AnswerPacker } from "./packed-answers.js";
import type { FromFrontThread, FrontThreadData, ToFrontThread } from "./thread-messages.js";

/**
 * When run from source, as in tests, the worker loads the built file, because Node does not resolve `.js` imports to
 * `.ts`.
 */
const threadFile = new URL(
  import.meta.url.endsWith(".ts") ? "../../../dist/api/threads/front-thread.js" : "./front-thread.js",
  import.meta.url,
);

/**
 * The limit of a worker's young generation, which stays resident. It is at most the main thread's (see bin/quorate).
 */
const youngGeneration = { mebibytesMax: 24, shareOfLimit: 1 / 48 };
/** A state update that is not urgent waits up to this long, to be batched with other messages. */
const newsDelayMs = 100;

/** The main thread's handle on one API thread. It starts the worker, and batches the core's messages to it. */
export class FrontLine {
  readonly #worker: Worker;
  readonly #clock: Clock;
  readonly #answers = new AnswerPacker();
  #told: ApiState | undefined;
  #news: Extract<FromCore, { kind: "state" }> | undefined;
  #newsTimer: Timer | undefined;
  #isDue = false;
  #isEnding = false;
  #hasEnded = false;

  /** `failed` is called if the thread ends without having been asked to. */
  constructor(
    data: FrontThreadData,
    ports: { clock: Clock; receive: (message: FromFrontThread) => void; failed: (error: Error) => void },
  ) {
    const name = `front ${data.place.threadIndex}`;
    this.#clock = ports.clock;
    const affordable = Math.floor((data.config.memory.limitBytes / 2 ** 20) * youngGeneration.shareOfLimit);
    const maxYoungGenerationSizeMb = Math.min(youngGeneration.mebibytesMax, affordable);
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
      this.#news = message;
      if (this.#told !== undefined && !isUrgent(this.#told, message.state)) {
        this.#newsTimer ??= this.#clock.after(newsDelayMs, () => this.flush());
        return;
      }
    } else {
      this.#packNews();
      this.#answers.add(message);
    }
    if (this.#isDue) return;
    this.#isDue = true;
    queueMicrotask(() => this.flush());
  }

  /** Posts the queued messages. */
  flush(): void {
    this.#isDue = false;
    this.#packNews();
    if (this.#answers.isEmpty || this.#isEnding) return;
    const packed = this.#answers.take();
    this.#worker.postMessage(packed, [packed]);
  }

  /** Posts a control message, after all responses that are queued. */
  tell(message: Exclude<ToFrontThread, ArrayBuffer>): void {
    this.flush();
    if (!this.#isEnding) this.#worker.postMessage(message);
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    this.#newsTimer?.cancel();
    await this.#worker.terminate();
  }

  /** A state update is packed before the responses that may depend on it. */
  #packNews(): void {
    if (this.#news === undefined) return;
    this.#answers.add(this.#news);
    this.#told = this.#news.state;
    this.#news = undefined;
    this.#newsTimer?.cancel();
    this.#newsTimer = undefined;
  }
}

/**
 * Whether the API thread would wrongly reject or accept requests without this update. Growth of the database or of the
 * apply backlog is not urgent, because it is sent along with the next response.
 */
function isUrgent(told: ApiState, state: ApiState): boolean {
  return (
    !isSameService(state.service, told.service) ||
    state.leader !== told.leader ||
    state.isLearner !== told.isLearner ||
    state.isAuthEnabled !== told.isAuthEnabled ||
    state.hasFreeSpace !== told.hasFreeSpace ||
    state.hasMemory !== told.hasMemory ||
    state.hasMemoryPressure !== told.hasMemoryPressure ||
    state.isImpaired !== told.isImpaired ||
    state.databaseBytes < told.databaseBytes ||
    state.applyBacklog < told.applyBacklog
  );
}
