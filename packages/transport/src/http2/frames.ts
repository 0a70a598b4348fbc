// Handles the frames that a client sends. `connection.guard` rate-limits stream resets and idle frames, which carry no
// request data. A follow-up is a frame that may be a reaction to the server's output, and counts as idle only in
// excess.
import type { Connection } from "./connection.js";
import { checkFrame } from "./frame-rules.js";
import { onContinuation, onHeaders } from "./header-frames.js";
import { ConnectionError, ErrorCode, Flag, FrameType, LimitError, windowMax } from "./protocol.js";
import { onSettings } from "./settings.js";
import { endOfBody, resetForPeerError, type Stream } from "./stream.js";

/** Reads the whole frame at `bytes[at]`, whose payload has `length` bytes. @throws ConnectionError, HpackError */
export function onFrame(connection: Connection, bytes: Buffer, at: number, length: number): void {
  const type = bytes[at + 3] as number;
  const flags = bytes[at + 4] as number;
  const id =
    (((bytes[at + 5] as number) & 0x7f) << 24) |
    ((bytes[at + 6] as number) << 16) |
    ((bytes[at + 7] as number) << 8) |
    (bytes[at + 8] as number);
  const start = at + 9;
  if (!connection.hasSettings && type !== FrameType.SETTINGS) {
    throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, "settings must come first");
  }
  checkFrame(type, flags, id, length, connection.block?.id);
  if (type === FrameType.DATA) onData(connection, bytes, start, length, flags, id);
  else if (type === FrameType.HEADERS) onHeaders(connection, bytes, start, length, flags, id);
  else onOtherFrame(connection, bytes, start, length, type, flags, id);
}

function onOtherFrame(
  connection: Connection,
  bytes: Buffer,
  start: number,
  length: number,
  type: number,
  flags: number,
  id: number,
): void {
  switch (type) {
    case FrameType.WINDOW_UPDATE:
      return onWindowUpdate(connection, bytes, start, id);
    case FrameType.RST_STREAM:
      return onReset(connection, id);
    case FrameType.CONTINUATION:
      return onContinuation(connection, bytes, start, length, flags, id);
    case FrameType.SETTINGS:
      return onSettings(connection, bytes, start, length, flags);
    case FrameType.PING:
      return onPing(connection, bytes, start, flags);
    case FrameType.PRIORITY:
      return connection.guard.countFollowUp(connection.nowMs);
    case FrameType.GOAWAY:
      return connection.guard.countIdleFrame(connection.nowMs); // The client closes once its streams have ended.
    case FrameType.PUSH_PROMISE:
      throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, "push promise from a client");
    default:
      connection.guard.countIdleFrame(connection.nowMs);
  }
}

function onData(connection: Connection, bytes: Buffer, start: number, length: number, flags: number, id: number): void {
  connection.countReceived(length);
  const stream = connection.streams.get(id);
  if (stream === undefined || stream.isRemoteClosed) return onStrayData(connection, stream, id, length);
  let from = start;
  let to = start + length;
  if ((flags & Flag.PADDED) !== 0) {
    const padding = length === 0 ? 0 : (bytes[start] as number);
    if (padding >= length) throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, "padding longer than the frame");
    from = start + 1;
    to -= padding;
  }
  stream.receiveWindow -= length;
  if (stream.receiveWindow < 0) return resetForPeerError(stream, ErrorCode.FLOW_CONTROL_ERROR);
  const isLast = (flags & Flag.END_STREAM) !== 0;
  if (to > from) connection.guard.onDataReceived();
  else if (!isLast) connection.guard.countIdleFrame(connection.nowMs);
  if (length > to - from) stream.consumed(length - (to - from));
  stream.receivedBytes += to - from;
  if (stream.contentLength >= 0 && isLengthWrong(stream, isLast))
    return resetForPeerError(stream, ErrorCode.PROTOCOL_ERROR);
  if (isLast) stream.isRemoteClosed = true;
  const { consumer } = stream;
  if (consumer === undefined) return;
  if (to > from) consumer.onData(bytes, from, to);
  if (isLast) endOfBody(stream);
}

function isLengthWrong(stream: Stream, isLast: boolean): boolean {
  return isLast ? stream.receivedBytes !== stream.contentLength : stream.receivedBytes > stream.contentLength;
}

/**
 * Handles DATA for a stream that is not open. Frames that were in flight when the server reset the stream are dropped.
 * The caller has already counted them against the connection's window.
 */
function onStrayData(connection: Connection, stream: Stream | undefined, id: number, length: number): void {
  if (isIdle(connection, id)) throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, "data of an idle stream");
  if (length === 0) connection.guard.countFollowUp(connection.nowMs);
  if (connection.guard.wasResetLocally(id) || id > connection.goawayId) return;
  connection.guard.countReset(connection.nowMs);
  if (stream !== undefined) stream.reset(ErrorCode.STREAM_CLOSED);
  else connection.writeReset(id, ErrorCode.STREAM_CLOSED);
}

/** A stream that no HEADERS has opened. Even ids would be the server's, which opens none. */
function isIdle(connection: Connection, id: number): boolean {
  return id > connection.lastStreamId || (id & 1) === 0;
}

function onReset(connection: Connection, id: number): void {
  if (isIdle(connection, id)) throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, "reset of an idle stream");
  connection.engine.counts.resetsByPeer++;
  const stream = connection.streams.get(id);
  if (stream === undefined) {
    connection.guard.countFollowUp(connection.nowMs); // It crossed our response, so it does not count as a reset.
    return;
  }
  const isOrdinary = stream.areHeadersSent || stream.consumer?.isCancelOrdinary?.(connection.nowMs) === true;
  if (!isOrdinary) connection.guard.countReset(connection.nowMs);
  stream.drop();
}

function onPing(connection: Connection, bytes: Buffer, start: number, flags: number): void {
  const isAck = (flags & Flag.ACK) !== 0;
  if (isAck || !connection.keepAlive.hasSentSinceLastPing) connection.guard.countIdleFrame(connection.nowMs);
  if (isAck) {
    if (connection.keepAlive.onPingAck(bytes[start] as number)) connection.confirmDrain();
    return;
  }
  if (connection.bandwidthPing.tryDelay(bytes, start, connection.nowMs)) connection.scheduleTimer();
  else connection.output.frame(FrameType.PING, Flag.ACK, 0, bytes.subarray(start, start + 8));
  connection.scheduleFlush();
  if (connection.keepAlive.isPingTooMany(connection.nowMs)) {
    throw new LimitError("keepAliveMinPingMs", "too_many_pings");
  }
}

/**
 * A smaller window increment counts towards the limit on idle frames, unless it can be a reaction to a small response.
 */
const smallIncrement = 64;

function onWindowUpdate(connection: Connection, bytes: Buffer, start: number, id: number): void {
  const increment = bytes.readUInt32BE(start) & 0x7fffffff;
  if (increment < smallIncrement) connection.guard.countFollowUp(connection.nowMs);
  if (id === 0) {
    if (increment === 0) throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, "window update of zero");
    connection.sendWindow += increment;
    if (connection.sendWindow > windowMax)
      throw new ConnectionError(ErrorCode.FLOW_CONTROL_ERROR, "connection window too large");
    connection.pumpWaiting();
    return;
  }
  if (isIdle(connection, id)) throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, "window update of an idle stream");
  const stream = connection.streams.get(id);
  if (stream === undefined) return; // The stream ended while this frame was in flight.
  if (increment === 0) return resetForPeerError(stream, ErrorCode.PROTOCOL_ERROR);
  stream.sendWindow += increment;
  if (stream.sendWindow > windowMax) return resetForPeerError(stream, ErrorCode.FLOW_CONTROL_ERROR);
  connection.pump(stream);
}
