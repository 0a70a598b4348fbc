import type { Socket } from "node:net";
import type { Clock } from "@quorate/common";
import { FrameParser } from "../calls/frame-parser.js";
import { Code } from "../grpc/status.js";
import { trailersOnlyBlock } from "../grpc/trailers.js";
import { tooManyConnections } from "../http/http1-errors.js";
import { clientPreface, ErrorCode, Flag, FrameType, frameHeaderBytes } from "../http2/protocol.js";
import type { LimitLog } from "../limit-log.js";
import type { ConnectionRoom } from "./connection-room.js";
import { type Protocol, sniff } from "./sniff.js";

/**
 * At most this many refused connections are sent a reason at once, since each holds a file descriptor meanwhile.
 * Further ones are closed immediately.
 */
const concurrentResponsesMax = 32;
/** The timeout for protocol detection, and again for the first HTTP/2 call. */
const readTimeoutMs = 500;
/** After this long the connection is closed, whatever its client does. */
const closeTimeoutMs = 2 * readTimeoutMs;

/**
 * Refuses connections above the connection limit, and reports the reason to plaintext HTTP clients. TLS connections are
 * just closed. Over HTTP/2 the reason is the status of the first call, because most gRPC clients do not show the text
 * of a GOAWAY.
 */
export class ConnectionRefuser {
  /** The connection limit. Its `refusal` is the error message for clients. */
  readonly #limit: ConnectionRoom;
  readonly #clock: Clock;
  readonly #log: LimitLog;
  /** The number of refused connections that are still open to be sent the reason. */
  #responding = 0;

  constructor(limit: ConnectionRoom, ports: { clock: Clock; limitLog: LimitLog }) {
    this.#limit = limit;
    this.#clock = ports.clock;
    this.#log = ports.limitLog;
  }

  refuse(socket: Socket): void {
    this.#log.connectionRefused(socket, this.#limit.refusal);
    if (this.#responding === concurrentResponsesMax) {
      socket.destroy();
      return;
    }
    this.#responding++;
    const timer = this.#clock.after(closeTimeoutMs, () => socket.destroy());
    socket.on("error", () => {}); // "close" follows
    socket.on("close", () => {
      timer.cancel();
      this.#responding--;
    });
    const after = (run: () => void) => this.#clock.after(readTimeoutMs, run);
    sniff(socket, after, (protocol, bytes) => this.#sendReason(socket, protocol, bytes));
  }

  #sendReason(socket: Socket, protocol: Protocol, bytes: Buffer): void {
    if (protocol === "http2") return this.#rejectFirstCall(socket, bytes.subarray(clientPreface.length));
    if (protocol === "http1") socket.end(tooManyConnections(this.#limit.refusal));
    else socket.destroy();
    socket.resume(); // Closing with unread input would reset the connection and lose the response.
  }

  /** Waits for the first call, fails it with UNAVAILABLE, and sends GOAWAY. */
  #rejectFirstCall(socket: Socket, bytes: Buffer): void {
    const { refusal: refusalMessage } = this.#limit;
    const end = (id: number): void => {
      if (!socket.writable) return;
      timer.cancel();
      if (id > 0) {
        const block = trailersOnlyBlock("200", { code: Code.Unavailable, message: refusalMessage }, undefined);
        socket.write(frame(FrameType.HEADERS, Flag.END_HEADERS | Flag.END_STREAM, id, block));
      }
      socket.end(frame(FrameType.GOAWAY, 0, 0, goawayPayload(id, refusalMessage)));
    };
    const timer = this.#clock.after(readTimeoutMs, () => end(0));
    socket.on("close", () => timer.cancel());
    const frames = new FrameParser((type, _flags, id) => {
      if (type === FrameType.HEADERS) end(id);
    });
    const read = (chunk: Buffer): void => {
      try {
        frames.push(chunk);
      } catch {
        socket.destroy(); // it would have been closed in any case
      }
    };
    socket.write(frame(FrameType.SETTINGS, 0, 0, Buffer.alloc(0)));
    read(bytes);
    socket.on("data", read);
  }
}

/** The payload of a GOAWAY frame. `lastStreamId` is the ID of the stream that got a response, or 0. */
function goawayPayload(lastStreamId: number, reason: string): Buffer {
  const payload = Buffer.alloc(8 + reason.length);
  payload.writeUInt32BE(lastStreamId, 0);
  payload.writeUInt32BE(ErrorCode.ENHANCE_YOUR_CALM, 4);
  payload.write(reason, 8, "latin1");
  return payload;
}

function frame(type: number, flags: number, id: number, payload: Buffer): Buffer {
  const header = Buffer.alloc(frameHeaderBytes);
  header.writeUIntBE(payload.length, 0, 3);
  header[3] = type;
  header[4] = flags;
  header.writeUInt32BE(id, 5);
  return Buffer.concat([header, payload]);
}
