import {
  HealthCheckRequest,
  HealthCheckResponse,
  HealthListRequest,
  HealthListResponse,
  HealthCheckResponse_ServingStatus as Serving,
} from "@quorate/proto";
import { Code, type GrpcServices, type StreamCall } from "@quorate/transport";
import { decodeRequest } from "./api-layer.js";

export const healthPath = "/grpc.health.v1.Health/";
/** The service names that a client can pass in a health check. */
const names = { liveness: "", readiness: "readiness" } as const;

/** Why a client port is open: the member has joined its cluster and caught up, or has stopped waiting for that. */
export type Readiness = "ready" | "no-quorum";

/**
 * The standard health service. As in etcd, the empty name is `SERVING` while the member runs, because Kubernetes probes
 * liveness with it. The name `readiness` says whether the member should get requests.
 * @see gRPC Health Checking Protocol.
 */
export class HealthService {
  /** The name that each stream watches, and the status that it was last sent. */
  readonly #watchers = new Map<StreamCall, { readonly name: string; status: Serving }>();
  #isReady = false;
  #isStopped = false;

  register(services: GrpcServices): void {
    services.unary(`${healthPath}Check`, (call, message) => {
      const request = decodeRequest(call, HealthCheckRequest, message);
      if (request === undefined) return;
      const status = this.#statusOf(request.service);
      if (status === Serving.SERVICE_UNKNOWN) return call.fail({ code: Code.NotFound, message: "unknown service" });
      call.reply(HealthCheckResponse.encode({ status }));
    });
    services.unary(`${healthPath}List`, (call, message) => {
      if (decodeRequest(call, HealthListRequest, message) === undefined) return;
      const statuses = Object.values(names).map((key) => ({ key, value: { status: this.#statusOf(key) } }));
      call.reply(HealthListResponse.encode({ statuses }));
    });
    services.serverStream(`${healthPath}Watch`, (call, message) => {
      const request = decodeRequest(call, HealthCheckRequest, message);
      if (request === undefined) return;
      const status = this.#statusOf(request.service);
      this.#watchers.set(call, { name: request.service, status });
      call.onCancel(() => this.#watchers.delete(call));
      call.send(HealthCheckResponse.encode({ status }));
    });
  }

  report(isReady: boolean): void {
    if (this.#isReady === isReady) return;
    this.#isReady = isReady;
    this.#notifyWatchers();
  }

  /** Reports `NOT_SERVING` from now on, and ends the streams, which would delay the stop. */
  stop(): void {
    this.#isStopped = true;
    this.#notifyWatchers();
    for (const call of [...this.#watchers.keys()]) if (!call.isOver) call.end();
    this.#watchers.clear();
  }

  #notifyWatchers(): void {
    for (const [call, watcher] of this.#watchers) {
      const status = this.#statusOf(watcher.name);
      if (status === watcher.status || call.isOver) continue;
      watcher.status = status;
      call.send(HealthCheckResponse.encode({ status }));
    }
  }

  #statusOf(name: string): Serving {
    if (name !== names.liveness && name !== names.readiness) return Serving.SERVICE_UNKNOWN;
    return !this.#isStopped && (name === names.liveness || this.#isReady) ? Serving.SERVING : Serving.NOT_SERVING;
  }
}
