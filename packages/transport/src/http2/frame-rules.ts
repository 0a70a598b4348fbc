// What RFC 9113 demands of a frame, whoever sends it. The server and the client both check every frame here.
import { ConnectionError, defaultFrameBytes, ErrorCode, Flag, FrameType, Setting, windowMax } from "./protocol.js";

const malformed = (reason: string): ConnectionError => new ConnectionError(ErrorCode.PROTOCOL_ERROR, reason);
const wrongSize = (reason: string): ConnectionError => new ConnectionError(ErrorCode.FRAME_SIZE_ERROR, reason);

/**
 * Checks the header of a frame.
 * @param blockId the stream whose header block is incomplete, if there is one.
 * @throws ConnectionError
 */
export function checkFrame(type: number, flags: number, id: number, length: number, blockId: number | undefined): void {
  if (blockId !== undefined && type !== FrameType.CONTINUATION) throw malformed("frame inside a header block");
  switch (type) {
    case FrameType.DATA:
      if (id === 0) throw malformed("data of stream 0");
      return;
    case FrameType.HEADERS:
      // Even IDs belong to pushed streams, which neither side permits.
      if ((id & 1) === 0) throw malformed("headers of a stream that no client opens");
      if ((flags & Flag.PADDED) !== 0 && length === 0) throw wrongSize("padded headers without length");
      return;
    case FrameType.CONTINUATION:
      if (id !== blockId) throw malformed("continuation of nothing");
      return;
    case FrameType.WINDOW_UPDATE:
      if (length !== 4) throw wrongSize("window update of a wrong size");
      return;
    case FrameType.RST_STREAM:
      if (id === 0) throw malformed("reset of stream 0");
      if (length !== 4) throw wrongSize("reset of a wrong size");
      return;
    case FrameType.SETTINGS:
      if (id !== 0) throw malformed("settings of a stream");
      if ((flags & Flag.ACK) !== 0 && length !== 0) throw wrongSize("settings acknowledgement with content");
      if (length % 6 !== 0) throw wrongSize("settings of a wrong size");
      return;
    case FrameType.PING:
      if (id !== 0) throw malformed("ping of a stream");
      if (length !== 8) throw wrongSize("ping of a wrong size");
      return;
    case FrameType.PRIORITY:
      if (id === 0) throw malformed("priority of stream 0");
      if (length !== 5) throw wrongSize("priority of a wrong size");
      return;
    case FrameType.GOAWAY:
      if (id !== 0) throw malformed("goaway of a stream");
      if (length < 8) throw wrongSize("goaway of a wrong size");
  }
}

/** Checks one entry of a SETTINGS frame. @throws ConnectionError */
export function checkSetting(name: number, value: number): void {
  if (name === Setting.ENABLE_PUSH && value > 1) throw malformed("push is neither on nor off");
  if (name === Setting.MAX_FRAME_SIZE && (value < defaultFrameBytes || value > 16_777_215)) {
    throw malformed("frame size out of range");
  }
  if (name === Setting.INITIAL_WINDOW_SIZE && value > windowMax) {
    throw new ConnectionError(ErrorCode.FLOW_CONTROL_ERROR, "initial window too large");
  }
}
