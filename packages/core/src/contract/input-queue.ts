import type { RaftInput } from "@quorate/raft";
import type { Turn } from "./process-ports.js";

/**
 * If early stepping is allowed, this many queued inputs are stepped before the event loop iteration ends. The disk then
 * works, and the first clients get their responses, while the remaining requests arrive.
 */
const earlyStepThreshold = 100;

/** The most rounds of stepping before the queue yields to the event loop. A round can queue further inputs. */
const roundsMax = 64;

/**
 * Queues the inputs for Raft. All inputs of one event loop iteration are stepped together at its end, so that proposals
 * which arrive together share one WAL write and one sync.
 */
export class InputQueue {
  readonly #atIterationEnd: Turn;
  readonly #isShortOfCpu: (() => boolean) | undefined;
  #stepInputs: ((inputs: readonly RaftInput[]) => boolean) | undefined;
  #mayStepEarly: () => boolean = () => false;
  #inputs: RaftInput[] = [];
  #isScheduled = false;
  #isRunning = false;
  #isStopped = false;

  constructor(ports: { turn: Turn; isShortOfCpu?: (() => boolean) | undefined }) {
    this.#atIterationEnd = ports.turn;
    this.#isShortOfCpu = ports.isShortOfCpu;
  }

  /**
   * Connects the Raft driver, which is built after this queue.
   * @param stepInputs steps the inputs and processes the resulting `Ready`. It returns false if there was none.
   * @param mayStepEarly whether inputs may be stepped before the iteration ends.
   */
  open(stepInputs: (inputs: readonly RaftInput[]) => boolean, mayStepEarly = (): boolean => false): void {
    this.#stepInputs = stepInputs;
    this.#mayStepEarly = mayStepEarly;
    if (this.#inputs.length > 0) this.#schedule();
  }

  /** Queues an input, to be stepped at the end of this event loop iteration. */
  push(input: RaftInput): void {
    if (this.#isStopped) return;
    this.#inputs.push(input);
    if (this.#isRunning) return;
    if (this.#inputs.length === earlyStepThreshold && this.#mayStepEarly()) this.#drain();
    if (!this.#isScheduled) this.#schedule();
  }

  /**
   * Queues inputs that arrived together.
   * @param after "read" for inputs that a peer has already batched. They are stepped after the current socket read,
   * unless other inputs are already waiting for the end of the iteration. A member that is short of CPU time first reads
   * its other sockets, because each round of Raft costs it and its peers a sync and several messages.
   */
  pushAll(inputs: readonly RaftInput[], after?: "read"): void {
    if (after !== undefined && !this.#isScheduled && !this.#isStopped)
      this.#schedule(this.#isShortOfCpu?.() === true ? undefined : after);
    for (let i = 0; i < inputs.length; i++) this.push(inputs[i] as RaftInput);
  }

  /** Steps all queued inputs now, followed by `input`. */
  stepNow(input?: RaftInput): void {
    if (this.#isStopped) return;
    if (input !== undefined) this.#inputs.push(input);
    this.#drain();
  }

  /** No input is accepted or stepped after this. */
  stop(): void {
    this.#isStopped = true;
  }

  #schedule(after?: "read"): void {
    this.#isScheduled = true;
    this.#atIterationEnd(() => {
      this.#isScheduled = false;
      this.#drain();
    }, after);
  }

  #drain(): void {
    const stepInputs = this.#stepInputs;
    if (stepInputs === undefined || this.#isRunning || this.#isStopped) return;
    this.#isRunning = true;
    try {
      for (let round = 0; round < roundsMax; round++) {
        const inputs = this.#inputs;
        this.#inputs = [];
        if (!stepInputs(inputs) && this.#inputs.length === 0) return;
      }
    } finally {
      this.#isRunning = false;
      if (this.#inputs.length > 0 && !this.#isScheduled) this.#schedule();
    }
  }
}
