import type { Link, Span } from "@opentelemetry/api";
import type { StreamOptions } from "./call-options.js";
import type { Caller } from "./caller.js";
import { ClientError, errorOfFailure, mayBeImplementedElsewhere, isRetryable } from "./client-error.js";
import { backoffMs } from "./clock.js";
import type { Connection } from "./endpoint-set.js";
import { StatusCode } from "./status-code.js";
import { detached, endCall, linkToCaller, setEndpointAttributes, startCall } from "./tracing.js";
import type { CallFailure, DuplexStream } from "./transport.js";

/** The callbacks of a persistent stream. */
export interface PersistentStreamHooks {
  /** A new stream is open. The server has no state for it, so all requests must be sent again. */
  onOpen(): void;
  onMessage(message: Uint8Array): void;
  /** The stream has broken, and its state on the server is lost. It is reopened unless `isFinal`. */
  onBroken(error: ClientError, isFinal: boolean): void;
  /** Whether the stream may now leave an endpoint that cannot serve, although it has not broken. Default: always. */
  mayMove?(): boolean;
}

/** A stream on which nothing has come for so long after it was opened is given up. */
const firstResponseTimeoutMs = 10_000;
/**
 * A stream that left a silent endpoint stays on the next for this long, doubled each time. On a slow link its own backlog can
 * delay the probes, and it must get the time to receive that.
 */
const minimumStayBackoff = { firstMs: 4_000, maxMs: 60_000 };
/** The default limit of OpenTelemetry's SDK. */
const linksMax = 128;

/** Statuses that another attempt would meet again. */
const finalStatuses = new Set<number>([
  StatusCode.InvalidArgument,
  StatusCode.NotFound,
  StatusCode.PermissionDenied,
  StatusCode.FailedPrecondition,
  StatusCode.OutOfRange,
  StatusCode.Unimplemented,
  StatusCode.Unauthenticated,
]);

type ActiveStream = { stream: DuplexStream; connection: Connection; span: Span; token: string | undefined };

/**
 * A bidirectional stream that is reopened whenever it breaks, on another endpoint if necessary, until it is stopped.
 */
export class PersistentStream {
  readonly #caller: Caller;
  readonly #path: string;
  readonly #options: StreamOptions;
  readonly #hooks: PersistentStreamHooks;
  /** The spans in which the current users of the stream began to use it. */
  readonly #links = new Map<object, Link>();
  #state: "idle" | "opening" | "open" | "waiting" = "idle";
  #active: ActiveStream | undefined;
  /** The connection of the stream that broke last. The next stream avoids it. */
  #failed: Connection | undefined;
  /** The endpoints that did not know the method, since a stream last worked. */
  #unsupportedEndpoints: Connection[] = [];
  /** Increases for each stream, so that callbacks of earlier ones are ignored. */
  #generation = 0;
  #failures = 0;
  #tokenRenewals = 0;
  /** How often in a row the stream has left a silent endpoint. It lengthens the minimum stay on the next one. */
  #moves = 0;
  /** Why the next stream is opened. */
  #reason = "first";
  #monitor: { cancel(): void } | undefined;
  #timer: { cancel(): void } | undefined;

  constructor(caller: Caller, path: string, options: StreamOptions, hooks: PersistentStreamHooks) {
    this.#caller = caller;
    this.#path = path;
    this.#options = options;
    this.#hooks = hooks;
  }

  get isOpen(): boolean {
    return this.#state === "open";
  }

  /** URL of the endpoint in use. */
  get endpoint(): string {
    return this.#active?.connection.endpoint.url ?? "";
  }

  start(): void {
    if (this.#state === "idle") void detached(() => this.#open());
  }

  /**
   * @internal Links the trace span of this stream, and those of its successors, to the active span. `user` is the
   * object, such as a watcher, for which `unlink` removes the link.
   */
  link(user: object): void {
    const link = linkToCaller();
    if (link === undefined) return;
    this.#links.set(user, link);
    // Spans have `addLink` from version 1.9 of OpenTelemetry's API.
    this.#active?.span.addLink?.(link);
  }

  /** @internal */
  unlink(user: object): void {
    this.#links.delete(user);
  }

  /** Drops the message unless the stream is open. Use `onOpen` to send requests again. */
  send(message: Uint8Array): void {
    this.#active?.stream.send(message);
  }

  /** Pauses delivery, apart from messages in flight. A reopened stream is not paused. */
  pause(): void {
    this.#active?.stream.pause();
  }

  resume(): void {
    this.#active?.stream.resume();
  }

  /** Closes the stream without calling the hooks. `start` opens it again. */
  stop(): void {
    this.#generation += 1;
    this.#timer?.cancel();
    this.#state = "idle";
    this.#failures = 0;
    this.#reason = "first";
    this.#unsupportedEndpoints = [];
    this.#closeActive(undefined);
  }

  /** Records that the member has responded, which resets the backoff. */
  markHealthy(): void {
    if (this.#active === undefined || (this.#failures === 0 && this.#timer === undefined)) return;
    this.#failures = 0;
    this.#tokenRenewals = 0;
    this.#unsupportedEndpoints = [];
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#caller.ports.endpoints.succeeded(this.#active.connection);
  }

  /** Abandons a misbehaving stream and opens another. */
  restart(why: ClientError): void {
    if (this.#state === "open") this.#onBroken(this.#generation, why);
  }

  async #open(): Promise<void> {
    const generation = ++this.#generation;
    this.#state = "opening";
    const { clock, endpoints, tokens, tracer } = this.#caller.ports;
    try {
      if (!tokens.isReady) await tokens.fetch();
      if (endpoints.mustConnect(this.#options.endpoint)) await endpoints.connect();
      if (generation !== this.#generation) return;
      this.#caller.checkActive(undefined);
      const connection = endpoints.pick(this.#options.endpoint, this.#failed, this.#unsupportedEndpoints);
      this.#failed = undefined;
      const { span, headers } = startCall(tracer, this.#path, [...this.#links.values()].slice(-linksMax));
      setEndpointAttributes(span, connection.endpoint, this.#failures + 1);
      span.setAttribute("client.attempt.reason", this.#reason);
      const token = tokens.current;
      const metadata = this.#caller.metadata(this.#options, headers, token);
      const stream = connection.transport.bidi(
        this.#path,
        { metadata, timeoutMs: undefined, signal: undefined },
        {
          onMessage: (message) => {
            if (generation === this.#generation) detached(() => this.#hooks.onMessage(message));
          },
          onEnd: (failure) => this.#onBroken(generation, this.#errorOf(failure, connection)),
        },
      );
      this.#active = { stream, connection, span, token };
      if (this.#options.endpoint === undefined) this.#leaveWhenDown(connection);
    } catch (error) {
      // A failed login or an unknown endpoint is handled like a stream that could not be opened.
      if (!(error instanceof ClientError)) throw error;
      this.#onBroken(generation, error);
      return;
    }
    this.#state = "open";
    this.#timer = clock.after(firstResponseTimeoutMs, () =>
      this.#onBroken(generation, this.#unavailable(`no response within ${firstResponseTimeoutMs} ms`)),
    );
    this.#hooks.onOpen();
  }

  #leaveWhenDown(connection: Connection): void {
    const { clock, endpoints } = this.#caller.ports;
    const openedMs = clock.nowMs();
    this.#monitor = endpoints.policy.monitor(connection, "stream", ({ reason, responds: isResponsive }, isDown) => {
      const ageMs = clock.nowMs() - openedMs;
      const mustStay = !isResponsive && this.#moves > 0 && ageMs < backoffMs(minimumStayBackoff, this.#moves, 0);
      if (!isDown || mustStay || this.#hooks.mayMove?.() === false) return;
      this.#moves = isResponsive || ageMs > 2 * minimumStayBackoff.maxMs ? 0 : this.#moves + 1;
      this.restart(this.#unavailable(reason));
    });
  }

  #onBroken(generation: number, error: ClientError): void {
    if (generation !== this.#generation) return;
    const { endpoints, tokens, random } = this.#caller.ports;
    this.#generation += 1;
    this.#timer?.cancel();
    const active = this.#active;
    this.#failed = active?.connection;
    this.#reason = error.code;
    if (active !== undefined) endpoints.failed(active.connection, error);
    if (active !== undefined && error.code === "etcd/unimplemented") this.#unsupportedEndpoints.push(active.connection);
    this.#closeActive(error);
    /** How many endpoints the stream may use. */
    const size = this.#options.endpoint === undefined ? endpoints.size : 1;
    let isFinal =
      this.#caller.isClosed ||
      (finalStatuses.has(error.status ?? -1) &&
        !isRetryable(error, size > 1) &&
        !mayBeImplementedElsewhere(error, this.#failures + 1, size)) ||
      error.code === "client/bad-endpoint" ||
      error.code === "client/bad-option";
    if (this.#caller.mayAuthenticateAgain(error, this.#tokenRenewals, this.#options)) {
      this.#tokenRenewals += 1;
      tokens.refused(active?.token);
      isFinal = false;
    }
    this.#failures += 1;
    this.#state = isFinal ? "idle" : "waiting";
    if (!isFinal) {
      const waitMs = backoffMs(this.#caller.retryBackoff, this.#failures, random());
      this.#caller.ports.reporter.retrying(this.#path, error, waitMs);
      this.#timer = this.#caller.after(waitMs, () => void detached(() => this.#open()));
    }
    this.#hooks.onBroken(error, isFinal);
  }

  #closeActive(error: ClientError | undefined): void {
    const active = this.#active;
    this.#active = undefined;
    this.#monitor?.cancel();
    this.#timer = undefined;
    if (active === undefined) return;
    endCall(active.span, error);
    active.stream.cancel();
  }

  #errorOf(failure: CallFailure | undefined, connection: Connection): ClientError {
    const callTarget = { method: this.#path, endpoint: connection.endpoint.url };
    if (failure !== undefined) return errorOfFailure(failure, callTarget);
    const message = "the member ended the stream";
    return new ClientError({ ...callTarget, code: "etcd/unavailable", message, status: StatusCode.Unavailable });
  }

  #unavailable(message: string): ClientError {
    return new ClientError({
      code: "etcd/unavailable",
      message,
      status: StatusCode.Unavailable,
      method: this.#path,
      endpoint: this.endpoint,
    });
  }
}
