import { checkType, type Clock, type SocketPlace } from "@quorate/common";
import { checkNumber, checkOptionNames, copyBytes, interruptible } from "@quorate/common/internal";
import type { CallChannel } from "../calls/call-channel.js";
import { Metadata, type MetadataValue, toMetadata } from "../grpc/metadata.js";
import { Code } from "../grpc/status.js";
import type { HeaderField } from "../hpack/header-field.js";
import type { CallSpans } from "./call-spans.js";
import { GrpcError } from "./grpc-error.js";
import { ReceiveQueue } from "./receive-queue.js";
import { type CalledMethod, copySerialized } from "./method.js";
import { type Messages, sendAll } from "./send-all.js";

/** Options of one call. */
export type GrpcCallOptions = Readonly<{
  metadata?: Readonly<Record<string, MetadataValue>> | undefined;
  /** The call fails with DEADLINE_EXCEEDED after this time, also on the server. Default: no limit. */
  timeoutMs?: number | undefined;
  /** Cancels the call, which then fails with the signal's reason. */
  signal?: AbortSignal | undefined;
  /** Receives the trailers when the server has ended the call, also with an error. If it throws, the call fails. */
  onTrailers?: ((trailers: Metadata) => void) | undefined;
}>;

/** What all calls of one client share. */
export type ClientParts = Readonly<{
  channel: CallChannel;
  clock: Clock;
  spans: CallSpans;
  socketAddress: SocketPlace;
}>;

/** Starts a call of any kind, and returns its responses. Leaving their loop cancels the call. */
export function startCall<Request, Response>(
  { channel, clock, spans, socketAddress }: ClientParts,
  method: CalledMethod<Request, Response>,
  input: Readonly<{ request: Request }> | Readonly<{ requests: Messages<Request> }>,
  options: GrpcCallOptions = {},
): AsyncGenerator<Response> {
  checkOptionNames(options, ["metadata", "timeoutMs", "signal", "onTrailers"]);
  const { timeoutMs, signal, onTrailers } = options;
  if (onTrailers !== undefined) checkType(onTrailers, "options.onTrailers", "function");
  if (timeoutMs !== undefined) checkNumber(timeoutMs, "options.timeoutMs");
  if (signal !== undefined) checkType(signal?.addEventListener, "options.signal.addEventListener", "function");
  // The call is already aborted, so this sends nothing. It only closes the source of requests, as a later abort would.
  if (signal?.aborted === true && "requests" in input) sendAll(input.requests, signal, () => true).catch(() => {});
  signal?.throwIfAborted();
  const encode = (request: Request): Uint8Array => copySerialized(method.requestSerialize(request));
  const outgoing = "request" in input ? { message: encode(input.request) } : input;
  const metadata = new Map(toMetadata(options.metadata ?? {}).wireFields);

  const span = spans.client(method.path, socketAddress, metadata);
  const receiveQueue = new ReceiveQueue({ pause: () => stream.pause(), resume: () => stream.resume() });
  // Stops reading the caller's stream of requests once the call has ended.
  const sending = new AbortController();
  let isFinished = false;
  const finish = (code: Code): void => {
    if (isFinished) return;
    isFinished = true;
    timer?.cancel();
    signal?.removeEventListener("abort", onAbort);
    span.end(code);
    if ("requests" in outgoing) sending.abort();
  };
  const cancel = (code: Code, outcome?: { error: unknown }): void => {
    if (isFinished) return;
    stream.cancel();
    receiveQueue.abort(outcome);
    finish(code);
  };
  const onAbort = (): void => cancel(Code.Canceled, { error: signal?.reason });
  const onTimeout = (): void =>
    cancel(Code.DeadlineExceeded, {
      error: new GrpcError(Code.DeadlineExceeded, `the call did not end within ${timeoutMs} ms`),
    });
  const timer = timeoutMs === undefined ? undefined : clock.after(timeoutMs, onTimeout);
  signal?.addEventListener("abort", onAbort);

  const stream = channel.stream(
    { path: method.path, metadata, timeoutMs },
    {
      message: (message) => receiveQueue.push(message),
      ended({ code, message }, trailers) {
        try {
          if (trailers !== undefined) onTrailers?.(metadataOf(trailers));
        } catch (error) {
          return cancel(Code.Canceled, { error });
        }
        const status = Number.isSafeInteger(code) && code > 0 ? code : Code.Unknown;
        receiveQueue.end(code === Code.OK ? {} : { error: new GrpcError(status, message) });
        finish(code);
      },
    },
  );
  if ("message" in outgoing) {
    stream.write(outgoing.message);
    stream.end();
  } else {
    const send = (request: Request, resume: () => void): boolean => {
      stream.write(encode(request), resume);
      return false;
    };
    // A source that fails must not look like a complete stream to the server.
    sendAll(outgoing.requests, sending.signal, send).then(
      () => stream.end(),
      (error) => cancel(Code.Canceled, { error }),
    );
  }

  const decode = (message: Uint8Array): Response => {
    // The call may have ended before the signal aborted, with responses still unread.
    signal?.throwIfAborted();
    try {
      return method.responseDeserialize(copyBytes(message) as Buffer);
    } catch (cause) {
      cancel(Code.Internal);
      throw new GrpcError(Code.Internal, "the response cannot be decoded", { cause });
    }
  };
  return interruptible(receiveQueue.read(decode), () => cancel(Code.Canceled));
}

/** Leaves out the fields of the protocol. A response that consists only of trailers has those of headers too. */
function metadataOf(trailers: readonly HeaderField[]): Metadata {
  const own = trailers.filter(({ name }) => !/^(:|(content-type|grpc-status|grpc-message)$)/.test(name));
  return Metadata.fromWire(own.map(({ name, value }) => [name, value]));
}
