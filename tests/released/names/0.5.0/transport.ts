export {
  type GrpcInterceptor,
  addService,
  protoService,
  type ServiceHandlers,
  type ServiceMethod,
  withKind,
} from "@quorate/transport";
export type {
  ConnectionGate,
  ConnectionPermit,
} from "@quorate/transport";
