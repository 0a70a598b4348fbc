import { context } from "@opentelemetry/api";
import type { Clock, Logger } from "@quorate/common";
import { interruptible, withCode } from "@quorate/common/internal";
import type { StreamCall } from "../grpc/call.js";
import { reportFailure } from "../grpc/handler-failure.js";
import { emptyMetadata, joinMetadata, toMetadata } from "../grpc/metadata.js";
import { Code, type Status } from "../grpc/status.js";
import type { CallSpan } from "./call-spans.js";
import type { GrpcContext, GrpcInterceptor, InterceptedCall } from "./context.js";
import { GrpcError } from "./grpc-error.js";
import { ReceiveQueue } from "./receive-queue.js";
import { copySerialized, type ServedMethod, streamsResponses } from "./method.js";
import type { ResponsePacer } from "./response-pacer.js";
import { type Messages, sendAll } from "./send-all.js";

/** A handler of any of the four kinds. */
export type AnyHandler = (input: never, context: GrpcContext) => unknown;

type Ports = Readonly<{
  span: CallSpan;
  logger: Logger;
  clock: Pick<Clock, "monotonicMs">;
  /** Delays the handlers of a connection that produce responses faster than it can send them. */
  pacer: ResponsePacer;
  interceptors: readonly GrpcInterceptor[];
}>;

/** Runs one async handler on the callback interface of a call. */
export class ServedCall<Request, Response> {
  readonly #call: StreamCall;
  readonly #method: ServedMethod<Request, Response>;
  readonly #ports: Ports;
  readonly #cancellation = new AbortController();
  #receiveQueue: ReceiveQueue | undefined;
  #headers = emptyMetadata;
  #trailers = emptyMetadata;
  /** The only response, which is held until no interceptor can fail the call. */
  #response: Uint8Array | undefined;
  /** The promises from the interceptors' `next` calls. They may still be pending after an interceptor has thrown. */
  readonly #started: Promise<unknown>[] = [];
  #hasResponded = false;
  #isHandlerDone = false;
  #areInterceptorsDone = false;

  constructor(call: StreamCall, method: ServedMethod<Request, Response>, ports: Ports) {
    this.#call = call;
    this.#method = method;
    this.#ports = ports;
  }

  /**
   * Resolves when the interceptors and the handler have ended.
   * @param message undefined if the requests are a stream.
   */
  async run(handler: AnyHandler, message: Uint8Array | undefined): Promise<void> {
    const mayStart = Promise.withResolvers<void>();
    if (this.#ports.pacer.mayStart(this, mayStart.resolve)) mayStart.resolve();
    // Awaiting moves the handler into a microtask. Its result then arrives before the next tick, on which a failed
    // stream emits its error.
    await mayStart.promise;
    try {
      const call = this.#context();
      await context.with(this.#ports.span.context, () =>
        this.#intercept(0, call, () => this.#respond(handler, message, call)),
      );
      if (this.#response !== undefined) this.#send(this.#response);
      this.#areInterceptorsDone = true;
      this.#call.end(this.#trailers);
    } catch (error) {
      this.#areInterceptorsDone = true;
      this.#call.fail(this.#statusOf(error), this.#trailers);
      for (const started of this.#started) await started;
    }
  }

  /** The call has ended, for any reason. */
  ended(code: Code): void {
    this.#ports.span.end(code);
    this.#ports.pacer.release(this);
    if (this.#isHandlerDone && this.#areInterceptorsDone) {
      // A reader that outlives its handler must not take a partial stream for a whole one.
      return this.#receiveQueue?.end({ error: new GrpcError(Code.Canceled, "the handler ended before its requests") });
    }
    // The transport is still ending the call, so the handler's listeners must not run yet.
    queueMicrotask(() => {
      const error = new GrpcError(code, "the call ended before its handler");
      this.#receiveQueue?.abort({ error });
      this.#cancellation.abort(error);
    });
  }

  #intercept(index: number, call: InterceptedCall, respond: () => Promise<void>): Promise<void> {
    if (this.#call.isOver) return Promise.reject(new GrpcError(Code.Canceled, "the call ended before its handler"));
    const interceptor = this.#ports.interceptors[index];
    if (interceptor === undefined) return respond();
    return this.#runInterceptor(interceptor, call, () => this.#intercept(index + 1, call, respond));
  }

  async #runInterceptor(interceptor: GrpcInterceptor, call: InterceptedCall, next: () => Promise<void>): Promise<void> {
    // The later interceptors and the handler, once this interceptor has called `next`.
    let rest: Promise<void> | undefined;
    await interceptor(call, () => {
      if (rest !== undefined) throw withCode("argument/invalid", new TypeError("an interceptor called next twice"));
      rest = next();
      this.#started.push(rest.catch(() => {}));
      return rest;
    });
    if (rest === undefined) throw withCode("argument/invalid", new TypeError("an interceptor must call next or throw"));
    await rest;
  }

  async #respond(handler: AnyHandler, message: Uint8Array | undefined, call: GrpcContext): Promise<void> {
    try {
      const input = message === undefined ? this.#requests() : this.#decode(message);
      const result = await handler(input as never, call);
      if (streamsResponses(this.#call.kind)) await this.#stream(result as Messages<Response>);
      else if (!this.#call.isOver) this.#response = this.#encode(result as Response);
    } finally {
      this.#isHandlerDone = true;
    }
  }

  #stream(responses: Messages<Response>): Promise<void> {
    const { pacer } = this.#ports;
    return sendAll(responses, this.#cancellation.signal, (response, resume) => {
      if (this.#call.isOver) return false;
      const mayContinue = (): boolean => !this.#call.isOver && pacer.mayContinue(this, resume);
      this.#call.onDrain(() => mayContinue() && resume());
      return this.#send(this.#encode(response)) && mayContinue();
    });
  }

  #context(): InterceptedCall {
    const cancellation = this.#cancellation;
    return {
      path: this.#call.path,
      kind: this.#call.kind,
      metadata: this.#call.metadata,
      peer: this.#call.peer,
      // Node creates the signal on first use, which most handlers never pay for.
      get signal() {
        return cancellation.signal;
      },
      remainingMs: () => {
        const { deadlineMs } = this.#call;
        return deadlineMs === undefined ? undefined : Math.max(0, deadlineMs - this.#ports.clock.monotonicMs());
      },
      setHeaders: (headers) => {
        if (this.#hasResponded)
          throw withCode("argument/invalid", new TypeError("setHeaders must precede the first response"));
        this.#headers = joinMetadata(this.#headers, toMetadata(headers));
        // Without headers, a failure stays a trailers-only response, which is the only kind that gRPC clients retry.
        if (this.#headers.wireFields.length > 0) this.#call.setHead(this.#headers);
      },
      setTrailers: (trailers) => {
        this.#trailers = joinMetadata(this.#trailers, toMetadata(trailers));
      },
    };
  }

  #requests(): AsyncIterable<Request> {
    const call = this.#call;
    const receiveQueue = new ReceiveQueue({ pause: () => call.pauseReading(), resume: () => call.resumeReading() });
    this.#receiveQueue = receiveQueue;
    call.onMessage((message) => receiveQueue.push(message));
    call.onHalfClose(() => receiveQueue.end());
    return interruptible(
      receiveQueue.read((message) => this.#decode(message)),
      () => receiveQueue.abort(),
    );
  }

  #decode(message: Uint8Array): Request {
    try {
      return this.#method.requestDeserialize(Buffer.from(message.buffer, message.byteOffset, message.length));
    } catch (cause) {
      throw new GrpcError(Code.InvalidArgument, "the request cannot be decoded", { cause });
    }
  }

  #encode(response: Response): Uint8Array {
    return copySerialized(this.#method.responseSerialize(response));
  }

  #send(message: Uint8Array): boolean {
    this.#hasResponded = true;
    return this.#call.send(message);
  }

  #statusOf(error: unknown): Status {
    if (error instanceof GrpcError) return { code: error.status, message: error.message };
    if (this.#call.isOver && error instanceof Error && error.name === "AbortError")
      return { code: Code.Canceled, message: "" };
    return reportFailure(error, this.#call.path, this.#ports.logger);
  }
}
