import { checkBytes } from "@quorate/common";
import { checkArray } from "@quorate/common/internal";
import { Flag, FrameType, frameHeaderBytes } from "../http2/protocol.js";
import type { Stream } from "../http2/stream.js";

const prefixBytes = 5;

/** Bytes of all parts together. */
export function lengthOf(parts: readonly Uint8Array[]): number {
  let length = 0;
  for (let i = 0; i < parts.length; i++) length += (parts[i] as Uint8Array).length;
  return length;
}

/** Refuses a message that is not bytes, before any of it is written. A string would be sent as zeros. */
export function checkParts(parts: readonly Uint8Array[]): void {
  checkArray(parts, "the parts of a message");
  for (let i = 0; i < parts.length; i++) checkBytes(parts[i], "a message");
}

/**
 * Whether a message of `length` bytes can be sent now as one DATA frame. A pending HPACK table size update
 * (`isResized`) rules that out, because `writeResponse` would omit it.
 */
function fits(stream: Stream, length: number): boolean {
  const host = stream.connection;
  const size = length + prefixBytes;
  return (
    stream.queuedBytes === 0 &&
    size <= stream.sendWindow &&
    size <= host.sendWindow &&
    size <= host.peerFrameBytes &&
    !host.responseBlocks.isResized &&
    host.output.backlog < host.engine.limits.socketHighWaterBytes
  );
}

/** Writes a message as one DATA frame at the reserved offset `start` of the output. @returns the offset after it. */
function writeFrame(stream: Stream, start: number, length: number, parts: readonly Uint8Array[]): number {
  const { output } = stream.connection;
  let at = output.frameHeader(start, length + prefixBytes, FrameType.DATA, 0, stream.id);
  const { buffer } = output;
  buffer[at] = 0;
  buffer[at + 1] = length >>> 24;
  buffer[at + 2] = length >>> 16;
  buffer[at + 3] = length >>> 8;
  buffer[at + 4] = length;
  at += prefixBytes;
  for (let i = 0; i < parts.length; i++) {
    const part = parts[i] as Uint8Array;
    copyInto(buffer, at, part);
    at += part.length;
  }
  stream.sendWindow -= length + prefixBytes;
  stream.connection.sendWindow -= length + prefixBytes;
  // The client may react to this frame, as with a WINDOW_UPDATE, without that counting as a flood.
  stream.connection.guard.expectFollowUp();
  return at;
}

/** For short chunks, a loop is faster than the native call of `set`. */
function copyInto(target: Buffer, at: number, source: Uint8Array): void {
  const { length } = source;
  if (length > 48) target.set(source, at);
  else for (let i = 0; i < length; i++) target[at + i] = source[i] as number;
}

/**
 * Queues one message, its parts in a row, and sends what can be sent.
 * @returns false when more than the stream's high-water mark waits.
 */
export function writeMessage(stream: Stream, parts: readonly Uint8Array[]): boolean {
  if (stream.isLocalClosed) return true;
  const length = lengthOf(parts);
  if (fits(stream, length)) {
    const start = stream.connection.output.reserve(frameHeaderBytes + prefixBytes + length);
    writeFrame(stream, start, length, parts);
    stream.connection.onResponseFrameWritten();
    return true;
  }
  writePrefix(stream, length);
  for (const part of parts) stream.write(part);
  return stream.push();
}

/** Queues gRPC's length prefix for a message of `length` bytes. */
export function writePrefix(stream: Stream, length: number): void {
  const prefix = Buffer.allocUnsafe(prefixBytes);
  prefix[0] = 0;
  prefix.writeUInt32BE(length, 1);
  stream.write(prefix);
}

/**
 * Writes a successful unary response: headers (unless already sent), one message and trailers. In the common case all
 * three frames go into one reservation of the output buffer.
 */
export function writeResponse(stream: Stream, parts: readonly Uint8Array[]): void {
  const length = lengthOf(parts);
  if (stream.areHeadersSent || !fits(stream, length)) {
    stream.sendGrpcHeaders();
    writeMessage(stream, parts);
    stream.endOk();
    return;
  }
  const host = stream.connection;
  // The pre-encoded headers and trailers change once HPACK has indexed their fields, so each write is reported.
  const { responseBlocks, output } = host;
  const { head } = responseBlocks;
  responseBlocks.headWritten();
  const { trailers } = responseBlocks;
  const start = output.reserve(3 * frameHeaderBytes + head.length + prefixBytes + length + trailers.length);
  let at = output.frameHeader(start, head.length, FrameType.HEADERS, Flag.END_HEADERS, stream.id);
  copyInto(output.buffer, at, head);
  at = writeFrame(stream, at + head.length, length, parts);
  at = output.frameHeader(at, trailers.length, FrameType.HEADERS, Flag.END_HEADERS | Flag.END_STREAM, stream.id);
  copyInto(output.buffer, at, trailers);
  responseBlocks.trailersWritten();
  stream.areHeadersSent = true;
  host.onResponseFrameWritten();
  stream.closeLocal();
}
