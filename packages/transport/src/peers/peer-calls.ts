import { type MemberId, PeerError, type PeerFault } from "@quorate/common";
import type { CallChannel } from "../calls/call-channel.js";
import type { CallFailure, CallRequest, StreamRequest } from "../calls/call-outcome.js";
import type { CallStream, CallStreamEvents } from "../calls/streaming-client-call.js";
import type { ServerCall, StreamCall, UnaryCall } from "../grpc/call.js";
import { Code } from "../grpc/status.js";

/**
 * An incoming peer call. It arrives on the caller's connection, or on a reverse stream, which this member has opened so
 * that a peer that cannot connect can still call it (see `ReverseCalls`).
 */
export type IncomingCall = Pick<ServerCall, "metadata" | "peer" | "fail" | "onCancel">;
export type IncomingUnary = IncomingCall & Pick<UnaryCall, "reply">;
export type IncomingStream = IncomingCall &
  Pick<StreamCall, "send" | "end" | "onMessage" | "onHalfClose" | "pauseReading" | "resumeReading">;
export type OutgoingStream = Pick<CallStream, "end" | "cancel"> & { write(message: Uint8Array): void };

/** Opens streams to a peer. `close` closes the connection unless it is shared. */
export type StreamClient = Readonly<{
  stream(request: StreamRequest, events: CallStreamEvents): OutgoingStream;
  close(): void;
}>;

/** Wraps a shared connection, so that `close` leaves it open. */
export function sharedStreamClient(client: Pick<StreamClient, "stream">): StreamClient {
  return { stream: (request, events) => client.stream(request, events), close: () => {} };
}

/** Makes a unary call to a peer. Rejects with a PeerError "peer/unreachable", "peer/timeout" or "peer/refused". */
export async function callPeer(
  { client, member }: { client: Pick<CallChannel, "call">; member: MemberId },
  request: Omit<CallRequest, "signal">,
): Promise<Uint8Array> {
  const outcome = await client.call({ ...request, signal: undefined });
  if (outcome.kind === "answer") return outcome.message;
  throw new PeerError(faultOf(member, outcome.failure));
}

function faultOf(member: MemberId, { status, message }: CallFailure): PeerFault {
  // ABORTED means that the peer's handler rejected the request. All other codes are transport failures.
  if (status === Code.Aborted) return { code: "peer/refused", member, reason: message };
  if (status === Code.DeadlineExceeded) return { code: "peer/timeout", member };
  return { code: "peer/unreachable", member, reason: message };
}
