import type { Metrics } from "@quorate/telemetry";
import type { GrpcServices } from "@quorate/transport";

/** Adds to a counter the increase of a running total since the last call with that name. */
export type AddDelta = (name: string, cell: { add(amount: number): void }, value: number) => void;

/** Creates an `AddDelta`, which remembers the last value of each running total. */
export function createDeltaTracker(): AddDelta {
  const lastTotals = new Map<string, number>();
  return (name, cell, value) => {
    cell.add(value - (lastTotals.get(name) ?? 0));
    lastTotals.set(name, value);
  };
}

/** @returns a function that copies the counts of all gRPC methods to the metrics. Call it before each scrape. */
export function countCalls(metrics: Metrics, services: GrpcServices, addDelta = createDeltaTracker()): () => void {
  return () => {
    for (const route of services.list()) {
      const method = route.started === 0 ? undefined : metrics.grpc.of(route.path);
      if (method === undefined) continue;
      addDelta(`${route.path} started`, method.started, route.started);
      // etcd counts the end of a request stream as a received message.
      addDelta(`${route.path} received`, method.received, route.received + route.requestsEnded);
      // `handled` counts the finished calls by status code. etcd also counts the error of a unary call as a message.
      const sent = route.kind === "unary" ? route.handled.reduce((sum, count) => sum + count, 0) : route.sent;
      addDelta(`${route.path} sent`, method.sent, sent);
      route.handled.forEach((count, code) => {
        const cell = method.handled[code];
        if (cell !== undefined) addDelta(`${route.path} ${code}`, cell, count);
      });
    }
  };
}
