import { FrameType, Setting } from "../../src/http2/protocol.js";
import { callHeaders, frame, grpcMessage, type RawPeer } from "./raw-peer.js";

type Upload = { readonly bytes: Buffer; sent: number; granted: number };

/** A client that respects flow control and sends one frame of each request in turn, as grpc-go does. */
export class Uploader {
  readonly peer: RawPeer;
  /** The `grpc-status` of each finished call, or the name of the frame that ended it. */
  readonly outcomes: string[] = [];
  readonly #uploads = new Map<number, Upload>();
  #nextId = 1;
  #initialWindow = 65_535;
  #connectionWindow = 65_535;

  constructor(peer: RawPeer) {
    this.peer = peer.begin();
    this.read();
  }

  /** Opens `count` calls that each send a message of `size` bytes. */
  start(path: string, options: { count: number; size: number }): this {
    const bytes = grpcMessage(Buffer.alloc(options.size));
    for (let i = 0; i < options.count; i++, this.#nextId += 2) {
      this.#uploads.set(this.#nextId, { bytes, sent: 0, granted: 0 });
      this.peer.send(callHeaders(this.#nextId, path));
    }
    return this;
  }

  /** Sends all that the windows allow, up to `bytesMax`, before it reads what the server has sent. @returns the bytes sent. */
  send(bytesMax = Number.POSITIVE_INFINITY): number {
    this.read();
    let total = 0;
    for (let before = -1; total > before;) {
      before = total;
      for (const [id, upload] of this.#uploads) {
        const window = this.#initialWindow + upload.granted - upload.sent;
        const left = upload.bytes.length - upload.sent;
        const size = Math.min(16_384, left, window, this.#connectionWindow, bytesMax - total);
        if (size <= 0) continue;
        this.peer.send(
          frame(FrameType.DATA, size === left ? 1 : 0, id, upload.bytes.subarray(upload.sent, upload.sent + size)),
        );
        upload.sent += size;
        this.#connectionWindow -= size;
        total += size;
      }
    }
    return total;
  }

  read(): void {
    for (const { type, flags, id, payload, fields } of this.peer.frames()) {
      const upload = this.#uploads.get(id);
      if (type === FrameType.SETTINGS) this.#onSettings(payload);
      else if (type === FrameType.GOAWAY) this.outcomes.push("GOAWAY");
      else if (type === FrameType.WINDOW_UPDATE && id === 0) this.#connectionWindow += payload.readUInt32BE(0);
      else if (upload === undefined) continue;
      else if (type === FrameType.WINDOW_UPDATE) upload.granted += payload.readUInt32BE(0);
      else if (type === FrameType.RST_STREAM || (flags & 1) !== 0) {
        this.outcomes.push(fields?.find(([name]) => name === "grpc-status")?.[1] ?? "RST_STREAM");
        this.#uploads.delete(id);
      }
    }
  }

  #onSettings(payload: Buffer): void {
    for (let at = 0; at < payload.length; at += 6) {
      if (payload.readUInt16BE(at) === Setting.INITIAL_WINDOW_SIZE) this.#initialWindow = payload.readUInt32BE(at + 2);
    }
  }
}
