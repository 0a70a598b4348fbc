import { EndpointPolicy } from "@quorate/common/internal";
import { ClientError } from "./client-error.js";
import type { Reporter } from "./client-events.js";
import { type Clock, pause } from "./clock.js";
import { type Endpoint, redactUserinfo } from "./endpoint.js";
import { endpointFailureOf, probeEndpoint } from "./endpoint-probe.js";
import { detached } from "./tracing.js";
import type { Transport } from "./transport.js";

/** The recent health of an endpoint. */
export type EndpointState = {
  readonly url: string;
  /** False after a failure of the connection or of the member, until it serves again. */
  readonly isHealthy: boolean;
  /** Failures since the last success. */
  readonly failures: number;
  readonly lastError: string | undefined;
};

/** An endpoint in use. */
export type Connection = { readonly endpoint: Endpoint; readonly transport: Transport };

/** `token` returns the current auth token, which probes send. */
type Ports = Readonly<{
  open: (endpoint: Endpoint) => Transport;
  clock: Clock;
  token: () => string | undefined;
  reporter: Reporter;
}>;

/** The endpoints of a client, each with its own connection, and the policy that chooses among them. */
export class EndpointSet {
  readonly policy: EndpointPolicy<Connection>;
  readonly #ports: Ports;
  #connections: Connection[] = [];

  constructor(endpoints: readonly Endpoint[], ports: Ports) {
    const { clock, token, reporter } = ports;
    this.#ports = ports;
    this.policy = new EndpointPolicy({
      clock: { monotonicMs: () => clock.nowMs(), after: (delayMs, run) => clock.after(delayMs, run) },
      probe: (connection, kind, signal) => detached(() => probeEndpoint(connection, kind, { signal, token: token() })),
      onChange: ({ endpoint }, failure) => reporter.endpointChanged(endpoint.url, failure?.reason),
    });
    this.replace(endpoints);
  }

  /** Connections to endpoints that stay are kept; those of the others are closed, with the calls they carry. */
  replace(endpoints: readonly Endpoint[]): void {
    if (endpoints.length === 0) {
      throw new ClientError({ code: "client/bad-option", message: "a client needs at least one endpoint" });
    }
    const before = new Map(this.#connections.map((one) => [one.endpoint.url, one]));
    const unique = [...new Map(endpoints.map((one) => [one.url, one])).values()];
    this.#connections = unique.map((endpoint) => {
      const kept = before.get(endpoint.url);
      before.delete(endpoint.url);
      return kept ?? { endpoint, transport: this.#ports.open(endpoint) };
    });
    this.policy.replace(this.#connections);
    for (const { transport } of before.values()) transport.close();
  }

  /** Whether a call with this `endpoint` option has to `connect` before it picks. */
  mustConnect(url: string | undefined): boolean {
    return url === undefined && !this.policy.isReady;
  }

  /** Waits until an endpoint is connected or all have failed, at most until the timeout or the signal. */
  async connect(timeoutMs = Number.POSITIVE_INFINITY, signal?: AbortSignal): Promise<void> {
    const ready = new AbortController();
    const waiting = this.policy.whenReady(() => ready.abort());
    await pause(this.#ports.clock, timeoutMs, signal, ready.signal);
    waiting.cancel();
  }

  /**
   * Picks the endpoint for the next attempt.
   * @param url forces this endpoint.
   * @param previous the endpoint that has just failed.
   * @param excluded endpoints that do not implement the method.
   * @throws ClientError "client/bad-endpoint" for a URL that is not among the client's.
   */
  pick(url?: string, previous?: Connection, excluded?: readonly Connection[]): Connection {
    if (url === undefined) return this.policy.pick(previous, excluded);
    const redactedUrl = redactUserinfo(url);
    const connection = this.#connections.find(({ endpoint }) => endpoint.url === redactedUrl);
    if (connection !== undefined) return connection;
    throw new ClientError({
      code: "client/bad-endpoint",
      message: `"${redactedUrl}" is not among the client's endpoints`,
    });
  }

  succeeded(connection: Connection): void {
    this.policy.succeeded(connection);
  }

  /**
   * Reports an error to the policy, if it reflects on the endpoint. A timeout may have other causes, so `suspect` only
   * starts a probe.
   */
  failed(connection: Connection, error: ClientError): void {
    const failure = endpointFailureOf(error);
    if (failure !== undefined) this.policy.failed(connection, failure);
    else if (error.code === "client/deadline" || error.code === "etcd/deadline-exceeded")
      this.policy.suspect(connection);
  }

  get size(): number {
    return this.#connections.length;
  }

  states(): EndpointState[] {
    return this.#connections.map((connection) => {
      const { failures, lastError } = this.policy.failuresOf(connection);
      return { url: connection.endpoint.url, isHealthy: failures === 0, failures, lastError };
    });
  }

  urls(): string[] {
    return this.#connections.map(({ endpoint }) => endpoint.url);
  }

  close(): void {
    this.policy.close();
    for (const { transport } of this.#connections) transport.close();
  }
}
