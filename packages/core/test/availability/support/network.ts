/** The faults of one direction of a link. */
export type WireFault = Readonly<{
  isCut?: boolean;
  delayMs?: number;
  /** Nothing arrives for `stallMs` in every `everyMs`, as when TCP waits to retransmit. */
  stallMs?: number;
  everyMs?: number;
  /** A larger message blocks the connection. */
  bytesMax?: number;
  bytesPerSecond?: number;
}>;

/** Runs tasks in the order of their times. */
export class Agenda {
  nowMs = 0;
  readonly #tasks: { atMs: number; run(): void }[] = [];

  at(atMs: number, run: () => void): void {
    this.#tasks.splice(this.#tasks.findLastIndex((task) => task.atMs <= atMs) + 1, 0, { atMs, run });
  }

  advance(byMs: number): void {
    const endMs = this.nowMs + byMs;
    for (let task = this.#tasks[0]; task !== undefined && task.atMs <= endMs; task = this.#tasks[0]) {
      this.#tasks.shift();
      this.nowMs = Math.max(this.nowMs, task.atMs);
      task.run();
    }
    this.nowMs = endMs;
  }
}

/** One direction of a link. Like TCP, it delivers in order, and loses nothing. */
export class Wire {
  fault: WireFault = {};
  readonly #agenda: Agenda;
  readonly #blocked: [bytes: number, deliver: () => void][] = [];
  #sentUntilMs = 0;
  #lastArrivalMs = 0;

  constructor(agenda: Agenda) {
    this.#agenda = agenda;
  }

  impair(fault: WireFault): void {
    this.fault = fault;
    for (const [bytes, deliver] of this.#blocked.splice(0)) this.send(bytes, deliver);
  }

  send(bytes: number, deliver: () => void): void {
    const { isCut, delayMs = 1, stallMs = 0, everyMs = 1, bytesMax = bytes, bytesPerSecond } = this.fault;
    if (isCut === true || bytes > bytesMax || this.#blocked.length > 0) {
      this.#blocked.push([bytes, deliver]);
      return;
    }
    const sendingMs = bytesPerSecond === undefined ? 0 : (1000 * bytes) / bytesPerSecond;
    this.#sentUntilMs = Math.max(this.#sentUntilMs, this.#agenda.nowMs) + sendingMs;
    const arrivalMs = this.#sentUntilMs + delayMs;
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, arrivalMs + Math.max(0, stallMs - (arrivalMs % everyMs)));
    this.#agenda.at(this.#lastArrivalMs, deliver);
  }
}
