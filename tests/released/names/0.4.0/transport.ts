export {
  createGrpcClient,
  type GrpcClient,
  type GrpcClientOptions,
  type GrpcCallOptions,
  GrpcError,
  type GrpcMethod,
  jsonMethod,
  type GrpcContext,
  createGrpcServer,
  type GrpcServer,
  type GrpcServerOptions,
} from "@quorate/transport";
