export { type CallChannel, type CallChannelOptions, createCallChannel } from "./calls/call-channel.js";
export type { CallPings } from "./calls/call-connection.js";
export type { CallFailure, CallOutcome, CallRequest, StreamRequest } from "./calls/call-outcome.js";
export { type DialTarget, httpGet } from "./calls/http-get.js";
export type { LostConnection } from "./calls/lost-connection.js";
export { type ClientTls, openSocket, type SocketPlace } from "./calls/open-socket.js";
export type { CallStream, CallStreamEvents } from "./calls/running-stream.js";
export type {
  CallEnd,
  CallInfo,
  CallKind,
  Interceptor,
  ServerStreamHandler,
  StreamCall,
  StreamHandler,
  UnaryCall,
  UnaryHandler,
} from "./grpc/call.js";
export {
  type LocalCall,
  LocalCaller,
  type LocalCallerOptions,
  type LocalCallerPorts,
  type LocalOrigin,
  type LocalReplies,
} from "./grpc/local-call.js";
export { emptyMetadata, Metadata, type MetadataValue } from "./grpc/metadata.js";
export { GrpcServices, type Route } from "./grpc/registry.js";
export { Code, type Status } from "./grpc/status.js";
export { parseTimeout, type Timeout } from "./grpc/timeout.js";
export type { BodyReader, HeaderPairs, HttpCall, HttpCallHandler, HttpCalls } from "./http/http-call.js";
export type { HttpHandler, HttpInfo } from "./http/http-handler.js";
export type { PeerInfo } from "./http2/engine.js";
export { defaultLimits, type Limits } from "./limits.js";
export { bindHost, boundAddress, type ListenAddress, listenOn } from "./listener/bind.js";
export type { ConnectionGate, ConnectionPermit } from "./listener/connection-gate.js";
export { ConnectionRoom, type RoomSize } from "./listener/connection-room.js";
export {
  createListener,
  type Listener,
  type ListenerOptions,
  type ListenerPorts,
  type ListenerStats,
} from "./listener/listener.js";
export type { ListenerScheduler } from "./listener/scheduled-input.js";
export { systemPorts } from "./listener/system-ports.js";
export type { TlsOptions } from "./listener/tls.js";
export { type PeerTls, peerTarget } from "./peers/peer-client.js";
export { defaultPeerLimits, type PeerLimits, peerLimitsFor, peerListenerLimits } from "./peers/peer-limits.js";
export {
  createPeerNetwork,
  type GrpcPeerNetwork,
  type PeerNetworkOptions,
  type PeerNetworkPorts,
  type PeerNetworkStats,
} from "./peers/peer-network.js";
export type { AppendFrame } from "./rafthttp/append-frames.js";
export type { MessageWay, RafthttpOwner } from "./rafthttp/link-host.js";
export { loadRafthttp } from "./rafthttp/load-rafthttp.js";
export type { Rafthttp } from "./rafthttp/rafthttp.js";
export { createGrpcClient, type GrpcClient, type GrpcClientOptions } from "./typed/client.js";
export type { GrpcCallOptions } from "./typed/client-call.js";
export { GrpcError } from "./typed/grpc-error.js";
export { type GrpcMethod, jsonMethod } from "./typed/method.js";
export type { GrpcContext, GrpcInterceptor } from "./typed/context.js";
export { addService, protoService, type ServiceHandlers, type ServiceMethod, withKind } from "./typed/service.js";
export { createGrpcServer, type GrpcServer, type GrpcServerOptions } from "./typed/server.js";
