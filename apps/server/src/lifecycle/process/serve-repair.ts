import { errorResponseOf } from "@quorate/api/gateway";
import { type Clock, type MemberId, type Random, silentMeter } from "@quorate/common";
import {
  Code,
  type ConnectionRoom,
  type GrpcPeerNetwork,
  GrpcServices,
  type HttpHandler,
  type ListenerOptions,
} from "@quorate/transport";
import { livenessOnly } from "../../serving/connections/liveness-only.js";
import type { ListenerPlan } from "../../config/config.js";
import { httpPolicy } from "../../config/listener-policy.js";
import { serverVersion } from "../../config/usage.js";
import type { StartFailure } from "../../failure/start-failure.js";
import type { ProcessInfo } from "../../serving/http/debug-pages.js";
import { createClientHandler, createMetricsHandler } from "../../serving/http/http-handler.js";
import type { MemberView } from "../../serving/http/member-view.js";
import { createPeerHandler } from "../../serving/http/peer-pages.js";
import type { Wait } from "../../serving/http/profiles.js";
import { listenerOptions, type OpenListener, openListeners } from "../../serving/listen/open-listeners.js";
import { realConsoleFiles } from "../../ports/console-files.js";
import type { PeerRepair } from "../start/peer-repair.js";
import type { RepairResult } from "../start/host.js";
import type { StartContext } from "./daemon.js";

type RepairDependencies = Readonly<{
  clock: Clock;
  random: Random;
  wait: Wait;
  process: ProcessInfo;
  /** The limit on client connections. */
  connectionLimit: ConnectionRoom;
  /** Creates the peer network. `onRemoved` is called if a peer reports that this member was removed. */
  connect(onRemoved: (by: MemberId) => void): GrpcPeerNetwork;
  peerOptions(plan: ListenerPlan, http: HttpHandler): ListenerOptions;
  metricsOptions(plan: ListenerPlan, http: HttpHandler): ListenerOptions;
}>;

/**
 * Runs a repair, which replaces the database by a copy from a peer, on the member's ports, and closes them again.
 * Meanwhile readiness probes fail, and liveness probes succeed. Other clients are turned away so that they try their
 * next endpoint.
 */
export async function serveRepair(
  repair: PeerRepair,
  { config, logger, metrics }: StartContext,
  dependencies: RepairDependencies,
): Promise<RepairResult | StartFailure> {
  const message = (): string => `quorate: the member is repairing its database: ${repair.state}`;
  const health = { member: repairView(message), metrics, logger };
  const pages = createClientHandler(httpPolicy(config), {
    ...dependencies,
    ...health,
    unroutedResponse: (path) => {
      if (path.startsWith("/v3/")) return closedConnection();
      const { status, body } = errorResponseOf({ code: Code.Unavailable, message: message() });
      return new Response(body, { status, headers: { "content-type": "application/json" } });
    },
    console: { files: realConsoleFiles, clientUrls: () => [] },
  });
  const removed = Promise.withResolvers<"removed">();
  const network = dependencies.connect(() => removed.resolve("removed"));
  const peerServices = new GrpcServices();
  network.register(peerServices);
  const clientOptions = (plan: ListenerPlan): ListenerOptions => ({
    ...listenerOptions(config, "client", plan, { logger }),
    ...(plan.accepts === "grpcOnly" ? {} : { http: pages }),
    // `probes` answers gRPC health checks, although the port otherwise serves only HTTP/1.1.
    ...(plan.accepts === "httpOnly" ? {} : { probes: livenessOnly() }),
    accepts: "http1Only",
    room: dependencies.connectionLimit,
  });
  const [peerPages, metricsPages] = [createPeerHandler(health, () => undefined), createMetricsHandler(health)];
  const peerOptions = (plan: ListenerPlan) => ({
    ...dependencies.peerOptions(plan, peerPages),
    services: peerServices,
  });
  const metricsOptions = (plan: ListenerPlan) => dependencies.metricsOptions(plan, metricsPages);
  const opened: OpenListener[] = [];
  const ports = { clock: dependencies.clock, random: dependencies.random, logger, meter: silentMeter };
  try {
    return (
      (await openListeners({ kind: "peer", plans: config.peerListeners, optionsFor: peerOptions }, opened, ports)) ??
      (await openListeners(
        {
          kind: "client",
          plans: config.clientListeners,
          optionsFor: clientOptions,
        },
        opened,
        ports,
      )) ??
      (await openListeners(
        { kind: "metrics", plans: config.metricsListeners, optionsFor: metricsOptions },
        opened,
        ports,
      )) ??
      (await Promise.race([repair.run(network), removed.promise]))
    );
  } finally {
    await network.stop();
    // Probes that are being answered may finish.
    await Promise.all(opened.map(({ listener }) => listener.stop({ graceMs: 500 })));
  }
}

/** A body that fails before its first byte makes the listener close the connection. */
function closedConnection(): Response {
  return new Response(new ReadableStream({ start: (controller) => controller.error() }));
}

function repairView(message: () => string): MemberView {
  return {
    versions: () => ({ server: serverVersion, cluster: undefined, storage: undefined }),
    // Liveness probes use this read, and a restart would only begin the repair again.
    serializableRead: async () => undefined,
    linearizableRead: async () => message(),
    whyReadsAreRefused: message,
    repairStatus: message,
    alarms: () => [],
    hasLeader: () => false,
    clientUrls: () => [],
    isLearner: () => false,
    isDiskFull: () => false,
    isAuthEnabled: () => false,
    raftStatus: () => ({}),
  };
}
