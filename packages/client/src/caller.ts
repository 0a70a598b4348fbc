import type { Span, Tracer } from "@opentelemetry/api";
import { ProtoError } from "@quorate/proto";
import type { CallOptions, InternalCallOptions, WriteRetry } from "./call-options.js";
import { checkCallOptions, checked } from "./checks.js";
import {
  abortedError,
  ClientError,
  closedError,
  errorOfFailure,
  isTokenRejection,
  mayBeImplementedElsewhere,
  isRetryable,
} from "./client-error.js";
import type { Reporter } from "./client-events.js";
import { type Backoff, backoffMs, boundedMs, checkedMs, type Clock, pause } from "./clock.js";
import { attributeTimeout, hasPassed } from "./deadline.js";
import type { Connection, EndpointSet } from "./endpoint-set.js";
import { hedgedRead, type AttemptResult } from "./hedged-read.js";
import { type Effect, isLongRead } from "./method-effects.js";
import { type Rpc, rpcs, type StreamRpc } from "./rpc.js";
import { failoverHeader, isNotServing } from "./server-errors.js";
import { StatusCode } from "./status-code.js";
import { isAuthOff, type TokenSource } from "./token-source.js";
import { endCall, setEndpointAttributes, startAttempt, startCall } from "./tracing.js";
import type { UnaryOutcome } from "./transport.js";

/** Settings of all calls of a client. */
export type CallerOptions = {
  readonly timeoutMs: number;
  readonly retryWrites: WriteRetry;
  readonly retryBackoff: Backoff;
  readonly attemptsMax: number;
  readonly hasLeader: boolean;
};

/** The dependencies of `Caller`. */
export type CallerPorts = {
  readonly endpoints: EndpointSet;
  readonly tokens: TokenSource;
  readonly clock: Clock;
  readonly random: () => number;
  readonly tracer: Tracer;
  readonly reporter: Reporter;
};

/** The state of one call across its attempts. */
type CallState = {
  readonly path: string;
  /** Whether the method only reads or may write, which decides when it can be retried. */
  readonly effect: Effect;
  readonly options: InternalCallOptions;
  readonly deadlineMs: number;
  readonly headers: ReadonlyMap<string, string>;
  readonly span: Span;
  /** Set as soon as one attempt may have been carried out. */
  mayHaveRun: boolean;
  /** The number of attempts sent, and the reason for the next: "first", or the code of the last error. */
  count: number;
  reason: string;
};

const apiVersion = "3.7";
/** If even a new token is rejected, further ones will be too. */
const tokenRenewalsMax = 2;
/** This is high, because every change of users or roles makes the auth revision of requests in flight outdated. */
const oldRevisionRetriesMax = 100;
const oldRevisionBackoff: Backoff = { firstMs: 2, maxMs: 25 };
/** Short, because an election takes about a second and a refusal costs the member little. */
export const notServingBackoff: Backoff = { firstMs: 10, maxMs: 200 };
/** About 15 s, for calls without a deadline. */
const notServingRetriesMax = 100;
const cleanupWaitMs = 1_000;
const internalNames = { onUncertain: "function" } as const;

/** Executes unary calls: picks endpoints, retries when that is safe, and renews the auth token. */
export class Caller {
  readonly ports: CallerPorts;
  readonly #options: CallerOptions;
  readonly #closed = new AbortController();
  #isClosed = false;

  constructor(options: CallerOptions, ports: CallerPorts) {
    this.#options = options;
    this.ports = ports;
  }

  /** The time a call has unless it says otherwise, in milliseconds. */
  get timeoutMs(): number {
    return this.#options.timeoutMs;
  }

  /** Waits between attempts, of calls and of streams. */
  get retryBackoff(): Backoff {
    return this.#options.retryBackoff;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  close(): void {
    this.#isClosed = true;
    this.#closed.abort();
  }

  /** Runs after the delay, or as soon as the client is closed. */
  after(delayMs: number, run: () => void): { cancel(): void } {
    const cancel = () => {
      timer.cancel();
      this.#closed.signal.removeEventListener("abort", fire);
    };
    const fire = () => {
      cancel();
      run();
    };
    const timer = this.ports.clock.after(delayMs, fire);
    this.#closed.signal.addEventListener("abort", fire);
    return { cancel };
  }

  /** Waits for the delay, but no longer than until a signal is aborted or the client is closed. */
  pause(delayMs: number, ...signals: (AbortSignal | undefined)[]): Promise<void> {
    return pause(this.ports.clock, delayMs, ...signals, this.#closed.signal);
  }

  /** @throws ClientError "client/closed", "client/aborted" */
  checkActive(signal: AbortSignal | undefined, method?: string): void {
    if (this.#isClosed) throw closedError();
    if (signal?.aborted === true) throw abortedError(signal, { method }, false);
  }

  /**
   * Lets a call that has failed wait briefly for its cleanup, because the application may close the
   * client next. A slower cleanup continues in the background. Its failure is not reported.
   */
  awaitCleanup(cleanup: Promise<unknown>): Promise<void> {
    const done = new AbortController();
    const finish = () => done.abort();
    cleanup.then(finish, finish);
    return this.pause(cleanupWaitMs, done.signal);
  }

  /**
   * Sends a request, and retries it until it succeeds or must not be retried.
   * @throws ClientError
   */
  async call<Request, Response>(
    rpc: Rpc<Request, Response>,
    request: Partial<Request>,
    options: InternalCallOptions = {},
    withToken = true,
  ): Promise<Response> {
    checkCallOptions(options, internalNames);
    this.checkActive(options.signal, rpc.path);
    const timeoutMs = checkedMs("timeoutMs", options.timeoutMs ?? this.#options.timeoutMs);
    const { span, headers } = startCall(this.ports.tracer, rpc.path);
    const deadlineMs = this.ports.clock.nowMs() + timeoutMs;
    const callState: CallState = {
      path: rpc.path,
      effect: rpc.effect,
      options,
      deadlineMs,
      headers,
      span,
      mayHaveRun: false,
      count: 0,
      reason: "first",
    };
    try {
      const encode = () => checked("client/bad-value", () => rpc.request.encode(request));
      const response = await this.#runAttempts(callState, encode, withToken);
      const message = decodeResponse(rpc, response);
      endCall(span, undefined);
      return message;
    } catch (error) {
      endCall(span, error instanceof ClientError ? error : undefined);
      throw error;
    }
  }

  /** Metadata of a call or stream. */
  metadata(options: CallOptions, headers: ReadonlyMap<string, string>, token: string | undefined): Map<string, string> {
    const metadata = new Map(headers);
    metadata.set("client-api-version", apiVersion);
    if (options.hasLeader ?? this.#options.hasLeader) metadata.set("hasleader", "true");
    if (token !== undefined) metadata.set("token", token);
    for (const [name, value] of Object.entries(options.metadata ?? {})) {
      if (!/^[0-9a-z_.-]+$/.test(name) || name.endsWith("-bin") || !/^[\x20-\x7e]*$/.test(value)) {
        const message = `"${name}" cannot be sent as metadata: names are lower case, values ASCII`;
        throw new ClientError({ code: "client/bad-option", message });
      }
      metadata.set(name, value);
    }
    return metadata;
  }

  /**
   * Whether to retry a request that failed authentication, and so had no effect. It is retried with a new token, or
   * unchanged if a certificate identifies the user.
   * @param repeats how often it has been retried for this reason.
   */
  mayAuthenticateAgain(error: ClientError, repeats: number, options: Pick<CallOptions, "metadata">): boolean {
    const { tokens } = this.ports;
    if (error.code !== "etcd/auth-revision-old") {
      return isTokenRejection(error) && tokens.canRenew && repeats < tokenRenewalsMax;
    }
    // A JWT contains its auth revision, so a retry needs a new one. A proxy passes its clients' tokens as metadata.
    const token = tokens.current ?? options.metadata?.token ?? options.metadata?.authorization;
    return (tokens.canRenew || token === undefined) && repeats < oldRevisionRetriesMax;
  }

  /**
   * Whether the call waits for a member that is not serving. etcd would hold the request meanwhile, so these retries do not count
   * toward `attemptsMax`.
   */
  waitsForService(error: ClientError, retries: number, deadlineMs: number): boolean {
    if (!isNotServing(error) || this.#options.attemptsMax <= 1) return false;
    return Number.isFinite(deadlineMs) || retries < notServingRetriesMax;
  }

  async #runAttempts(callState: CallState, encode: () => Uint8Array, withToken: boolean): Promise<Uint8Array> {
    let message = encode();
    const { endpoints, tokens } = this.ports;
    /** How often a rejected token has been replaced. */
    let renewals = 0;
    let oldRevisionRetries = 0;
    const unsupportedEndpoints: Connection[] = [];
    let notServingRetries = 0;
    let last: Connection | undefined;
    for (let attempt = 1; ; attempt += 1) {
      if (withToken && !tokens.isReady) await this.waitForToken(callState);
      if (endpoints.mustConnect(callState.options.endpoint)) await this.connect(callState);
      const token = withToken ? tokens.current : undefined;
      const picked = endpoints.pick(callState.options.endpoint, last, unsupportedEndpoints);
      const { connection, outcome } = await this.#sendMonitored(callState, message, picked, token);
      last = connection;
      if (outcome.kind === "answer") {
        endpoints.succeeded(connection);
        return outcome.message;
      }
      const error = this.#errorOf(callState, outcome, connection);
      callState.reason = error.code;
      if (callState.options.onUncertain !== undefined) message = encode();
      const isOldAuthRevision = error.code === "etcd/auth-revision-old";
      if (
        withToken &&
        this.mayAuthenticateAgain(error, isOldAuthRevision ? oldRevisionRetries : renewals, callState.options)
      ) {
        // Discards the rejected token, so that the next attempt logs in again.
        tokens.refused(token);
        if (!isOldAuthRevision) renewals += 1;
        else await this.#backOff(callState, { attempt: ++oldRevisionRetries, backoff: oldRevisionBackoff }, error);
        continue;
      }
      endpoints.failed(connection, error);
      /** How many endpoints the call may use, including the one that has just failed. */
      const others = callState.options.endpoint === undefined ? endpoints.size : 1;
      if (error.code === "etcd/unimplemented") unsupportedEndpoints.push(connection);
      if (mayBeImplementedElsewhere(error, unsupportedEndpoints.length, others) && !callState.mayHaveRun) continue;
      if (this.waitsForService(error, notServingRetries, callState.deadlineMs) && this.#mayRetry(callState, error)) {
        await this.#backOff(callState, { attempt: ++notServingRetries, backoff: notServingBackoff }, error);
      } else await this.#waitOrThrow(callState, attempt - oldRevisionRetries - notServingRetries, error);
    }
  }

  /** Waits for a first connection. @throws ClientError when the call ends before that. */
  async connect(callState: Pick<CallState, "path" | "options" | "deadlineMs" | "mayHaveRun">): Promise<void> {
    const { clock, endpoints } = this.ports;
    const { path: method, options, mayHaveRun } = callState;
    await endpoints.connect(callState.deadlineMs - clock.nowMs(), options.signal);
    if (this.#isClosed) throw new ClientError({ ...partsOf(closedError()), mayHaveRun });
    if (options.signal?.aborted === true) throw abortedError(options.signal, { method }, mayHaveRun);
    if (endpoints.policy.isReady || !hasPassed(callState.deadlineMs - clock.nowMs())) return;
    const reasons = endpoints.states().map(({ url, lastError }) => lastError ?? `${url} is silent`);
    const message = `the deadline has passed: no connection: ${reasons.join("; ")}`;
    throw new ClientError({
      code: "client/deadline",
      message,
      status: StatusCode.DeadlineExceeded,
      mayHaveRun,
      method,
    });
  }

  /** Waits for a token. If this call's signal or deadline ends the wait, the login continues for other calls. */
  async waitForToken(callState: Pick<CallState, "path" | "options" | "deadlineMs" | "mayHaveRun">): Promise<void> {
    for (;;) {
      try {
        return await this.#waitForLogin(callState);
      } catch (error) {
        // A login has the client's timeout, which may be shorter than this call's.
        const remainingMs = callState.deadlineMs - this.ports.clock.nowMs();
        const isTimedOut = error instanceof ClientError && error.code === "client/deadline";
        if (!isTimedOut || hasPassed(remainingMs) || !Number.isFinite(remainingMs)) throw error;
        await this.pause(Math.min(this.retryBackoff.maxMs, remainingMs), callState.options.signal);
      }
    }
  }

  async #waitForLogin(callState: Pick<CallState, "path" | "options" | "deadlineMs" | "mayHaveRun">): Promise<void> {
    const { clock, tokens } = this.ports;
    const { signal } = callState.options;
    const fetchDone = new AbortController();
    const fetched = tokens
      .fetch()
      .catch((error: unknown) => {
        // A failed login says nothing about earlier attempts of this call.
        throw error instanceof ClientError && callState.mayHaveRun
          ? new ClientError({ ...partsOf(error), mayHaveRun: true })
          : error;
      })
      .finally(() => fetchDone.abort());
    const remainingMs = callState.deadlineMs - clock.nowMs();
    await Promise.race([fetched, pause(clock, remainingMs, signal, fetchDone.signal)]);
    if (fetchDone.signal.aborted) return fetched;
    fetched.catch(() => {}); // This call has stopped waiting. The next one starts a new login and gets its error.
    fetchDone.abort();
    if (signal?.aborted === true) throw abortedError(signal, { method: callState.path }, callState.mayHaveRun);
    throw new ClientError({
      code: "client/deadline",
      message: "the deadline passed while a token was fetched",
      status: StatusCode.DeadlineExceeded,
      mayHaveRun: callState.mayHaveRun,
      method: rpcs.authenticate.path,
    });
  }

  /** Makes one attempt. A read is also sent to another endpoint if the first one turns out to be down or slow. */
  async #sendMonitored(
    callState: CallState,
    message: Uint8Array,
    connection: Connection,
    token: string | undefined,
  ): Promise<AttemptResult> {
    const { endpoints } = this.ports;
    const { options } = callState;
    const request = { message, metadata: this.metadata(options, callState.headers, token) };
    /** Whether the call may go to another endpoint. */
    const hasChoice = options.endpoint === undefined && endpoints.size > 1;
    const mayRetry = callState.effect === "read" || (options.retryWrites ?? this.#options.retryWrites) !== "never";
    // This header asks a member that cannot serve to reject the call at once, so that another endpoint can be tried.
    if (hasChoice && mayRetry && this.#options.attemptsMax > 1 && endpoints.policy.hasAlternativeTo(connection))
      request.metadata.set(failoverHeader, "true");
    if (hasChoice && callState.effect === "read" && this.#options.attemptsMax > 1 && !isLongRead(callState.path)) {
      return hedgedRead(endpoints, connection, options.signal, (target, signal) => {
        if (target !== connection) callState.reason = "endpoint-avoided";
        return this.#send(callState, request, target, signal);
      });
    }
    // While the call is overdue, the policy probes the endpoint, so that later calls can avoid it.
    const monitor = hasChoice ? endpoints.policy.monitor(connection, "call") : undefined;
    try {
      return { connection, outcome: await this.#send(callState, request, connection, options.signal) };
    } finally {
      monitor?.cancel();
    }
  }

  async #send(
    callState: CallState,
    { message, metadata: given }: Readonly<{ message: Uint8Array; metadata: ReadonlyMap<string, string> }>,
    { endpoint, transport }: Connection,
    signal: AbortSignal | undefined,
  ): Promise<UnaryOutcome> {
    setEndpointAttributes(callState.span, endpoint, ++callState.count);
    const { span, headers } = startAttempt(this.ports.tracer, callState.span, endpoint, callState.reason) ?? {};
    // The member's spans become children of this attempt, unless the caller has set these headers itself.
    const attemptHeaders = [...(headers ?? [])].filter(([name]) => given.get(name) === callState.headers.get(name));
    const metadata = attemptHeaders.length === 0 ? given : new Map([...given, ...attemptHeaders]);
    const timeoutMs = boundedMs(callState.deadlineMs - this.ports.clock.nowMs());
    const outcome = await transport.unary(callState.path, message, { metadata, timeoutMs, signal });
    if (outcome.kind === "failed") {
      span?.setAttribute(
        "error.type",
        errorOfFailure(outcome.failure, { method: callState.path, endpoint: endpoint.url }).code,
      );
    }
    span?.end();
    return outcome;
  }

  #errorOf(callState: CallState, outcome: UnaryOutcome & { kind: "failed" }, connection: Connection): ClientError {
    const callTarget = { method: callState.path, endpoint: connection.endpoint.url };
    const error = errorOfFailure(outcome.failure, callTarget);
    if (callState.effect === "write") callState.mayHaveRun ||= error.mayHaveRun;
    if (error.mayHaveRun) callState.options.onUncertain?.();
    if (this.#isClosed)
      return new ClientError({ ...partsOf(closedError()), mayHaveRun: callState.mayHaveRun, ...callTarget });
    const { signal } = callState.options;
    if (signal?.aborted === true) return abortedError(signal, callTarget, callState.mayHaveRun);
    const attributed = attributeTimeout(
      error,
      callState.deadlineMs - this.ports.clock.nowMs(),
      outcome.failure.wasSent,
    );
    return new ClientError({ ...partsOf(attributed), mayHaveRun: callState.mayHaveRun });
  }

  /** Returns when the call may be tried once more. */
  async #waitOrThrow(callState: CallState, attempt: number, error: ClientError): Promise<void> {
    if (!this.#mayRetry(callState, error) || attempt >= this.#options.attemptsMax) throw error;
    await this.#backOff(callState, { attempt, backoff: this.#options.retryBackoff }, error);
  }

  /** Waits before the next attempt. @throws ClientError when the call ends before that. */
  async #backOff(
    callState: CallState,
    { attempt, backoff }: { readonly attempt: number; readonly backoff: Backoff },
    error: ClientError,
  ): Promise<void> {
    const { clock, random } = this.ports;
    const waitMs = backoffMs(backoff, attempt, random());
    if (clock.nowMs() + waitMs >= callState.deadlineMs) {
      throw new ClientError({
        ...partsOf(error),
        code: "client/deadline",
        message: `gave up before the deadline, after ${attempt} attempts; last error: ${error.message}`,
        status: StatusCode.DeadlineExceeded,
        cause: error,
      });
    }
    const { signal } = callState.options;
    this.ports.reporter.retrying(callState.path, error, waitMs);
    await this.pause(waitMs, signal);
    if (signal?.aborted === true) throw abortedError(signal, partsOf(error), callState.mayHaveRun);
    if (this.#isClosed) throw new ClientError({ ...partsOf(closedError()), mayHaveRun: callState.mayHaveRun });
  }

  #mayRetry(callState: CallState, error: ClientError): boolean {
    const others = callState.options.endpoint === undefined && this.ports.endpoints.size > 1;
    // A member that stops, or a proxy on the way, has cancelled the call.
    if (callState.effect === "read" && error.code === "etcd/canceled") return true;
    if (!isRetryable(error, others) && error.code !== "etcd/deadline-exceeded") return false;
    if (callState.effect === "read") return true;
    switch (callState.options.retryWrites ?? this.#options.retryWrites) {
      case "never":
        return false;
      case "always":
        return true;
      case "unsent":
        return !callState.mayHaveRun;
    }
  }
}

/** Fetches tokens by name and password. */
export function authenticateBy(caller: () => Caller) {
  return async (user: string, password: string, signal: AbortSignal | undefined): Promise<string | undefined> => {
    try {
      const response = await caller().call(rpcs.authenticate, { name: user, password }, { signal }, false);
      return response.token;
    } catch (error) {
      if (error instanceof ClientError && isAuthOff(error)) return undefined;
      throw error;
    }
  };
}

/** @throws ClientError "client/bad-answer" */
export function decodeResponse<Request, Response>(
  rpc: StreamRpc<Request, Response> & { readonly effect?: Effect },
  bytes: Uint8Array,
): Response {
  try {
    return rpc.answer.decode(bytes);
  } catch (error) {
    if (!(error instanceof ProtoError)) throw error;
    throw new ClientError({
      code: "client/bad-answer",
      message: `the response to ${rpc.path} is not a ${rpc.answer.name}`,
      mayHaveRun: rpc.effect === "write",
      method: rpc.path,
      cause: error,
    });
  }
}

/** The fields of an error, from which a changed copy can be made. */
function partsOf(error: ClientError) {
  const { code, message, status, mayHaveRun, method, endpoint, compactRevision, cause } = error;
  return { code, message, status, mayHaveRun, method, endpoint, compactRevision, cause };
}
