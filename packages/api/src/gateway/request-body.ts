import { isUtf8 } from "node:buffer";
import { ProtoError, tooManyMessages } from "@quorate/proto";
import { publicError } from "@quorate/state-machine";
import { Code, type LocalCall, type Status } from "@quorate/transport";
import type { BodyReader, HttpCall } from "@quorate/transport/internal";
import { JsonSplitter } from "./json-splitter.js";
import type { DeferForClient } from "./large-response.js";
import type { Route } from "./routes.js";

type Resumable = Pick<HttpCall, "resumeBody">;

/** Bodies up to this size are never paused. */
const smallBodyBytes = 16_384;

/** Limits the memory of all request bodies that are being read. A body is buffered until it is complete. */
export class BodyBudget {
  readonly bytesMax: number;
  readonly totalMax: number;
  /** The bytes that all bodies have buffered. */
  #heldBytes = 0;
  /** While memory is scarce: the bodies that have a slot to continue, and those that wait for one. */
  readonly #running = new Set<Resumable>();
  readonly #waiting = new Set<Resumable>();

  /** @param limits `bytesMax` is for one body, and `totalMax` for all bodies together. */
  constructor(limits: { bytesMax: number; totalMax: number }) {
    this.bytesMax = limits.bytesMax;
    this.totalMax = limits.totalMax;
  }

  get held(): number {
    return this.#heldBytes;
  }

  /** Accounts for buffered bytes, or for released ones if negative. @returns false if the total is over the limit. */
  hold(bytes: number): boolean {
    this.#heldBytes += bytes;
    return this.#heldBytes <= this.totalMax;
  }

  /**
   * Whether more of an incomplete body may be read now. Above a quarter of the limit, only as many bodies continue as
   * would fit into another quarter at their maximum size.
   * @returns false if the body has to wait for `resumeBody`.
   */
  mayContinue(body: Resumable): boolean {
    if (this.#heldBytes <= this.totalMax / 4 || this.#running.has(body)) return true;
    const hasSlot = this.#running.size === 0 || (this.#running.size + 1) * this.bytesMax <= this.totalMax / 4;
    (hasSlot ? this.#running : this.#waiting).add(body);
    return hasSlot;
  }

  /** Frees the slot of a body that is complete or has failed, and resumes waiting bodies. */
  release(body: Resumable): void {
    this.#waiting.delete(body);
    if (!this.#running.delete(body) && this.#heldBytes > this.totalMax / 4) return;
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
export class UnaryBodyReader implements BodyReader {
  readonly #budget: BodyBudget;
  readonly #http: HttpCall;
  readonly #done: (body: Uint8Array) => void;
  readonly #failed: (status: Status) => void;
  readonly #defer: DeferForClient | undefined;
  #parts: Uint8Array[] = [];
  #length = 0;
  #isFinished = false;

  /**
   * Calls either `done` or `failed`, once. A large body is delivered through `defer`, so that it is scheduled fairly.
   */
  constructor(
    http: HttpCall,
    budget: BodyBudget,
    done: (body: Uint8Array) => void,
    failed: (status: Status) => void,
    defer?: DeferForClient,
  ) {
    this.#defer = defer;
    this.#http = http;
    this.#budget = budget;
    this.#done = done;
    this.#failed = failed;
  }

  chunk(bytes: Uint8Array): boolean {
    if (this.#isFinished) return true;
    this.#length += bytes.length;
    const fits = this.#budget.hold(bytes.length);
    if (this.#length > this.#budget.bytesMax) this.#reject(`the body is larger than ${this.#budget.bytesMax} bytes`);
    else if (!fits) this.#reject("too many bytes of unfinished requests");
    else this.#parts.push(Uint8Array.prototype.slice.call(bytes));
    // HTTP/2 flow control has already admitted a large body, before it was sent.
    if (this.#isFinished || this.#length <= smallBodyBytes || this.#http.info.protocol === "HTTP/2") return true;
    return this.#budget.mayContinue(this.#http);
  }

  #reject(message: string): void {
    this.#release();
    this.#failed({ code: Code.ResourceExhausted, message });
  }

  end(): void {
    if (this.#defer === undefined || this.#length <= smallBodyBytes) return this.#deliver();
    this.#http.onGone(() => this.#isFinished || this.#release());
    this.#defer(() => this.#deliver(), this.#http.info);
  }

  #deliver(): void {
    if (this.#isFinished) return;
    const body = this.#parts.length === 1 ? (this.#parts[0] as Uint8Array) : Buffer.concat(this.#parts);
    this.#release();
    this.#done(body);
  }

  fail(error: Error): void {
    if (this.#isFinished) return;
    this.#release();
    this.#failed(invalid(error.message));
  }

  #release(): void {
    this.#isFinished = true;
    this.#budget.hold(-this.#length);
    this.#parts = [];
    this.#budget.release(this.#http);
  }
}

/**
 * Delivers each message of a streamed body as soon as it is complete. As in etcd, a malformed message half-closes the
 * call without an error, and earlier requests continue.
 */
export class StreamBodyReader implements BodyReader {
  readonly #route: Route;
  readonly #http: HttpCall;
  readonly #call: LocalCall;
  readonly #budget: BodyBudget;
  readonly #messages: JsonSplitter;
  /** Complete messages that wait until the handler resumes reading. */
  #waiting: Uint8Array[] = [];
  #heldBytes = 0;
  #isFinished = false;
  #hasEnded = false;
  readonly #defer: (run: () => void) => void;
  /** Bytes received since this reader last yielded to the scheduler. */
  #bytesSinceYield = 0;
  #handlerWantsMore = true;

  /** @param defer yields to the scheduler, so that a long body is read no faster than its messages are handled. */
  constructor(route: Route, http: HttpCall, call: LocalCall, budget: BodyBudget, defer: (run: () => void) => void) {
    this.#defer = defer;
    this.#route = route;
    this.#http = http;
    this.#call = call;
    this.#budget = budget;
    this.#messages = new JsonSplitter(budget);
    call.onReading(() => {
      if (this.#waiting.length > 0) this.#deliver();
      this.#handlerWantsMore = this.#waiting.length === 0;
      this.#resume();
    });
  }

  chunk(bytes: Uint8Array): boolean {
    if (this.#isFinished) return true;
    this.#waiting.push(...this.#messages.push(bytes));
    this.#handlerWantsMore = this.#deliver();
    if (this.#messages.isBroken && this.#waiting.length === 0) this.#finish();
    const couldRead = this.#mayReadWithoutYield;
    this.#bytesSinceYield += bytes.length;
    if (couldRead && !this.#mayReadWithoutYield) {
      this.#defer(() => {
        this.#bytesSinceYield = 0;
        this.#resume();
      });
    }
    return this.#handlerWantsMore && this.#mayReadWithoutYield;
  }

  get #mayReadWithoutYield(): boolean {
    return this.#bytesSinceYield <= smallBodyBytes;
  }

  #resume(): void {
    if (this.#handlerWantsMore && this.#mayReadWithoutYield) this.#http.resumeBody();
  }

  /** @returns whether the handler accepts more messages. */
  #deliver(): boolean {
    let wants = true;
    while (wants && !this.#isFinished && this.#waiting.length > 0) {
      const message = encodeRequest(this.#route, this.#waiting.shift() as Uint8Array);
      if ("code" in message) this.#finish();
      else wants = this.#call.request(message);
    }
    this.#updateBudget();
    if (this.#hasEnded && wants) this.#finish();
    return wants;
  }

  #updateBudget(): void {
    const heldBytes = this.#waiting.reduce((sum, { length }) => sum + length, this.#messages.heldBytes);
    const fits = this.#budget.hold(heldBytes - this.#heldBytes);
    this.#heldBytes = heldBytes;
    if (!fits && heldBytes > 0) this.#finish();
  }

  end(): void {
    this.#hasEnded = true;
    if (this.#waiting.length === 0) this.#finish();
  }

  fail(): void {
    this.#finish(); // If the client has disconnected, the response side is notified separately.
  }

  #finish(): void {
    if (this.#isFinished) return;
    this.#isFinished = true;
    this.#waiting = [];
    this.#budget.hold(-this.#heldBytes);
    this.#heldBytes = 0;
    this.#call.halfClose();
  }
}
