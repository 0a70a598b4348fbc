// Exports for the other packages of this repository. They can change in any release.
export { originalMessage } from "./deadline.js";
export { probeEndpoint } from "./endpoint-probe.js";
export { type Endpoint, parseEndpoint, socketAddressOf, splitEndpoints, redactUserinfo } from "./endpoint.js";
export { createGrpcTransport } from "./grpc/grpc-transport.js";
export { effectOf } from "./method-effects.js";
export { Namespace } from "./namespace/namespace.js";
export { type KeyRewriter, namespacedCalls } from "./namespace/namespaced-calls.js";
export { StatusCode, statusName } from "./status-code.js";
export type {
  CallFailure,
  CallSettings,
  DuplexStream,
  ReadStream,
  StreamHandlers,
  Transport,
  UnaryOutcome,
} from "./transport.js";
export { resumeHeader } from "./watch/visible-breaks.js";
