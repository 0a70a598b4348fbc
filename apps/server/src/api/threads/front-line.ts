import { Worker } from "node:worker_threads";
import type { Clock, Timer } from "@quorate/common";
import type { FromCore, FrontState } from "../../core/contract/core-link.js";
import { isSameService } from "../../core/contract/service-level.js";
import { AnswerPacker } from "./packed-answers.js";
import type { FromFrontThread, FrontThreadData, ToFrontThread } from "./thread-messages.js";

/** From source, as tests run, the thread is the built one: Node does not follow `.js` imports to `.ts` files. */
const threadFile = new URL(
  import.meta.url.endsWith(".ts") ? "../../../dist/api/threads/front-thread.js" : "./front-thread.js",
  import.meta.url,
);

/** At most as much as the main thread has (`--max-semi-space-size` in bin/quorate). It stays resident. */
const youngGeneration = { mebibytesMax: 24, shareOfLimit: 1 / 48 };
/** News that no check of a request needs at once wait so long for other messages to go with. */
const newsDelayMs = 100;

/** The main thread's line to one front thread. */
export class FrontLine {
  readonly #worker: Worker;
  readonly #clock: Clock;
  readonly #answers = new AnswerPacker();
  #told: FrontState | undefined;
  #news: Extract<FromCore, { kind: "state" }> | undefined;
  #newsTimer: Timer | undefined;
  #isDue = false;
  #isEnding = false;
  #hasEnded = false;

  /** `failed` hears why the thread has ended, unless that was asked for. */
  constructor(
    data: FrontThreadData,
    ports: { clock: Clock; receive: (message: FromFrontThread) => void; failed: (error: Error) => void },
  ) {
    const name = `front ${data.place.front}`;
    this.#clock = ports.clock;
    const affordable = Math.floor((data.config.memory.limitBytes / 2 ** 20) * youngGeneration.shareOfLimit);
    const maxYoungGenerationSizeMb = Math.min(youngGeneration.mebibytesMax, affordable);
    this.#worker = new Worker(threadFile, { workerData: data, name, resourceLimits: { maxYoungGenerationSizeMb } });
    this.#worker.on("message", ports.receive);
    this.#worker.on("error", (error) => ports.failed(error instanceof Error ? error : new Error(String(error))));
    this.#worker.on("exit", (code) => {
      this.#hasEnded = true;
      if (!this.#isEnding) ports.failed(new Error(`the thread "${name}" has ended with code ${code}`));
    });
  }

  /** Nothing is heard from the thread any more. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Takes what the core says. All that it says at once goes in one message. */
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

  /** Sends what was gathered. */
  flush(): void {
    this.#isDue = false;
    this.#packNews();
    if (this.#answers.isEmpty || this.#isEnding) return;
    const packed = this.#answers.take();
    this.#worker.postMessage(packed, [packed]);
  }

  /** Says something else, behind all answers so far. */
  tell(message: Exclude<ToFrontThread, ArrayBuffer>): void {
    this.flush();
    if (!this.#isEnding) this.#worker.postMessage(message);
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    this.#newsTimer?.cancel();
    await this.#worker.terminate();
  }

  /** News come before the answers that may rely on them. */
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
 * Whether a front would refuse what it should not, or the other way round, without these news. That
 * the database grows and entries wait is told with every answer.
 */
function isUrgent(told: FrontState, state: FrontState): boolean {
  return (
    !isSameService(state.service, told.service) ||
    state.leader !== told.leader ||
    state.isLearner !== told.isLearner ||
    state.needsCallers !== told.needsCallers ||
    state.hasRoom !== told.hasRoom ||
    state.hasMemory !== told.hasMemory ||
    state.hasPressure !== told.hasPressure ||
    state.isImpaired !== told.isImpaired ||
    state.databaseBytes < told.databaseBytes ||
    state.applyBacklog < told.applyBacklog
  );
}
