// Handles a client's SETTINGS. `connection.guard` rate-limits idle frames, which carry no request data. A follow-up is
// a frame that may be a reaction to the server's output, and counts as idle only in excess.
import type { Connection } from "./connection.js";
import { checkSetting } from "./frame-rules.js";
import { ConnectionError, ErrorCode, Flag, FrameType, Setting, windowMax } from "./protocol.js";

/** A SETTINGS frame of the peer. @throws ConnectionError */
export function onSettings(connection: Connection, bytes: Buffer, start: number, length: number, flags: number): void {
  if ((flags & Flag.ACK) !== 0) {
    connection.guard.countFollowUp(connection.nowMs);
    return;
  }
  if (connection.hasSettings) connection.guard.countIdleFrame(connection.nowMs);
  connection.hasSettings = true;
  let window = connection.peerInitialWindow;
  for (let at = start; at < start + length; at += 6) {
    const name = bytes.readUInt16BE(at);
    const value = bytes.readUInt32BE(at + 2);
    checkSetting(name, value);
    if (name === Setting.INITIAL_WINDOW_SIZE) window = value;
    else apply(connection, name, value);
  }
  const isWider = window > connection.peerInitialWindow;
  if (window !== connection.peerInitialWindow) setInitialWindow(connection, window);
  connection.output.frame(FrameType.SETTINGS, Flag.ACK, 0, Buffer.alloc(0));
  connection.scheduleFlush();
  if (isWider) for (const stream of [...connection.streams.values()]) connection.pump(stream);
}

function apply(connection: Connection, name: number, value: number): void {
  switch (name) {
    case Setting.HEADER_TABLE_SIZE:
      connection.responseBlocks.resize(value);
      return;
    case Setting.MAX_FRAME_SIZE:
      connection.peerFrameBytes = Math.min(value, 65_536 - 9); // a frame fits an output buffer
      return;
    default: // the rest does not concern a server that sends no pushes and short header lists
  }
}

/**
 * Changes the send window of open streams too, which may make it negative (RFC 9113 section 6.9.2). This runs once
 * for each frame, however often the frame repeats the setting. It is rate-limited by the number of streams that it
 * touches, because nothing else makes so little input cost so much work.
 */
function setInitialWindow(connection: Connection, value: number): void {
  connection.guard.countFollowUp(connection.nowMs, connection.streams.size / streamsPerIdleFrame);
  const change = value - connection.peerInitialWindow;
  connection.peerInitialWindow = value;
  for (const stream of connection.streams.values()) {
    stream.sendWindow += change;
    if (stream.sendWindow > windowMax)
      throw new ConnectionError(ErrorCode.FLOW_CONTROL_ERROR, "stream window too large");
  }
}

/** Updating the windows of this many streams counts as one idle frame. */
const streamsPerIdleFrame = 64;
