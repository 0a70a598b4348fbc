import { ConnectionError, defaultFrameBytes, ErrorCode, frameHeaderBytes } from "../http2/protocol.js";

/** Receives each frame. `payload` is a view of the read buffer. */
export type FrameHandler = (type: number, flags: number, id: number, payload: Buffer) => void;

/** The server has answered HTTP/2's preface with an HTTP/1 status line, which reads as the header of a huge frame. */
export class Http1Response extends ConnectionError {}

const emptyBuffer = Buffer.alloc(0);

/** Splits a server's byte stream into HTTP/2 frames, regardless of how reads divide it. */
export class FrameParser {
  readonly #handle: FrameHandler;
  #rest: Buffer = emptyBuffer;

  constructor(handle: FrameHandler) {
    this.#handle = handle;
  }

  /** @throws ConnectionError if a frame exceeds the maximum size. Errors from the handler propagate. */
  push(chunk: Buffer): void {
    // At most one frame is left over, so little is copied.
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    let at = 0;
    while (bytes.length - at >= frameHeaderBytes) {
      const length = bytes.readUIntBE(at, 3);
      if (length > defaultFrameBytes) {
        const Failure = bytes.toString("latin1", at, at + 7) === "HTTP/1." ? Http1Response : ConnectionError;
        throw new Failure(ErrorCode.FRAME_SIZE_ERROR, "frame too large");
      }
      const start = at + frameHeaderBytes;
      if (start + length > bytes.length) break;
      const id = bytes.readUInt32BE(at + 5) & 0x7fffffff;
      this.#handle(bytes[at + 3] ?? 0, bytes[at + 4] ?? 0, id, bytes.subarray(start, start + length));
      at = start + length;
    }
    this.#rest = at === bytes.length ? emptyBuffer : bytes.subarray(at);
  }
}
