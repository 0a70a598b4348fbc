import { type MemberId, PeerError, type PeerFault } from "@quorate/common";
import type { CallChannel } from "../calls/call-channel.js";
import type { CallFailure, CallRequest, StreamRequest } from "../calls/call-outcome.js";
import type { CallStream, CallStreamEvents } from "../calls/running-stream.js";
import type { CallEnd, StreamCall, UnaryCall } from "../grpc/call.js";
import { Code } from "../grpc/status.js";

/** What peers use of a call, whether it has come on a connection of the caller or on a reverse stream. */
export type IncomingCall = Pick<CallEnd, "metadata" | "peer" | "fail" | "onCancel">;
export type IncomingUnary = IncomingCall & Pick<UnaryCall, "reply">;
export type IncomingStream = IncomingCall &
  Pick<StreamCall, "send" | "end" | "onMessage" | "onHalfClose" | "pauseReading" | "resumeReading">;
export type OutgoingStream = Pick<CallStream, "end" | "cancel"> & { write(message: Uint8Array): void };

/** A way to begin streams. `close` ends its connection, unless that is shared. */
export type StreamClient = Readonly<{
  stream(request: StreamRequest, events: CallStreamEvents): OutgoingStream;
  close(): void;
}>;

/** Streams on a connection that belongs to somebody else. */
export function borrowed(client: Pick<StreamClient, "stream">): StreamClient {
  return { stream: (request, events) => client.stream(request, events), close: () => {} };
}

/** Asks a peer something. @throws PeerError "peer/unreachable", "peer/timeout", "peer/refused" (a rejected promise). */
export async function callPeer(
  { client, member }: { client: Pick<CallChannel, "call">; member: MemberId },
  request: Omit<CallRequest, "signal">,
): Promise<Uint8Array> {
  const outcome = await client.call({ ...request, signal: undefined });
  if (outcome.kind === "answer") return outcome.message;
  throw new PeerError(faultOf(member, outcome.failure));
}

function faultOf(member: MemberId, { status, message }: CallFailure): PeerFault {
  // The code for "the other side answered, and the answer is no": all others are about the way there.
  if (status === Code.Aborted) return { code: "peer/refused", member, reason: message };
  if (status === Code.DeadlineExceeded) return { code: "peer/timeout", member };
  return { code: "peer/unreachable", member, reason: message };
}
