import { grpcCodes } from "./grpc-codes.js";

/**
 * Attributes of gRPC spans: those of OpenTelemetry's current RPC conventions, and the deprecated ones beside them.
 *
 * `rpc.method` and `error.type` exist in both with different values. They keep their earlier values unless
 * `OTEL_SEMCONV_STABILITY_OPT_IN` lists `rpc` or `rpc/dup`, which is how the conventions ask instrumentations to migrate.
 */
export class RpcConventions {
  readonly #isOptedIn: boolean;

  constructor(environment: Readonly<Record<string, string | undefined>>) {
    this.#isOptedIn = /(^|,)\s*rpc(\/dup)?\s*(,|$)/.test(environment.OTEL_SEMCONV_STABILITY_OPT_IN ?? "");
  }

  /** The span attributes that identify the called method. */
  call(service: string, method: string): Record<string, string> {
    return {
      "rpc.system.name": "grpc",
      "rpc.method": this.#isOptedIn ? `${service}/${method}` : method,
      "rpc.system": "grpc",
      "rpc.service": service,
    };
  }

  /** The span attributes for a call's gRPC status code. */
  status(code: number): Record<string, string | number> {
    return { "rpc.status_code": canonicalNameOf(code), "rpc.grpc.status_code": code };
  }

  errorType(code: number): string {
    return this.#isOptedIn ? canonicalNameOf(code) : goNameOf(code);
  }
}

/** In order of their codes, such as `NotFound`. */
const goNames = Object.keys(grpcCodes);

function goNameOf(code: number): string {
  return goNames[code] ?? String(code);
}

/** As the gRPC specification spells it, such as `NOT_FOUND`. */
function canonicalNameOf(code: number): string {
  if (code === grpcCodes.Canceled) return "CANCELLED";
  return goNameOf(code)
    .replace(/([a-z])([A-Z])/g, "$1_$2")
    .toUpperCase();
}
