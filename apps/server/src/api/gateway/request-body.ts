import { isUtf8 } from "node:buffer";
import { ProtoError, tooManyMessages } from "@quorate/proto";
import { publicError } from "@quorate/state-machine";
import { Code, type LocalCall, type Status } from "@quorate/transport";
import type { BodyReader, HttpCall } from "@quorate/transport/internal";
import { JsonMessages } from "./json-messages.js";
import type { ClientTurn } from "./large-answer.js";
import type { Route } from "./routes.js";

type Resumable = Pick<HttpCall, "resumeBody">;

/** Bodies up to this size are never paused. */
const smallBodyBytes = 16_384;

/** Bodies that are being read, all together. What is sent here is held until it is whole. */
export class BodyBudget {
  readonly bytesMax: number;
  readonly totalMax: number;
  #held = 0;
  /** Bodies that are read on while memory is scarce, and those that wait for their turn. */
  readonly #running = new Set<Resumable>();
  readonly #waiting = new Set<Resumable>();

  /** @param limits.bytesMax of one body. @param limits.totalMax of all at once. */
  constructor(limits: { bytesMax: number; totalMax: number }) {
    this.bytesMax = limits.bytesMax;
    this.totalMax = limits.totalMax;
  }

  get held(): number {
    return this.#held;
  }

  /**
   * Counts bytes that are held, or with a negative number let go. @returns false when there are too
   * many.
   */
  hold(bytes: number): boolean {
    this.#held += bytes;
    return this.#held <= this.totalMax;
  }

  /**
   * Whether more of an unfinished body may be read now. Above a quarter of the total only as many
   * bodies go on as another quarter can hold at their largest.
   * @returns false when it has to wait for `resumeBody`.
   */
  mayContinue(body: Resumable): boolean {
    if (this.#held <= this.totalMax / 4 || this.#running.has(body)) return true;
    const isFree = this.#running.size === 0 || (this.#running.size + 1) * this.bytesMax <= this.totalMax / 4;
    (isFree ? this.#running : this.#waiting).add(body);
    return isFree;
  }

  /** A body is complete or has failed, and passes on its turn. */
  leave(body: Resumable): void {
    this.#waiting.delete(body);
    if (!this.#running.delete(body) && this.#held > this.totalMax / 4) return;
    for (const next of this.#waiting) {
      if (!this.mayContinue(next)) return;
      this.#waiting.delete(next);
      next.resumeBody();
    }
  }
}

/**
 * Turns the JSON of a request into the bytes of its message, or says why it cannot. An empty text
 * is a message without fields.
 */
export function encodeRequest(route: Route, json: Uint8Array, messagesMax?: number): Uint8Array | Status {
  const text = Buffer.from(json.buffer, json.byteOffset, json.length).toString();
  if (text.trim() === "") return route.request.wire.encode({});
  // Bytes that are no text have become this character; it may have been sent as well.
  if (text.includes("\ufffd") && !isUtf8(json)) return invalid("malformed request body: the text is not UTF-8");
  try {
    return route.request.wire.encodePooled(route.request.json.parse(text, messagesMax));
  } catch (error) {
    if (!(error instanceof ProtoError) || error.fault.code !== "proto/json") throw error;
    if (error.fault.reason === tooManyMessages) {
      return invalid(publicError({ code: "server/too-many-operations" }).message);
    }
    return invalid(`malformed request body: ${error.fault.path}: ${error.fault.reason}`);
  }
}

function invalid(message: string): Status {
  return { code: Code.InvalidArgument, message };
}

/**
 * Reads a body to its end. What follows the first value in it does not matter, but is waited for.
 */
export class WholeBody implements BodyReader {
  readonly #budget: BodyBudget;
  readonly #http: HttpCall;
  readonly #done: (body: Uint8Array) => void;
  readonly #failed: (status: Status) => void;
  readonly #turn: ClientTurn | undefined;
  #parts: Uint8Array[] = [];
  #length = 0;
  #isOver = false;

  /** Exactly one of the two is called, once. A large body waits for `turn` before it is handed over. */
  constructor(
    http: HttpCall,
    budget: BodyBudget,
    done: (body: Uint8Array) => void,
    failed: (status: Status) => void,
    turn?: ClientTurn,
  ) {
    this.#turn = turn;
    this.#http = http;
    this.#budget = budget;
    this.#done = done;
    this.#failed = failed;
  }

  chunk(bytes: Uint8Array): boolean {
    if (this.#isOver) return true;
    this.#length += bytes.length;
    const fits = this.#budget.hold(bytes.length);
    if (this.#length > this.#budget.bytesMax) this.#refuse(`the body is larger than ${this.#budget.bytesMax} bytes`);
    else if (!fits) this.#refuse("too many bytes of unfinished requests");
    else this.#parts.push(Uint8Array.prototype.slice.call(bytes));
    // HTTP/2 admits large bodies by itself, before they are sent.
    if (this.#isOver || this.#length <= smallBodyBytes || this.#http.info.protocol === "HTTP/2") return true;
    return this.#budget.mayContinue(this.#http);
  }

  #refuse(message: string): void {
    this.#release();
    this.#failed({ code: Code.ResourceExhausted, message });
  }

  end(): void {
    if (this.#turn === undefined || this.#length <= smallBodyBytes) return this.#handOver();
    this.#http.onGone(() => this.#isOver || this.#release());
    this.#turn(() => this.#handOver(), this.#http.info);
  }

  #handOver(): void {
    if (this.#isOver) return;
    const body = this.#parts.length === 1 ? (this.#parts[0] as Uint8Array) : Buffer.concat(this.#parts);
    this.#release();
    this.#done(body);
  }

  fail(error: Error): void {
    if (this.#isOver) return;
    this.#release();
    this.#failed(invalid(error.message));
  }

  #release(): void {
    this.#isOver = true;
    this.#budget.hold(-this.#length);
    this.#parts = [];
    this.#budget.leave(this.#http);
  }
}

/**
 * Hands each message of a body over when it has come. A malformed one ends the requests without an
 * error, as in etcd: what was asked for before it goes on.
 */
export class ManyMessages implements BodyReader {
  readonly #route: Route;
  readonly #http: HttpCall;
  readonly #call: LocalCall;
  readonly #budget: BodyBudget;
  readonly #messages: JsonMessages;
  /** Whole messages that wait until the method reads again. */
  #waiting: Uint8Array[] = [];
  #held = 0;
  #isOver = false;
  #hasEnded = false;
  readonly #turn: (run: () => void) => void;
  /** Bytes received since the last turn. */
  #turnBytes = 0;
  #isWanted = true;

  /** @param turn a long body repeatedly waits for it, so it is read no faster than its messages are handled. */
  constructor(route: Route, http: HttpCall, call: LocalCall, budget: BodyBudget, turn: (run: () => void) => void) {
    this.#turn = turn;
    this.#route = route;
    this.#http = http;
    this.#call = call;
    this.#budget = budget;
    this.#messages = new JsonMessages(budget);
    call.onReading(() => {
      if (this.#waiting.length > 0) this.#handOver();
      this.#isWanted = this.#waiting.length === 0;
      this.#resume();
    });
  }

  chunk(bytes: Uint8Array): boolean {
    if (this.#isOver) return true;
    this.#waiting.push(...this.#messages.push(bytes));
    this.#isWanted = this.#handOver();
    if (this.#messages.isBroken && this.#waiting.length === 0) this.#finish();
    const hadTurn = this.#hasTurn;
    this.#turnBytes += bytes.length;
    if (hadTurn && !this.#hasTurn) {
      this.#turn(() => {
        this.#turnBytes = 0;
        this.#resume();
      });
    }
    return this.#isWanted && this.#hasTurn;
  }

  get #hasTurn(): boolean {
    return this.#turnBytes <= smallBodyBytes;
  }

  #resume(): void {
    if (this.#isWanted && this.#hasTurn) this.#http.resumeBody();
  }

  /** @returns whether the method wants more. */
  #handOver(): boolean {
    let wants = true;
    while (wants && !this.#isOver && this.#waiting.length > 0) {
      const message = encodeRequest(this.#route, this.#waiting.shift() as Uint8Array);
      if ("code" in message) this.#finish();
      else wants = this.#call.request(message);
    }
    this.#count();
    if (this.#hasEnded && wants) this.#finish();
    return wants;
  }

  #count(): void {
    const held = this.#waiting.reduce((sum, { length }) => sum + length, this.#messages.heldBytes);
    const fits = this.#budget.hold(held - this.#held);
    this.#held = held;
    if (!fits && held > 0) this.#finish();
  }

  end(): void {
    this.#hasEnded = true;
    if (this.#waiting.length === 0) this.#finish();
  }

  fail(): void {
    this.#finish(); // when the client has gone, whoever answers it hears of that too
  }

  #finish(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#waiting = [];
    this.#budget.hold(-this.#held);
    this.#held = 0;
    this.#call.halfClose();
  }
}
