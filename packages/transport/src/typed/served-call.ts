import { context } from "@opentelemetry/api";
import { type Logger, withCode } from "@quorate/common";
import { interruptible } from "@quorate/common/internal";
import type { StreamCall } from "../grpc/call.js";
import { reportFailure } from "../grpc/handler-failure.js";
import { type Metadata, type MetadataValue, toMetadata } from "../grpc/metadata.js";
import { Code, type Status } from "../grpc/status.js";
import type { PeerInfo } from "../http2/engine.js";
import type { CallSpan } from "./call-spans.js";
import { GrpcError } from "./grpc-error.js";
import { Inbox } from "./inbox.js";
import { copySerialized, type ServedMethod, streamsResponses } from "./method.js";
import { type Messages, sendAll } from "./send-all.js";

/** The second argument of a handler. */
export interface GrpcContext {
  /** The request's metadata. */
  readonly metadata: Metadata;
  /** The client's address, and the name in its certificate. */
  readonly peer: PeerInfo;
  /** Aborts when the call ends before the handler does: by cancellation, deadline, disconnection or shutdown. */
  readonly signal: AbortSignal;
  /** Sets the metadata that precedes the first response. */
  setHeaders(headers: Readonly<Record<string, MetadataValue>>): void;
  /** Sets the metadata that accompanies the status. */
  setTrailers(trailers: Readonly<Record<string, MetadataValue>>): void;
}

/** A handler of any of the four kinds. */
export type AnyHandler = (input: never, context: GrpcContext) => unknown;

/** Runs one async handler on the callback interface of a call. */
export class ServedCall<Request, Response> {
  readonly #call: StreamCall;
  readonly #method: ServedMethod<Request, Response>;
  readonly #ports: Readonly<{ span: CallSpan; logger: Logger }>;
  readonly #cancellation = new AbortController();
  #inbox: Inbox | undefined;
  #trailers: Metadata | undefined;
  #hasResponded = false;
  #isHandlerDone = false;

  constructor(call: StreamCall, method: ServedMethod<Request, Response>, ports: { span: CallSpan; logger: Logger }) {
    this.#call = call;
    this.#method = method;
    this.#ports = ports;
  }

  /** @param message undefined if the requests are a stream. */
  async run(handler: AnyHandler, message: Uint8Array | undefined): Promise<void> {
    try {
      await context.with(this.#ports.span.context, () => this.#respond(handler, message));
      this.#isHandlerDone = true;
      this.#call.end(this.#trailers);
    } catch (error) {
      this.#isHandlerDone = true;
      this.#call.fail(this.#statusOf(error), this.#trailers);
    }
  }

  /** The call has ended, for any reason. */
  ended(code: Code): void {
    this.#ports.span.end(code);
    if (this.#isHandlerDone) {
      // A reader that outlives its handler must not take a partial stream for a whole one.
      return this.#inbox?.end({ error: new GrpcError(Code.Canceled, "the handler ended before its requests") });
    }
    // The transport is still ending the call, so the handler's listeners must not run yet.
    queueMicrotask(() => {
      const error = new GrpcError(code, "the call ended before its handler");
      this.#inbox?.abort({ error });
      this.#cancellation.abort(error);
    });
  }

  async #respond(handler: AnyHandler, message: Uint8Array | undefined): Promise<void> {
    const input = message === undefined ? this.#requests() : this.#decode(message);
    const result = await handler(input as never, this.#context());
    if (!streamsResponses(this.#call.kind)) return void this.#send(result as Response);
    await sendAll(result as Messages<Response>, this.#cancellation.signal, (response, resume) => {
      this.#call.onDrain(resume);
      return this.#send(response);
    });
  }

  #context(): GrpcContext {
    const cancellation = this.#cancellation;
    return {
      metadata: this.#call.metadata,
      peer: this.#call.peer,
      // Node creates the signal on first use, which most handlers never pay for.
      get signal() {
        return cancellation.signal;
      },
      setHeaders: (headers) => {
        if (this.#hasResponded)
          throw withCode("argument/invalid", new TypeError("setHeaders must precede the first response"));
        this.#call.setHead(toMetadata(headers));
      },
      setTrailers: (trailers) => {
        this.#trailers = toMetadata(trailers);
      },
    };
  }

  #requests(): AsyncIterable<Request> {
    const call = this.#call;
    const inbox = new Inbox({ pause: () => call.pauseReading(), resume: () => call.resumeReading() });
    this.#inbox = inbox;
    call.onMessage((message) => inbox.push(message));
    call.onHalfClose(() => inbox.end());
    return interruptible(
      inbox.read((message) => this.#decode(message)),
      () => inbox.abort(),
    );
  }

  #decode(message: Uint8Array): Request {
    try {
      return this.#method.requestDeserialize(Buffer.from(message.buffer, message.byteOffset, message.length));
    } catch (cause) {
      throw new GrpcError(Code.InvalidArgument, "the request cannot be decoded", { cause });
    }
  }

  #send(response: Response): boolean {
    this.#hasResponded = true;
    return this.#call.isOver || this.#call.send(copySerialized(this.#method.responseSerialize(response)));
  }

  #statusOf(error: unknown): Status {
    if (error instanceof GrpcError) return { code: error.status, message: error.message };
    if (this.#call.isOver && error instanceof Error && error.name === "AbortError")
      return { code: Code.Canceled, message: "" };
    return reportFailure(error, this.#call.path, this.#ports.logger);
  }
}
