import type { MemberId } from "@quorate/common";
import { HealthCheckRequest, HealthCheckResponse } from "@quorate/proto";
import type { faulty } from "./faulty-cluster.js";

type Harness = Awaited<ReturnType<typeof faulty>>["harness"];

/** Watches a service name of gRPC's health service. @returns a function that takes the statuses received since its last call. */
export function watchHealth(harness: Harness, at: MemberId, service: string): () => number[] {
  const stream = harness.stream(at, "/grpc.health.v1.Health/Watch", HealthCheckRequest.encode({ service }));
  return () => stream.take().map((message) => HealthCheckResponse.decode(message).status);
}
