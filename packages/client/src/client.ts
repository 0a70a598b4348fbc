import process from "node:process";
import { type Tracer, trace } from "@opentelemetry/api";
import { checkNodeVersion, checkType } from "@quorate/common";
import { checkArray, checkOptionNames, checkOptions, toBytes } from "@quorate/common/internal";
import { Auth } from "./admin/auth.js";
import { Cluster } from "./admin/cluster.js";
import { Maintenance } from "./admin/maintenance.js";
import type { CallOptions, StreamOptions, WriteRetry } from "./call-options.js";
import { authenticateBy, Caller, decodeResponse } from "./caller.js";
import { checkCallOptions, checked, checkNames, checkRetryWrites } from "./checks.js";
import { ClientError, closedError } from "./client-error.js";
import { type ClientEvents, type ClientLogger, Reporter } from "./client-events.js";
import { type Backoff, checkedMs, type Clock, systemClock } from "./clock.js";
import { type Bytes, bytes, text } from "./codec.js";
import { Election } from "./concurrency/election.js";
import { acquireLock, type Lock, type LockOptions, tryLock } from "./concurrency/lock.js";
import { runStm, type StmOptions } from "./concurrency/stm.js";
import type { StmView } from "./concurrency/stm-view.js";
import type { WaitQueuePorts } from "./concurrency/wait-queue.js";
import { type Endpoint, parseEndpoint, splitEndpoints } from "./endpoint.js";
import { EndpointSet, type EndpointState } from "./endpoint-set.js";
import type { KeepAlivePings, TlsOptions } from "./grpc/channel-options.js";
import { createGrpcTransport } from "./grpc/grpc-transport.js";
import type { Codecs } from "./kv/entry.js";
import { Keyspace } from "./kv/keyspace.js";
import type { Operation } from "./kv/operation.js";
import { commitTxn, type Txn, type TxnResult } from "./kv/txn.js";
import { Leases } from "./lease/leases.js";
import { Namespace } from "./namespace/namespace.js";
import { namespacedTransport } from "./namespace/namespaced-transport.js";
import type { AllNames } from "./option-names.js";
import { PersistentStream, type PersistentStreamHooks } from "./persistent-stream.js";
import type { Rpc, StreamRpc } from "./rpc.js";
import { readStream } from "./server-stream.js";
import { type Credentials, TokenSource } from "./token-source.js";
import { traced } from "./tracing.js";
import type { Transport } from "./transport.js";
import { WatchHub } from "./watch/watch-hub.js";

const clientNames = {
  endpoints: "any",
  namespace: "any",
  tls: "any",
  credentials: "any",
  timeoutMs: "any",
  connectTimeoutMs: "any",
  retryWrites: "any",
  attemptsMax: "any",
  retryBackoff: "any",
  hasLeader: "boolean",
  pings: "any",
} satisfies AllNames<ClientOptions>;

const tlsNames = {
  ca: "any",
  cert: "any",
  key: "any",
  serverName: "any",
  insecureSkipVerify: "boolean",
} satisfies AllNames<TlsOptions>;

const portNames = {
  tracer: "any",
  logger: "any",
  clock: "any",
  random: "function",
  transport: "function",
} satisfies AllNames<ClientPorts>;

/** Settings of a client. */
export type ClientOptions = {
  /** "http://host:2379", "https://host:2379", "unix:///path", "unixs:///path", or "host:2379". */
  readonly endpoints: string | readonly string[];
  /**
   * A prefix, such as "app/", that is added to every key and removed from every result. It applies to transactions,
   * watches, locks, elections and `call` too, but not to the ranges of permissions.
   */
  readonly namespace?: Bytes | undefined;
  /** For https and unixs; addresses without a scheme are then https, too. */
  readonly tls?: TlsOptions | undefined;
  /** User and password, or a token. */
  readonly credentials?: Credentials | undefined;
  /** The deadline of a call that sets none, retries included. Default 15,000. */
  readonly timeoutMs?: number | undefined;
  /** How long one attempt waits for a connection before another endpoint is asked. Default 2,000. */
  readonly connectTimeoutMs?: number | undefined;
  /** Default "unsent". */
  readonly retryWrites?: WriteRetry | undefined;
  /** Attempts of one call. Default 12. */
  readonly attemptsMax?: number | undefined;
  /** The waits between attempts, and before a broken stream is opened again. Default: from 50 ms to 1,000 ms. */
  readonly retryBackoff?: Backoff | undefined;
  /** Refuses to be served by members that know no leader; streams leave them. Default false. */
  readonly hasLeader?: boolean | undefined;
  /** Keep-alive pings while a call is open, which detect a dead connection. Default: every 10 s, answered within 5 s. */
  readonly pings?: KeepAlivePings | "off" | undefined;
};

/** Injected dependencies. Each has a default. */
export type ClientPorts = {
  readonly tracer?: Tracer | undefined;
  /** Receives changes of connections, retries and lost leases, never values. By default nothing is logged. */
  readonly logger?: ClientLogger | undefined;
  readonly clock?: Clock | undefined;
  /** Returns a random number from 0 to 1, which varies the waits between attempts. */
  readonly random?: (() => number) | undefined;
  /** Makes the transport of an endpoint. Default: gRPC. */
  readonly transport?: ((endpoint: Endpoint) => Transport) | undefined;
};

const defaultPings: KeepAlivePings = { everyMs: 10_000, timeoutMs: 5_000 };
const defaultBackoff: Backoff = { firstMs: 50, maxMs: 1_000 };

/**
 * A client of a cluster. Nothing is connected before the first call.
 * @throws ClientError "client/bad-endpoint", "client/bad-option"
 */
export function createClient(options: ClientOptions, ports: ClientPorts = {}): Client {
  return new Client(options, ports);
}

/** Made by `createClient`. */
export class Client implements AsyncDisposable {
  readonly #caller: Caller;
  // The parts are created lazily, so that a program that uses few of them starts faster.
  #text: Keyspace<string, string> | undefined;
  #bytes: Keyspace<Uint8Array, Uint8Array> | undefined;
  #leases: Leases | undefined;
  #cluster: Cluster | undefined;
  #maintenance: Maintenance | undefined;
  #auth: Auth | undefined;
  readonly #endpoints: EndpointSet;
  readonly #tls: TlsOptions | undefined;
  /** The watch streams, keyed by their options. Watches with the same options share one, which a `WatchHub` manages. */
  readonly #hubs = new Map<string, WatchHub>();

  /** @internal */
  constructor(options: ClientOptions, ports: ClientPorts) {
    // Bun and Deno report the version of the Node that they imitate, which says nothing about their language features.
    if (process.versions.bun === undefined && process.versions.deno === undefined) checkNodeVersion("@quorate/client");
    checkClientOptions(options, ports);
    const clock = ports.clock ?? systemClock;
    this.#tls = options.tls;
    const reporter = new Reporter(ports.logger);
    const open = transportOpener(options, ports);
    const token = () => tokens.current;
    this.#endpoints = new EndpointSet(this.#parse(options.endpoints), { open, clock, token, reporter });
    const tokens = new TokenSource(
      options.credentials,
      authenticateBy(() => this.#caller),
    );
    this.#caller = new Caller(
      {
        timeoutMs: checkedMs("timeoutMs", options.timeoutMs ?? 15_000),
        retryWrites: options.retryWrites ?? "unsent",
        retryBackoff: options.retryBackoff ?? defaultBackoff,
        attemptsMax: options.attemptsMax ?? 12,
        hasLeader: options.hasLeader ?? false,
      },
      {
        endpoints: this.#endpoints,
        tokens,
        clock,
        reporter,
        random: ports.random ?? Math.random,
        tracer: ports.tracer ?? trace.getTracer("@quorate/client"),
      },
    );
  }

  /** Keys and values as text. */
  get text(): Keyspace<string, string> {
    this.#text ??= this.keyspace({ key: text, value: text });
    return this.#text;
  }

  /** Keys and values as bytes. */
  get bytes(): Keyspace<Uint8Array, Uint8Array> {
    this.#bytes ??= this.keyspace({ key: bytes, value: bytes });
    return this.#bytes;
  }

  get leases(): Leases {
    if (this.#leases === undefined) {
      this.#leases = new Leases(this.#caller);
      if (this.#caller.isClosed) this.#leases.close(closedError());
    }
    return this.#leases;
  }

  get cluster(): Cluster {
    this.#cluster ??= new Cluster(this.#caller);
    return this.#cluster;
  }

  get maintenance(): Maintenance {
    this.#maintenance ??= new Maintenance(this.#caller);
    return this.#maintenance;
  }

  get auth(): Auth {
    this.#auth ??= new Auth(this.#caller);
    return this.#auth;
  }

  /** A view of the store whose keys and values are encoded and decoded by these codecs. */
  keyspace<K, V>(codecs: Codecs<K, V>): Keyspace<K, V> {
    checked("client/bad-option", () => {
      checkType(codecs?.key?.encode, "codecs.key.encode", "function");
      checkType(codecs.value?.encode, "codecs.value.encode", "function");
    });
    return new Keyspace(codecs, this.#ports());
  }

  /**
   * Executes a transaction atomically: `success` if all conditions hold, and otherwise `failure`. Operations and
   * conditions may come from several keyspaces.
   * @throws ClientError
   */
  txn<
    const Success extends readonly Operation<unknown>[] = [],
    const Failure extends readonly Operation<unknown>[] = [],
  >(txn: Txn<Success, Failure>, options: CallOptions = {}): Promise<TxnResult<Success, Failure>> {
    return commitTxn(this.#caller, txn, options);
  }

  /**
   * Runs a block of reads and writes as one transaction, again if others interfere.
   * @throws ClientError "client/conflict", "client/not-awaited"
   */
  transact<T>(block: (view: StmView) => Promise<T> | T, options: StmOptions = {}): Promise<T> {
    return traced(this.#caller.ports.tracer, "client.transact", (span) => runStm(this.#caller, block, options, span));
  }

  /** Calls any unary method with messages of `@quorate/proto`; see `rpcs`. @throws ClientError */
  call<Request, Response>(
    rpc: Rpc<Request, Response>,
    request: Partial<Request>,
    options?: CallOptions,
  ): Promise<Response> {
    return this.#caller.call(rpc, request, options);
  }

  /**
   * Calls any server-streaming method; see `streamRpcs`. It is retried only before the first message. Leaving the loop
   * cancels it.
   * @throws ClientError
   */
  async *stream<Request, Response>(
    rpc: StreamRpc<Request, Response>,
    request: Partial<Request>,
    options: StreamOptions = {},
  ): AsyncGenerator<Response, void, undefined> {
    const message = checked("client/bad-value", () => rpc.request.encode(request));
    for await (const bytes of readStream(this.#caller, { path: rpc.path, message, kind: "server" }, options)) {
      yield decodeResponse(rpc, bytes);
    }
  }

  /**
   * A bidirectional stream of raw messages, for proxies. `start` opens it, and it reconnects whenever it breaks, to
   * another endpoint if necessary.
   */
  keepStream(path: string, options: StreamOptions, hooks: PersistentStreamHooks): PersistentStream {
    checkCallOptions(options);
    const stream = new PersistentStream(this.#caller, path, options, hooks);
    // Links the stream's trace spans to the caller's active span.
    stream.link(hooks);
    return stream;
  }

  /**
   * Waits for the lock of this name.
   * @throws ClientError "client/aborted", "client/deadline", "client/lease-lost", "client/lock-lost"; before `timeoutMs` also
   * "etcd/deadline-exceeded", "etcd/timeout" or "client/unreachable" if a request times out, as it does without a quorum.
   */
  lock(name: Bytes, options: LockOptions = {}): Promise<Lock> {
    return traced(this.#caller.ports.tracer, "client.lock", () => acquireLock(this.#ports(), name, options));
  }

  /** Takes the lock if it is free. @returns undefined if another call holds it or is ahead in its queue. @throws ClientError */
  tryLock(name: Bytes, options: LockOptions = {}): Promise<Lock | undefined> {
    return traced(this.#caller.ports.tracer, "client.try-lock", (span) => tryLock(this.#ports(), name, options, span));
  }

  /** The election of this name. */
  election(name: Bytes): Election {
    return new Election(this.#ports(), name);
  }

  /** Listens to changes of connections, and to retries. @returns a function that removes the listener. */
  on<Name extends keyof ClientEvents>(name: Name, listener: (event: ClientEvents[Name]) => void): () => void {
    return this.#caller.ports.reporter.events.on(name, listener);
  }

  /** The health of each endpoint. */
  endpoints(): EndpointState[] {
    return this.#endpoints.states();
  }

  /**
   * Replaces the endpoints. Calls and streams on a removed one are interrupted, and continue on another.
   * @throws ClientError
   */
  setEndpoints(endpoints: string | readonly string[]): void {
    if (!this.#caller.isClosed) this.#endpoints.replace(this.#parse(endpoints));
  }

  /** Replaces the endpoints with the client URLs that the voting members have published. @throws ClientError */
  async syncEndpoints(options: CallOptions = {}): Promise<void> {
    const { members } = await this.cluster.members(options);
    const urls = members.filter((member) => !member.isLearner).flatMap((member) => member.clientUrls);
    if (urls.length > 0) this.setEndpoints(urls);
  }

  /** Ends everything: calls and watches fail with "client/closed", held leases are lost with it. Leases are not revoked. */
  close(): void {
    if (this.#caller.isClosed) return;
    this.#caller.close();
    for (const hub of this.#hubs.values()) hub.close(closedError());
    this.#leases?.close(closedError());
    this.#endpoints.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  #ports(): WaitQueuePorts {
    return { caller: this.#caller, leases: this.leases, hubFor: (wanted) => this.#hubFor(wanted) };
  }

  #parse(endpoints: string | readonly string[]): Endpoint[] {
    checkEndpoints(endpoints);
    const urls = typeof endpoints === "string" ? splitEndpoints(endpoints) : endpoints.map((url) => url.trim());
    return urls.map((url) => {
      const endpoint = parseEndpoint(url, this.#tls !== undefined);
      if (endpoint.isTls || this.#tls === undefined) return endpoint;
      const message = `"${endpoint.url}" is not encrypted, but TLS settings are given: use https, or leave them out`;
      throw new ClientError({ code: "client/bad-option", message });
    });
  }

  #hubFor(options: StreamOptions): WatchHub {
    if (this.#caller.isClosed) throw closedError();
    const { endpoint, hasLeader, metadata } = options;
    const name = JSON.stringify([endpoint, hasLeader, metadata]);
    const hub =
      this.#hubs.get(name) ??
      new WatchHub(this.#caller, { endpoint, hasLeader, metadata }, () => this.#hubs.delete(name));
    this.#hubs.set(name, hub);
    return hub;
  }
}

function transportOpener(options: ClientOptions, ports: ClientPorts): (endpoint: Endpoint) => Transport {
  const open = ports.transport ?? ((endpoint: Endpoint) => createGrpcTransport(endpoint, transportOptions(options)));
  const prefix = checked("client/bad-option", () => toBytes(options.namespace ?? "", "namespace"));
  if (prefix.length === 0) return open;
  const namespace = new Namespace(new Uint8Array(prefix));
  return (endpoint) => namespacedTransport(open(endpoint), namespace);
}

function transportOptions(options: ClientOptions) {
  const pings = options.pings === "off" ? undefined : (options.pings ?? defaultPings);
  if (pings !== undefined) {
    checkedMs("pings.everyMs", pings.everyMs);
    checkedMs("pings.timeoutMs", pings.timeoutMs);
  }
  const connectTimeoutMs = checkedMs("connectTimeoutMs", options.connectTimeoutMs ?? 2_000);
  return { tls: options.tls, pings, connectTimeoutMs };
}

function checkClientOptions(options: ClientOptions, ports: ClientPorts): void {
  checkNames(options, clientNames);
  checkNames(ports, portNames);
  checked("client/bad-option", () => {
    checkOptions(options, "options", { attemptsMax: 0 });
    const { tls, credentials, retryWrites, retryBackoff, pings } = options;
    for (const level of ports.logger === undefined ? [] : (["debug", "info", "warn"] as const))
      checkType(ports.logger?.[level], `ports.logger.${level}`, "function");
    if (retryWrites !== undefined) checkRetryWrites(retryWrites);
    if (retryBackoff !== undefined) checkOptionNames(retryBackoff, ["firstMs", "maxMs"]);
    if (pings !== undefined && pings !== "off") checkOptionNames(pings, ["everyMs", "timeoutMs", "withoutCalls"]);
    if (tls !== undefined) {
      checkType(tls, "tls", "object");
      checkNames(tls, tlsNames);
    }
    if (credentials === undefined) return;
    checkType(credentials, "credentials", "object");
    if ("token" in credentials) return checkType(credentials.token, "credentials.token", "string");
    checkType(credentials.user, "credentials.user", "string");
    checkType(credentials.password, "credentials.password", "string");
  });
}

function checkEndpoints(endpoints: string | readonly string[]): void {
  if (typeof endpoints === "string") return;
  checked("client/bad-option", () => {
    checkArray(endpoints, "endpoints");
    for (const endpoint of endpoints) checkType(endpoint, "an endpoint", "string");
  });
}
