// Exports for the other packages of this repository. They can change in any release.
export type { CallOutcome } from "./calls/call-outcome.js";
export { type DialTarget, httpGet } from "./calls/http-get.js";
export { type ClientTls, openSocket } from "./calls/open-socket.js";
export type { CallStream } from "./calls/streaming-client-call.js";
export type { ServerCall, CallInfo } from "./grpc/call.js";
export { emptyMetadata } from "./grpc/metadata.js";
export type { BodyReader, HeaderPairs, HttpCall, HttpCalls } from "./http/http-call.js";
export type { HttpInfo } from "./http/http-handler.js";
export { defaultLimits } from "./limits.js";
export { bindHost, boundAddress, listenOn } from "./listener/bind.js";
export type { ListenerScheduler } from "./listener/scheduled-input.js";
export { peerTarget } from "./peers/peer-client.js";
export type { PeerNetworkStats } from "./peers/peer-network.js";
// These types belong to rafthttp, etcd's peer protocol.
export type { AppendFrame } from "./rafthttp/append-frames.js";
export type { MessageSource } from "./rafthttp/link-host.js";
