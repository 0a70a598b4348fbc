import { AsyncQueue } from "./async-queue.js";
import type { StreamOptions } from "./call-options.js";
import { type Caller, notServingBackoff } from "./caller.js";
import {
  abortedError,
  ClientError,
  closedError,
  errorOfFailure,
  isTokenRejection,
  mayBeImplementedElsewhere,
  isRetryable,
} from "./client-error.js";
import { checkCallOptions } from "./checks.js";
import { backoffMs, boundedMs, checkedMs } from "./clock.js";
import { attributeTimeout } from "./deadline.js";
import type { Connection } from "./endpoint-set.js";
import { StatusCode } from "./status-code.js";
import { endCall, setEndpointAttributes, startCall } from "./tracing.js";
import type { CallFailure, ReadStream } from "./transport.js";

/** The number of messages that are buffered for a slow consumer before the stream is paused. */
const bufferedMessagesMax = 8;
const attemptsMax = 5;

/** A request with a streamed response. "once" is a bidirectional stream on which only this request is sent. */
export type StreamRequest = { readonly path: string; readonly message: Uint8Array; readonly kind: "server" | "once" };

/**
 * Reads a server stream. Before the first message the request is retried like a read, and afterwards a failure is
 * thrown. Leaving the loop cancels the stream.
 * @throws ClientError
 */
export async function* readStream(
  caller: Caller,
  request: StreamRequest,
  options: StreamOptions,
): AsyncGenerator<Uint8Array, void, undefined> {
  checkCallOptions(options);
  const { clock, endpoints, random, reporter, tokens } = caller.ports;
  const deadlineMs = clock.nowMs() + checkedMs("timeoutMs", options.timeoutMs ?? Number.POSITIVE_INFINITY);
  /** How often a rejected auth token has been replaced. */
  let renewals = 0;
  let notServingRetries = 0;
  let reason = "first";
  let connection: Connection | undefined;
  const unsupportedEndpoints: Connection[] = [];
  const call = { path: request.path, options, deadlineMs, mayHaveRun: false };
  for (let attempt = 1; ; attempt += 1) {
    caller.checkActive(options.signal, request.path);
    if (!tokens.isReady) await caller.waitForToken(call);
    if (endpoints.mustConnect(options.endpoint)) await caller.connect(call);
    connection = endpoints.pick(options.endpoint, connection, unsupportedEndpoints);
    const timeoutMs = deadlineMs - clock.nowMs();
    let hasReceived = false;
    try {
      for await (const message of openOnce(
        caller,
        request,
        { ...options, timeoutMs },
        { connection, attempt, reason, deadlineMs },
      )) {
        hasReceived = true;
        yield message;
      }
      return;
    } catch (error) {
      if (hasReceived || !(error instanceof ClientError)) throw error;
      reason = error.code;
      if (reason === "etcd/unimplemented") unsupportedEndpoints.push(connection);
      if (caller.mayAuthenticateAgain(error, renewals, options)) {
        renewals += 1;
        continue;
      }
      if (caller.waitsForService(error, notServingRetries, deadlineMs) && clock.nowMs() < deadlineMs) {
        const waitMs = backoffMs(notServingBackoff, ++notServingRetries, random());
        reporter.retrying(request.path, error, waitMs);
        await caller.pause(Math.min(waitMs, deadlineMs - clock.nowMs()), options.signal);
        continue;
      }
      /** How many endpoints the stream may use. */
      const size = options.endpoint === undefined ? endpoints.size : 1;
      if (attempt - renewals - notServingRetries >= Math.max(attemptsMax, size)) throw error;
      if (mayBeImplementedElsewhere(error, attempt, size)) continue;
      if (!isRetryable(error, size > 1)) throw error;
      const waitMs = 50 * (attempt - notServingRetries) * (1 - random() / 2);
      reporter.retrying(request.path, error, waitMs);
      await caller.pause(Math.min(waitMs, deadlineMs - clock.nowMs()), options.signal);
    }
  }
}

/** `reason` says for the trace why the attempt is made: "first", or the code of the last error. */
type Attempt = Readonly<{ connection: Connection; attempt: number; reason: string; deadlineMs: number }>;

/** One attempt. */
function openOnce(
  caller: Caller,
  request: StreamRequest,
  options: StreamOptions,
  { connection, attempt, reason, deadlineMs }: Attempt,
): AsyncQueue<Uint8Array> {
  const { endpoints, tokens, tracer } = caller.ports;
  const token = tokens.current;
  const { span, headers } = startCall(tracer, request.path);
  setEndpointAttributes(span, connection.endpoint, attempt);
  span.setAttribute("client.attempt.reason", reason);
  let monitor: { cancel(): void } | undefined;
  // Set when the client cancels the stream because its endpoint is down. It replaces the cancellation's own error.
  let abandoned: CallFailure | undefined;
  let isPaused = false;
  let stream: ReadStream | undefined;
  const queue = new AsyncQueue<Uint8Array>({
    onRead() {
      if (!isPaused || queue.length > bufferedMessagesMax / 2) return;
      isPaused = false;
      stream?.resume();
    },
    onReturn: () => stream?.cancel(),
  });
  const handlers = {
    onMessage(message: Uint8Array) {
      monitor?.cancel();
      queue.push(message);
      if (isPaused || queue.length < bufferedMessagesMax) return;
      isPaused = true;
      stream?.pause();
    },
    onEnd(failure: CallFailure | undefined) {
      monitor?.cancel();
      const callTarget = { method: request.path, endpoint: connection.endpoint.url };
      const error = streamError(caller, abandoned ?? failure, { signal: options.signal, deadlineMs }, callTarget);
      if (error === undefined) endpoints.succeeded(connection);
      else endpoints.failed(connection, error);
      if (error !== undefined && isTokenRejection(error)) tokens.refused(token);
      endCall(span, queue.isEnded ? undefined : error);
      queue.finish(error);
    },
  };
  const settings = {
    metadata: caller.metadata(options, headers, token),
    timeoutMs: boundedMs(options.timeoutMs),
    signal: options.signal,
  };
  if (options.endpoint === undefined) {
    monitor = endpoints.policy.monitor(connection, "call", (endpointFailure, isDown) => {
      if (!isDown) return;
      abandoned = { status: StatusCode.Unavailable, message: endpointFailure.reason, wasSent: true };
      stream?.cancel();
    });
  }
  if (request.kind === "server") {
    stream = connection.transport.serverStream(request.path, request.message, settings, handlers);
  } else {
    const duplex = connection.transport.bidi(request.path, settings, handlers);
    duplex.send(request.message);
    stream = duplex;
  }
  return queue;
}

/** The error with which a stream has ended, if any. These streams only read. */
function streamError(
  caller: Caller,
  failure: CallFailure | undefined,
  options: Readonly<{ signal: AbortSignal | undefined; deadlineMs: number }>,
  callTarget: { method: string; endpoint: string },
): ClientError | undefined {
  if (failure === undefined) return undefined;
  if (caller.isClosed) return closedError();
  if (options.signal?.aborted === true) return abortedError(options.signal, callTarget, false);
  const remainingMs = options.deadlineMs - caller.ports.clock.nowMs();
  return attributeTimeout(errorOfFailure(failure, callTarget), remainingMs, failure.wasSent);
}
