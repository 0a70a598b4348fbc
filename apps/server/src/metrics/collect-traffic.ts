import type { Metrics } from "@quorate/telemetry";
import type { CounterCell, GaugeCell } from "@quorate/telemetry/internal";
import type { GrpcServices, Listener } from "@quorate/transport";
import { countCalls, createDeltaTracker } from "./count-calls.js";

/** The open client connections and streams, and the `proposals` that wait to be applied. */
export type ClientLoad = Readonly<{ proposals: number; connections: number; streams: number }>;

/** The load of several threads. */
export function sumOfLoads(loads: readonly ClientLoad[]): ClientLoad {
  const sum = (name: keyof ClientLoad): number => loads.reduce((total, load) => total + load[name], 0);
  return { proposals: sum("proposals"), connections: sum("connections"), streams: sum("streams") };
}

/** Exports the current `ClientLoad`, from `find` at each scrape. `metrics.own` registers a metric that etcd lacks. */
export function collectClientLoad(metrics: Metrics, find: () => ClientLoad): void {
  const gauge = (name: string, help: string): GaugeCell =>
    metrics.own(name, { type: "gauge", help, labels: [] }).with() as GaugeCell;
  const connections = gauge("quorate_transport_connections", "open connections");
  const streams = gauge("quorate_transport_streams", "open HTTP/2 streams");
  metrics.onCollect(() => {
    const load = find();
    metrics.etcd.etcd_server_proposals_pending.set(load.proposals);
    connections.set(load.connections);
    streams.set(load.streams);
  });
}

/** Copies the counters of the listeners and gRPC methods to the metrics at each scrape. */
export function collectTraffic(
  metrics: Metrics,
  { listeners, services }: { listeners: readonly Listener[]; services: GrpcServices },
): void {
  const { etcd } = metrics;
  const addDelta = createDeltaTracker();
  const collectCalls = countCalls(metrics, services, addDelta);
  const own = (name: string, help: string): CounterCell =>
    metrics.own(name, { type: "counter", help, labels: [] }).with() as CounterCell;
  const received = own("quorate_transport_received_bytes_total", "bytes received over HTTP/2");
  const sent = own("quorate_transport_sent_bytes_total", "bytes sent over HTTP/2");
  const messagesIn = own("quorate_transport_messages_received_bytes_total", "bytes of gRPC messages received");
  const messagesOut = own("quorate_transport_messages_sent_bytes_total", "bytes of gRPC messages sent");
  metrics.onCollect(() => {
    const bytesIn = listeners.reduce((sum, listener) => sum + listener.stats().bytesIn, 0);
    const bytesOut = listeners.reduce((sum, listener) => sum + listener.stats().bytesOut, 0);
    addDelta("own received", received, bytesIn);
    addDelta("own sent", sent, bytesOut);
    const routes = services.list();
    const messageBytesIn = routes.reduce((sum, route) => sum + route.receivedBytes, 0);
    const messageBytesOut = routes.reduce((sum, route) => sum + route.sentBytes, 0);
    addDelta("messages received", messagesIn, messageBytesIn);
    addDelta("messages sent", messagesOut, messageBytesOut);
    // etcd counts messages without their framing, including those of the JSON gateway.
    addDelta("received", etcd.etcd_network_client_grpc_received_bytes_total, messageBytesIn);
    addDelta("sent", etcd.etcd_network_client_grpc_sent_bytes_total, messageBytesOut);
    collectCalls();
  });
}
