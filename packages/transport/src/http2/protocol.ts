import type { Limits } from "../limits.js";

/** Numbers of RFC 9113. */
export const FrameType = {
  DATA: 0,
  HEADERS: 1,
  PRIORITY: 2,
  RST_STREAM: 3,
  SETTINGS: 4,
  PUSH_PROMISE: 5,
  PING: 6,
  GOAWAY: 7,
  WINDOW_UPDATE: 8,
  CONTINUATION: 9,
} as const;

export const Flag = { END_STREAM: 0x1, ACK: 0x1, END_HEADERS: 0x4, PADDED: 0x8, PRIORITY: 0x20 } as const;

export const ErrorCode = {
  NO_ERROR: 0,
  PROTOCOL_ERROR: 1,
  INTERNAL_ERROR: 2,
  FLOW_CONTROL_ERROR: 3,
  SETTINGS_TIMEOUT: 4,
  STREAM_CLOSED: 5,
  FRAME_SIZE_ERROR: 6,
  REFUSED_STREAM: 7,
  CANCEL: 8,
  COMPRESSION_ERROR: 9,
  CONNECT_ERROR: 10,
  ENHANCE_YOUR_CALM: 11,
  INADEQUATE_SECURITY: 12,
  HTTP_1_1_REQUIRED: 13,
} as const;

export const Setting = {
  HEADER_TABLE_SIZE: 1,
  ENABLE_PUSH: 2,
  MAX_CONCURRENT_STREAMS: 3,
  INITIAL_WINDOW_SIZE: 4,
  MAX_FRAME_SIZE: 5,
  MAX_HEADER_LIST_SIZE: 6,
} as const;

/** What a client sends first. */
export const clientPreface: Buffer = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "latin1");
export const frameHeaderBytes = 9;
/** Windows and window sizes end here (RFC 9113 section 6.9.1). */
export const windowMax: number = 2 ** 31 - 1;
export const streamIdMax: number = 2 ** 31 - 1;
/** The window and maximum frame size that apply until SETTINGS change them. */
export const defaultWindow = 65_535;
export const defaultFrameBytes = 16_384;

/** Ends the connection with GOAWAY. Thrown while a frame is read, caught where the read began. */
export class ConnectionError extends Error {
  override readonly name = "ConnectionError";
  readonly code: number;

  /** `reason` goes out as debug data of the GOAWAY. */
  constructor(code: number, reason: string) {
    super(reason);
    this.code = code;
  }
}

/** Ends the connection with ENHANCE_YOUR_CALM because it has exceeded a limit. */
export class LimitError extends ConnectionError {
  readonly limit: keyof Limits;

  constructor(limit: keyof Limits, reason: string) {
    super(ErrorCode.ENHANCE_YOUR_CALM, reason);
    this.limit = limit;
  }
}
