import { HealthCheckRequest, HealthCheckResponse, HealthCheckResponse_ServingStatus as Serving } from "@quorate/proto";
import { Code, type GrpcServices, type StreamCall } from "@quorate/transport";
import { decodeRequest } from "./front.js";

const service = "/grpc.health.v1.Health/";

/** Why a client port is open: the member has joined its cluster, or has started without a quorum. */
export type Readiness = "ready" | "no-quorum";

/**
 * The standard health service. Only the service with the empty name is known, and it serves from
 * the moment the member is ready until it stops.
 * @see gRPC Health Checking Protocol.
 */
export class HealthService {
  readonly #watchers = new Set<StreamCall>();
  #state: Readiness | "stopped" = "ready";

  register(services: GrpcServices): void {
    services.unary(`${service}Check`, (call, message) => {
      const request = decodeRequest(call, HealthCheckRequest, message);
      if (request === undefined) return;
      if (request.service !== "") return call.fail({ code: Code.NotFound, message: "unknown service" });
      call.reply(this.#answer());
    });
    services.serverStream(`${service}Watch`, (call, message) => {
      const request = decodeRequest(call, HealthCheckRequest, message);
      if (request === undefined) return;
      if (request.service !== "") {
        call.send(HealthCheckResponse.encode({ status: Serving.SERVICE_UNKNOWN }));
        return;
      }
      this.#watchers.add(call);
      call.onCancel(() => this.#watchers.delete(call));
      call.send(this.#answer());
    });
  }

  report(readiness: Readiness): void {
    if (this.#state === "stopped" || this.#state === readiness) return;
    this.#state = readiness;
    for (const call of this.#watchers) if (!call.isOver) call.send(this.#answer());
  }

  /** Says from now on that calls are not taken. */
  stop(): void {
    if (this.#state === "stopped") return;
    this.#state = "stopped";
    for (const call of this.#watchers) {
      if (call.isOver) continue;
      call.send(this.#answer());
      call.end();
    }
  }

  #answer(): Uint8Array {
    return HealthCheckResponse.encode({ status: this.#state === "ready" ? Serving.SERVING : Serving.NOT_SERVING });
  }
}
