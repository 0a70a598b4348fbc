import { parseEndpoint, Namespace, namespacedCalls } from "@quorate/client/internal";
import type { Metrics } from "@quorate/telemetry";
import { createLogger, createMeter, createMetrics } from "@quorate/telemetry";
import { createListener, GrpcServices, type Listener, type ListenerOptions } from "@quorate/transport";
import type { ListenerPlan } from "../config/config.js";
import { httpTimeouts, streamLimit } from "../config/listener-policy.js";
import { defaultLogSettings } from "../config/log-settings.js";
import { reasonOf } from "../failure/system-error.js";
import { expiriesIn } from "../certificates/expiry.js";
import { ensureSelfSignedCertificate } from "../certificates/self-signed.js";
import { CertificateInventory } from "../serving/listen/certificate-inventory.js";
import { tlsOptionsOf } from "../serving/listen/open-listeners.js";
import { collectCertificates } from "../metrics/collect-certificates.js";
import { countedMethods } from "../metrics/daemon-metrics.js";
import { countCalls } from "../metrics/count-calls.js";
import { CallForwarder } from "./calls/call-forwarder.js";
import { RangeCalls } from "./calls/range-calls.js";
import { registerCalls } from "./calls/register-calls.js";
import { readAll, StartupError, orStartupError } from "./startup-error.js";
import { listenerTls, memberTls, memberHttpTls } from "./client-tls.js";
import { discoverMembers } from "./discover.js";
import { RenewalService } from "./lease/renewal-service.js";
import { readAddress } from "./listen-address.js";
import type { MemberTls } from "./members/member-transport.js";
import { MemberPool } from "./members/member-pool.js";
import { proxyPages } from "./pages/pages.js";
import { ProxyRegistry } from "./registry/proxy-registry.js";
import type { ProgramPorts, RunningProgram } from "./running-program.js";
import { addressOf } from "./tcp/tcp-gateway.js";
import { WatchService } from "./watch/watch-service.js";
import type { FlagValues } from "./flags/flag-table.js";
import type { grpcProxyFlags } from "./flags/flags.js";

type Flags = FlagValues<typeof grpcProxyFlags>;

/** The limit on responses that are queued for clients. It is the same as a member's. */
const responseBytesMax = 1_073_741_824;
/** The bytes queued for one stream, beyond which its watchers get no new events and catch up from history later. */
const streamHighWaterBytes = 1_048_576;
/** An allowance for gRPC's overhead on top of the largest request. */
const overheadBytes = 524_288;
/** How long running calls may take to finish at a stop. */
const graceMs = 2_000;

/**
 * Starts a proxy for etcd's API. `ports.world` is the injected process, with its output and network access.
 * @throws StartupError
 */
export async function startGrpcProxy(flags: Flags, ports: ProgramPorts): Promise<RunningProgram> {
  const [configuredTls] = readAll(
    () => memberTls(flags, ports.clock),
    () => validateFlags(flags),
    () => listenerTls(flags, ""),
    () => readAddress(flags["listen-addr"]),
    () => flags["metrics-addr"] === "" || parseMetricsUrl(flags["metrics-addr"]),
    ...flags.endpoints.map((url) => () => orStartupError(() => parseEndpoint(url, false))),
  );
  const { endpoints, tls } = await findMembers(flags, configuredTls, ports);
  const members = orStartupError(() => new MemberPool(membersOptions(flags, endpoints, tls), ports));
  const proxy = new GrpcProxy(flags, members, tls, ports);
  try {
    await proxy.start();
    return proxy;
  } catch (error) {
    await proxy.stop();
    throw error;
  }
}

class GrpcProxy implements RunningProgram {
  readonly logger;
  readonly #flags: Flags;
  readonly #members: MemberPool;
  readonly #tls: MemberTls | undefined;
  readonly #ports: ProgramPorts;
  readonly #metrics: Metrics;
  /** With `borrowsMessages`, a request is a view of a shared read buffer, which a handler must copy to keep it. */
  readonly #services = new GrpcServices({ borrowsMessages: true });
  readonly #registry: ProxyRegistry;
  readonly #certificates: CertificateInventory;
  readonly #listeners: Listener[] = [];
  #lastSyncedEndpoints = "";
  #isStopped = false;
  #syncTimer: { cancel(): void } | undefined;

  constructor(flags: Flags, members: MemberPool, tls: MemberTls | undefined, ports: ProgramPorts) {
    this.#flags = flags;
    this.#members = members;
    this.#tls = tls;
    this.#ports = ports;
    this.logger = createLogger({ ...defaultLogSettings, level: flags.debug ? "debug" : "info" }, ports.world);
    this.#metrics = createMetrics({ grpcMethods: countedMethods(), hasProcessMetrics: true });
    const { namespace: prefix } = flags;
    const namespace = prefix === "" ? undefined : new Namespace(Buffer.from(prefix));
    this.#registry = this.#createRegistry(namespace);
    this.#registerServices(namespace);
    const own = listenerTls(flags, "");
    const files = own === undefined ? [] : [{ ...own, certFlag: "cert-file", caFlag: "trusted-ca-file" }];
    this.#certificates = new CertificateInventory(files, ports.clock);
    // The files for the connections to members are read only once.
    const memberCertificates = [
      ...expiriesIn(tls?.cert ?? "", "cert", flags.cert, { isChain: true }),
      ...expiriesIn(tls?.ca ?? "", "cacert", flags.cacert),
    ];
    collectCertificates(this.#metrics, () => [...memberCertificates, ...this.#certificates.list()]);
  }

  async start(): Promise<void> {
    const { "listen-addr": listenAddress, "metrics-addr": metricsUrl } = this.#flags;
    const address = readAddress(listenAddress);
    const http = proxyPages({ hasProfiles: this.#flags["enable-pprof"] }, this.#pagesPorts());
    const { "max-send-bytes": sendBytesMax, "max-concurrent-streams": maxConcurrentStreams } = this.#flags;
    await this.#listen(address, {
      services: this.#services,
      http,
      limits: {
        ...httpTimeouts,
        maxConcurrentStreams: streamLimit(maxConcurrentStreams),
        streamHighWaterBytes,
        queuedBytesPerConnection: responseBytesMax,
        queuedBytesTotal: responseBytesMax,
        maxReceiveBytes: sendBytesMax + overheadBytes,
        keepAliveMinPingMs: this.#flags["grpc-keepalive-min-time"],
        keepAliveIntervalMs: this.#flags["grpc-keepalive-interval"],
        keepAliveTimeoutMs: this.#flags["grpc-keepalive-timeout"],
      },
      onHandled: (call, code, startedMs) => {
        if (!this.#flags["experimental-enable-grpc-logging"]) return;
        const tookMs = this.#ports.clock.monotonicMs() - startedMs;
        this.logger.info("finished call", { "grpc.method": call.path, "grpc.code": code, "grpc.time_ms": tookMs });
      },
    });
    this.logger.info("listening for gRPC proxy client requests", { address: listenAddress });
    if (metricsUrl !== "") await this.#listenForMetrics(metricsUrl, http);
    this.logger.info("started gRPC proxy", { address: listenAddress });
    void this.#registry.register();
    this.#syncLater();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#syncTimer?.cancel();
    await this.#registry.close();
    // Watch streams never finish, so they are closed after the grace period. Their clients then connect elsewhere.
    await Promise.all(this.#listeners.map((listener) => listener.stop({ graceMs })));
    this.#members.client.close();
  }

  #createRegistry(namespace: Namespace | undefined): ProxyRegistry {
    const { "advertise-client-url": advertised, "resolver-prefix": prefix, "resolver-ttl": ttlSeconds } = this.#flags;
    const registration = prefix === "" ? undefined : { prefix, ttlSeconds };
    const { clock, hostname } = this.#ports;
    const { client } = this.#members;
    return new ProxyRegistry({ advertised, hostname, registration }, { client, namespace, logger: this.logger, clock });
  }

  #registerServices(namespace: Namespace | undefined): void {
    const { clock } = this.#ports;
    const members = this.#members;
    const keys = namespace === undefined ? new Map() : namespacedCalls(namespace);
    const forwarder = new CallForwarder({ members, clock, keys });
    const isOrdered = this.#flags["experimental-serializable-ordering"];
    const ranges = new RangeCalls({ isOrdered }, { forwarder, members });
    const watches = new WatchService({ members, clock, namespace });
    watches.register(this.#services);
    new RenewalService({ members, clock }).register(this.#services);
    const localHandlers = this.#registry.overridesMemberList
      ? new Map([["/etcdserverpb.Cluster/MemberList", () => this.#registry.list()]])
      : new Map();
    registerCalls(this.#services, { forwarder, ranges, localHandlers });
    this.#registerMetrics(ranges, watches);
  }

  #registerMetrics(ranges: RangeCalls, watches: WatchService): void {
    const { etcd } = this.#metrics;
    // `count` updates the metrics of gRPC calls. `events` is the number of coalesced events at the previous scrape.
    const count = countCalls(this.#metrics, this.#services);
    let events = 0;
    this.#metrics.onCollect(() => {
      count();
      const { hits, misses, keys } = ranges.stats;
      etcd.etcd_grpc_proxy_cache_hits_total.set(hits);
      etcd.etcd_grpc_proxy_cache_misses_total.set(misses);
      etcd.etcd_grpc_proxy_cache_keys_total.set(keys);
      const shared = watches.stats();
      etcd.etcd_grpc_proxy_watchers_coalescing_total.set(shared.coalescedWatchers);
      etcd.etcd_grpc_proxy_events_coalescing_total.add(shared.events - events);
      events = shared.events;
    });
  }

  /** The dependencies of the pages, which are the plain HTTP endpoints for health, metrics and profiles. */
  #pagesPorts() {
    const { world, process, wait } = this.#ports;
    const { askPeer: fetchFromMember } = world;
    const defaultScheme: "http" | "https" = this.#tls === undefined ? "http" : "https";
    const memberAccess = { fetchFromMember, tls: memberHttpTls(this.#tls), defaultScheme };
    return { members: this.#members, metrics: this.#metrics, logger: this.logger, ...memberAccess, process, wait };
  }

  async #listenForMetrics(url: string, http: NonNullable<ListenerOptions["http"]>): Promise<void> {
    const { address, isSecure } = parseMetricsUrl(url);
    await this.#listen(address, { http, accepts: "httpOnly", limits: httpTimeouts, keepAliveOverTls: false }, isSecure);
    this.logger.info("gRPC proxy listening for metrics", { address: url });
  }

  /** @param isSecure if undefined, TLS is used exactly when the client listener's flags enable it. */
  async #listen(address: { host: string; port: number }, options: ListenerOptions, isSecure?: boolean): Promise<void> {
    const { clock, random } = this.#ports;
    const { logger } = this;
    const settings = isSecure === false ? undefined : listenerTls(this.#flags, address.host);
    if (isSecure === true && settings === undefined)
      throw new StartupError(
        "--metrics-addr is https, but there is no certificate: --cert-file and --key-file are missing",
      );
    if (settings?.selfSigned !== undefined)
      await ensureSelfSignedCertificate(settings.selfSigned, { clock, random, logger });
    const plan: ListenerPlan = { address, urls: [], accepts: "combined", acceptsPlain: false, acceptsTls: true };
    const { observeClient } = this.#certificates;
    const tls =
      settings === undefined
        ? {}
        : { tls: orStartupError(() => tlsOptionsOf(settings, plan, { logger, observeClient })) };
    // Read the certificates now, so that the inventory knows them even if the files later become unusable.
    this.#certificates.list();
    const meter = createMeter(this.#metrics);
    const listener = createListener({ ...options, ...tls }, { clock, random, logger, meter });
    this.#listeners.push(listener);
    try {
      await listener.listen(address);
    } catch (error) {
      throw new StartupError(`listen tcp ${addressOf(address)}: bind: ${reasonOf(error)}`, { cause: error });
    }
  }

  #syncLater(): void {
    const intervalMs = this.#flags["endpoints-auto-sync-interval"];
    if (intervalMs <= 0 || this.#isStopped) return;
    this.#syncTimer = this.#ports.clock.after(Math.max(syncMsMin, intervalMs), () => {
      void this.#sync().finally(() => this.#syncLater());
    });
  }

  /** The messages are those of etcd's proxy, which tools wait for. */
  async #sync(): Promise<void> {
    const { client } = this.#members;
    try {
      await client.syncEndpoints({ timeoutMs: syncTimeoutMs });
    } catch (error) {
      return this.logger.warn("Auto sync endpoints failed.", { error: String(error) });
    }
    const endpoints = client.endpoints().map(({ url }) => url);
    this.logger.debug("set etcd endpoints by autoSync", { endpoints });
    if (endpoints.join() !== this.#lastSyncedEndpoints) this.logger.info("Resolver state updated", { endpoints });
    this.#lastSyncedEndpoints = endpoints.join();
  }
}

/** Members reject keepalive pings that come more often than every five seconds. */
const pingMsDefault = 10_000;
/** The lower bound on `--endpoints-auto-sync-interval`. */
const syncMsMin = 1_000;
const syncTimeoutMs = 5_000;

function validateFlags(flags: Flags): void {
  const { "resolver-prefix": prefix, "resolver-ttl": ttl } = flags;
  const problems: string[] = [];
  if (prefix !== "" && ttl < 1) problems.push(`invalid resolver-ttl ${ttl}`);
  if (prefix === "" && ttl > 0) problems.push(`invalid resolver-prefix ${JSON.stringify(prefix)}`);
  if (prefix !== "" && flags["advertise-client-url"] === "") problems.push('invalid advertise-client-url ""');
  if (flags["experimental-leasing-prefix"] !== "") {
    problems.push("--experimental-leasing-prefix: this value asks for something that is not available in this version");
  }
  for (const name of ["max-send-bytes", "max-recv-bytes", "max-concurrent-streams"] as const) {
    if (flags[name] < 1) problems.push(`--${name} has to be at least 1`);
  }
  if (problems.length > 0) throw new StartupError(problems.join("; "));
}

/** Parses `--metrics-addr`. @throws StartupError */
function parseMetricsUrl(url: string): { address: { host: string; port: number }; isSecure: boolean } {
  const [, scheme, rest = ""] = /^(https?):\/\/([^/?#]+)/i.exec(url) ?? [];
  if (scheme === undefined) {
    throw new StartupError(`cannot parse "${url}": expected a URL, as in http://127.0.0.1:23791`);
  }
  return { address: readAddress(rest.replace("%25", "%")), isSecure: scheme.toLowerCase() === "https" };
}

/** The members' endpoints, and the TLS settings for them. */
type MemberEndpoints = Readonly<{ endpoints: readonly string[]; tls: MemberTls | undefined }>;

async function findMembers(
  flags: Flags,
  tls: MemberTls | undefined,
  { world }: ProgramPorts,
): Promise<MemberEndpoints> {
  const domain = flags["discovery-srv"];
  if (domain === "") return { endpoints: flags.endpoints, tls };
  // TLS flags mean that the user does not want plaintext members.
  const isInsecure = flags["insecure-discovery"] && tls === undefined;
  const serviceDomain = { domain, suffix: flags["discovery-srv-name"], isInsecure };
  const endpoints = (await discoverMembers(serviceDomain, world.resolveService)).map(({ url }) => url);
  // Without a configured CA, certificates must be valid for the domain, as for the gateway: see `verifyMembers`.
  return { endpoints, tls: isInsecure || tls?.ca !== undefined ? tls : { ...tls, serverName: domain } };
}

function membersOptions(flags: Flags, endpoints: readonly string[], tls: MemberTls | undefined) {
  // Keepalive pings are always on, since a member that loses power does not close its connections.
  const everyMs = flags["dial-keepalive-time"] > 0 ? flags["dial-keepalive-time"] : pingMsDefault;
  const withoutCalls = flags["permit-without-stream"];
  const pings = { everyMs, timeoutMs: flags["dial-keepalive-timeout"], withoutCalls };
  return { endpoints, tls, pings, sendBytesMax: flags["max-send-bytes"], receiveBytesMax: flags["max-recv-bytes"] };
}
