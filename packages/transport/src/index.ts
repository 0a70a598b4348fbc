export { type CallChannel, type CallChannelOptions, createCallChannel } from "./calls/call-channel.js";
export type {
  CallKind,
  Interceptor,
  ServerStreamHandler,
  StreamCall,
  StreamHandler,
  UnaryCall,
  UnaryHandler,
} from "./grpc/call.js";
// Calls to gRPC methods from inside the process. `LocalOrigin` is the caller's identity, metadata and timeout.
export {
  type LocalCall,
  LocalCaller,
  type LocalCallerOptions,
  type LocalCallerPorts,
  type LocalOrigin,
  type LocalReplies,
} from "./grpc/local-call.js";
export { Metadata, type MetadataValue } from "./grpc/metadata.js";
// A `Route` is a registered method with its counters.
export { GrpcServices, type Route } from "./grpc/registry.js";
export { Code, type Status } from "./grpc/status.js";
export type { HttpHandler } from "./http/http-handler.js";
export type { PeerInfo } from "./http2/engine.js";
export type { Limits } from "./limits.js";
export type { ListenAddress } from "./listener/bind.js";
// A gate lets the embedding program refuse connections for which it has no memory.
export type { ConnectionGate, ConnectionPermit } from "./listener/connection-gate.js";
// A limit on open connections that several listeners can share, and its settings.
export { ConnectionRoom, type RoomSize } from "./listener/connection-room.js";
export { createListener, type Listener, type ListenerOptions, type ListenerPorts } from "./listener/listener.js";
export { systemPorts } from "./listener/system-ports.js";
export type { TlsOptions } from "./listener/tls.js";
export type { PeerTls } from "./peers/peer-client.js";
export { type PeerLimits, peerLimitsFor, peerListenerLimits } from "./peers/peer-limits.js";
export {
  createPeerNetwork,
  type GrpcPeerNetwork,
  type PeerNetworkOptions,
  type PeerNetworkPorts,
} from "./peers/peer-network.js";
// rafthttp is etcd's peer protocol. `RafthttpOwner` is the interface of the member that uses it.
export type { RafthttpOwner } from "./rafthttp/link-host.js";
export { loadRafthttp } from "./rafthttp/load-rafthttp.js";
export type { Rafthttp } from "./rafthttp/rafthttp.js";
export { createGrpcClient, type GrpcClient, type GrpcClientOptions } from "./typed/client.js";
export type { GrpcCallOptions } from "./typed/client-call.js";
export { GrpcError } from "./typed/grpc-error.js";
export { type GrpcMethod, jsonMethod } from "./typed/method.js";
export type { GrpcContext, GrpcInterceptor } from "./typed/context.js";
export { addService, protoService, type ServiceHandlers, type ServiceMethod, withKind } from "./typed/service.js";
export { createGrpcServer, type GrpcServer, type GrpcServerOptions } from "./typed/server.js";
