export {
  type GrpcInterceptor,
  addService,
  protoService,
  type ServiceHandlers,
  type ServiceMethod,
  withKind,
} from "@quorate/transport";
export {
  type ConnectionGate,
  type ConnectionPermit,
} from "@quorate/transport";
