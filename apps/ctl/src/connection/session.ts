import { requireUtf8Fields } from "./auth-text.js";
import { randomBytes } from "node:crypto";
import { type CallOptions, type Client, ClientError, type Credentials, type Rpc } from "@quorate/client";
import { StatusCode } from "@quorate/client/internal";
import { formatGoDuration } from "@quorate/common/internal";
import { logLine } from "../output/log-line.js";
import type { ProcessIo } from "../process-io.js";
import { type OpenStream, retryingStream, type StreamTimeouts } from "./retrying-stream.js";
import { deadlineText, errorText, statusText } from "./go-error.js";

/** The `timeoutMs` of a request that has no deadline. */
export const noTimeout = Number.POSITIVE_INFINITY;

/** A command's connection to the cluster. */
export class Session {
  /** The underlying client, for operations that are not unary calls: watches, lease keep-alives and streams. */
  readonly client: Client;
  /**
   * The timeout for requests to which --command-timeout does not apply. etcdctl has none, which can hang a script.
   */
  readonly fallbackTimeoutMs: number;
  readonly credentials: Credentials | undefined;
  readonly #endpoints: readonly string[];
  readonly #io: ProcessIo;
  readonly #isTraced: boolean;
  readonly #traceIds: string[] = [];

  constructor(
    client: Client,
    endpoints: readonly string[],
    options: {
      readonly fallbackTimeoutMs: number;
      readonly isTraced?: boolean;
      readonly credentials?: Credentials | undefined;
    },
    io: ProcessIo,
  ) {
    this.#isTraced = options.isTraced ?? false;
    this.client = client;
    this.credentials = options.credentials;
    this.fallbackTimeoutMs = options.fallbackTimeoutMs;
    this.#endpoints = endpoints;
    this.#io = io;
  }

  /** The W3C trace IDs of the requests sent so far. Empty without --trace. */
  get traceIds(): readonly string[] {
    return this.#traceIds;
  }

  /** The endpoints as they were given. */
  get endpoints(): readonly string[] {
    return this.#endpoints;
  }

  /**
   * Sends a unary request, and retries it until it succeeds, is rejected or times out. A failure is logged on standard
   * error unless `isQuiet` is set.
   * @param options without `timeoutMs`, `fallbackTimeoutMs` applies, and a timeout error names the endpoints that did not
   * respond.
   * @throws ClientError. If the command does not catch it, `runCommandLine` prints it with `errorText`.
   */
  async call<Request, Response>(
    rpc: Rpc<Request, Response>,
    request: Partial<Request>,
    { isQuiet = false, ...options }: CallOptions & { readonly isQuiet?: boolean } = {},
  ): Promise<Response> {
    const { timeoutMs = this.fallbackTimeoutMs } = options;
    // Names and passwords must be valid UTF-8, or encoding them would change them.
    if (rpc.path.startsWith("/etcdserverpb.Auth/")) requireUtf8Fields(request);
    try {
      if (timeoutMs <= 0) {
        throw new ClientError({
          code: "client/deadline",
          message: "there was no time for it",
          status: 4,
          method: rpc.path,
        });
      }
      return await this.client.call(rpc, request, { ...options, ...this.#newTrace(), timeoutMs });
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      const isOutcomeUnknown = error.mayHaveRun && error.code === "etcd/unavailable";
      if (options.timeoutMs === undefined && isNoResponse(error) && !isOutcomeUnknown) {
        const explained = this.explainNoResponse(error) as ClientError;
        throw error.mayHaveRun ? withUnknownOutcome(explained) : explained;
      }
      if (!isQuiet) this.#logFailure(error, options.endpoint);
      throw isOutcomeUnknown ? withUnknownOutcome(error) : error;
    }
  }

  /**
   * Yields the messages of a stream. Without `timeoutMs`, the first must arrive within `fallbackTimeoutMs`. See
   * `retryingStream`. Set `allowsSlowStart` if the member may need longer than that to prepare its first message.
   * @throws ClientError
   */
  async *stream<T>(
    open: OpenStream<T>,
    options: Partial<Omit<StreamTimeouts, "fallbackTimeoutMs">> = {},
  ): AsyncGenerator<T, void> {
    const { timeoutMs, signal, allowsSlowStart = false } = options;
    const timeouts = { timeoutMs, signal, allowsSlowStart, fallbackTimeoutMs: this.fallbackTimeoutMs };
    try {
      yield* retryingStream(open, timeouts, this.#io.clock);
    } catch (error) {
      throw timeoutMs === undefined ? this.explainNoResponse(error) : error;
    }
  }

  /**
   * Replaces a timeout or connection error with one that says that no member has responded. If the last attempt was
   * rejected by a member, returns that error instead. Other errors are returned unchanged.
   */
  explainNoResponse(error: unknown): unknown {
    if (!(error instanceof ClientError) || !isNoResponse(error)) return error;
    const { method, endpoint } = error;
    const last = error.cause instanceof ClientError ? error.cause : error;
    if (!isNoResponse(last)) return last;
    const reason = last.code === "client/deadline" ? `${this.#endpoints.join(", ")} is silent` : last.message;
    const message = `no member has answered within ${formatGoDuration(this.fallbackTimeoutMs)}: ${reason}`;
    return new ClientError({ code: "client/unreachable", message, method, endpoint, cause: error });
  }

  close(): void {
    this.client.close();
  }

  /** Returns metadata that makes the member retain the request's trace, and export it if it has a collector. */
  #newTrace(): Pick<CallOptions, "metadata"> {
    if (!this.#isTraced) return {};
    const id = randomBytes(16).toString("hex");
    this.#traceIds.push(id);
    return { metadata: { "quorate-trace": "1", traceparent: `00-${id}-${randomBytes(8).toString("hex")}-01` } };
  }

  #logFailure(error: ClientError, target = this.#endpoints[0] ?? ""): void {
    const reason =
      errorText(error) === deadlineText
        ? `rpc error: code = DeadlineExceeded desc = ${error.message}`
        : statusText(error);
    const outcome =
      error.mayHaveRun &&
      (isNoResponse(error) || error.status === StatusCode.Unavailable || error.code === "etcd/deadline-exceeded")
        ? { outcome: "unknown" }
        : {};
    const fields = {
      target,
      peer: error.endpoint ?? "",
      method: error.method ?? "",
      attempt: 0,
      error: reason,
      ...outcome,
    };
    const message = "retrying of unary invoker failed";
    this.#io.stderr.write(logLine(this.#io, { level: "warn", logger: "etcd-client", message, fields }));
  }
}

/** For a write that was sent and got no response. */
function withUnknownOutcome(error: ClientError): ClientError {
  const { code, status, method, endpoint } = error;
  const message = `${error.message}; the request may have been applied`;
  return new ClientError({ code, message, status, mayHaveRun: true, method, endpoint, cause: error });
}

/** Whether a request failed because no member was available or none responded in time. */
function isNoResponse({ code }: ClientError): boolean {
  return code === "client/deadline" || code === "client/unreachable" || code === "etcd/unavailable";
}
