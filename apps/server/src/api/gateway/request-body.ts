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

/** Limits the memory of all request bodies that are being read. A body is buffered until it is complete. */
export class BodyBudget {
  readonly bytesMax: number;
  readonly totalMax: number;
  #held = 0;
  /** While memory is scarce: the bodies that have a slot to continue, and those that wait for one. */
  readonly #running = new Set<Resumable>();
  readonly #waiting = new Set<Resumable>();

  /** @param limits `bytesMax` is for one body, and `totalMax` for all bodies together. */
  constructor(limits: { bytesMax: number; totalMax: number }) {
    this.bytesMax = limits.bytesMax;
    this.totalMax = limits.totalMax;
  }

  get held(): number {
    return this.#held;
  }

  /** Accounts for buffered bytes, or for released ones if negative. @returns false if the total is over the limit. */
  hold(bytes: number): boolean {
    this.#held += bytes;
    return this.#held <= this.totalMax;
  }

  /**
   * Whether more of an incomplete body may be read now. Above a quarter of the limit, only as many bodies continue as
   * would fit into another quarter at their maximum size.
   * @returns false if the body has to wait for `resumeBody`.
   */
  mayContinue(body: Resumable): boolean {
    if (this.#held <= this.totalMax / 4 || this.#running.has(body)) return true;
    const isFree = this.#running.size === 0 || (this.#running.size + 1) * this.bytesMax <= this.totalMax / 4;
    (isFree ? this.#running : this.#waiting).add(body);
    return isFree;
  }

  /** Frees the slot of a body that is complete or has failed, and resumes waiting bodies. */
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

/** Converts a JSON request to protobuf, or returns an error status. An empty body is a message without fields. */
export function encodeRequest(route: Route, json: Uint8Array, messagesMax?: number): Uint8Array | Status {
  const text = Buffer.from(json.buffer, json.byteOffset, json.length).toString();
  if (text.trim() === "") return route.request.wire.encode({});
  // Invalid UTF-8 decodes to U+FFFD, but the client may also have sent that character.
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
 * Buffers the body of a request with a single message. Data after the first JSON value is ignored, but is still read.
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

  /**
   * Calls either `done` or `failed`, once. A large body is delivered through `turn`, so that it is scheduled fairly.
   */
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
    // HTTP/2 flow control has already admitted a large body, before it was sent.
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
 * Delivers each message of a streamed body as soon as it is complete. As in etcd, a malformed message half-closes the
 * call without an error, and earlier requests continue.
 */
export class ManyMessages implements BodyReader {
  readonly #route: Route;
  readonly #http: HttpCall;
  readonly #call: LocalCall;
  readonly #budget: BodyBudget;
  readonly #messages: JsonMessages;
  /** Complete messages that wait until the handler resumes reading. */
  #waiting: Uint8Array[] = [];
  #held = 0;
  #isOver = false;
  #hasEnded = false;
  readonly #turn: (run: () => void) => void;
  /** Bytes received since this reader last yielded to the scheduler. */
  #turnBytes = 0;
  #isWanted = true;

  /** @param turn yields to the scheduler, so that a long body is read no faster than its messages are handled. */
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

  /** @returns whether the handler accepts more messages. */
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
    this.#finish(); // If the client has disconnected, the response side is notified separately.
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
