import type { RaftInput } from "@quorate/raft";
import type { Turn } from "../../ports/turn.js";

/**
 * So many inputs of one turn are stepped before the turn is over, where that pays: the disk has work while the rest comes in, and the first
 * clients have their answers meanwhile.
 */
const earlyInputs = 100;

/** Rounds of one run before other work gets the thread. */
const roundsMax = 64;

/**
 * What is to be stepped into the consensus core. Everything that comes in one turn of the event
 * loop is handed over together at its end, so that proposals that arrive together share one write
 * and one sync.
 */
export class Inbox {
  readonly #turn: Turn;
  #take: ((inputs: readonly RaftInput[]) => boolean) | undefined;
  #mayStepEarly: () => boolean = () => false;
  #inputs: RaftInput[] = [];
  #isScheduled = false;
  #isRunning = false;
  #isStopped = false;

  constructor(ports: { turn: Turn }) {
    this.#turn = ports.turn;
  }

  /**
   * Says who steps the inputs: the driver, once it is built.
   * @param take steps them and carries out what comes of it; returns false when nothing did.
   * @param mayStepEarly whether inputs may be taken before their turn is over.
   */
  open(take: (inputs: readonly RaftInput[]) => boolean, mayStepEarly = (): boolean => false): void {
    this.#take = take;
    this.#mayStepEarly = mayStepEarly;
    if (this.#inputs.length > 0) this.#schedule();
  }

  /** Takes an input, which is stepped at the end of this turn. */
  push(input: RaftInput): void {
    if (this.#isStopped) return;
    this.#inputs.push(input);
    if (this.#isRunning) return;
    if (this.#inputs.length === earlyInputs && this.#mayStepEarly()) this.#run();
    if (!this.#isScheduled) this.#schedule();
  }

  /**
   * Takes inputs that came together.
   * @param after "read" for what another member has made a batch of already: that only waits for
   *   the end of the turn when something else does.
   */
  pushAll(inputs: readonly RaftInput[], after?: "read"): void {
    if (after !== undefined && !this.#isScheduled && !this.#isStopped) this.#schedule(after);
    for (let i = 0; i < inputs.length; i++) this.push(inputs[i] as RaftInput);
  }

  /**
   * Steps everything that has arrived without waiting for the end of the turn.
   * @param input comes last.
   */
  stepNow(input?: RaftInput): void {
    if (this.#isStopped) return;
    if (input !== undefined) this.#inputs.push(input);
    this.#run();
  }

  /** Nothing is taken or stepped after this. */
  stop(): void {
    this.#isStopped = true;
  }

  #schedule(after?: "read"): void {
    this.#isScheduled = true;
    this.#turn(() => {
      this.#isScheduled = false;
      this.#run();
    }, after);
  }

  #run(): void {
    const take = this.#take;
    if (take === undefined || this.#isRunning || this.#isStopped) return;
    this.#isRunning = true;
    try {
      for (let round = 0; round < roundsMax; round++) {
        const inputs = this.#inputs;
        this.#inputs = [];
        if (!take(inputs) && this.#inputs.length === 0) return;
      }
    } finally {
      this.#isRunning = false;
      if (this.#inputs.length > 0 && !this.#isScheduled) this.#schedule();
    }
  }
}
