import { checkInteger } from "@quorate/common";
import type { Code } from "../grpc/status.js";

/** A failed call. A handler throws it to choose the status and the message that the client receives. */
export class GrpcError extends Error {
  override readonly name = "GrpcError";
  readonly code = "transport/call-failed";
  /** The gRPC status, such as `Code.NotFound`. It is never `Code.OK`. */
  readonly status: Code;

  constructor(status: Code, message: string, options?: ErrorOptions) {
    super(message, options);
    checkInteger(status, "status", 1);
    this.status = status;
  }
}
