import { withCode } from "@quorate/common/internal";
import { MessageParser, lengthBytes } from "./frames.js";

/** A whole encoded MsgApp, or only the encoded entries and commit index of one that continues the previous MsgApp. */
export type AppendFrame =
  | Readonly<{ kind: "message"; message: Uint8Array }>
  | Readonly<{ kind: "entries"; entries: readonly Uint8Array[]; commit: bigint }>;

const frameType = { heartbeat: 0, entries: 1, message: 2 } as const;

/** Cuts a `msgapp` stream, etcd's compact format for appends, into frames. Heartbeats are skipped. */
export class AppendFrameParser {
  private readonly frames: MessageParser;
  private readonly frameBytesMax: number;
  /** What has been read of the current frame: its type, the announced number of entries, the entries and their size. */
  private type: number | undefined;
  private count: bigint | undefined;
  private entries: Uint8Array[] = [];
  private bytes = 0;

  constructor(frameBytesMax: number) {
    this.frames = new MessageParser(frameBytesMax);
    this.frameBytesMax = frameBytesMax;
  }

  push(chunk: Uint8Array): void {
    this.frames.push(chunk);
  }

  /** @returns undefined until a frame is complete. @throws RangeError for an unknown or too long frame. */
  next(): AppendFrame | undefined {
    while (this.type === undefined || this.type === frameType.heartbeat) {
      this.type = this.frames.readBytes(1)?.[0];
      if (this.type === undefined) return undefined;
    }
    if (this.type > frameType.message)
      throw withCode("transport/malformed", new RangeError(`a frame has the unknown type ${this.type}`));
    const frame = this.type === frameType.message ? this.nextMessage() : this.nextEntries();
    if (frame !== undefined) this.type = undefined;
    return frame;
  }

  private nextMessage(): AppendFrame | undefined {
    const message = this.frames.next();
    return message && { kind: "message", message };
  }

  private nextEntries(): AppendFrame | undefined {
    this.count ??= this.frames.readUint64();
    if (this.count === undefined) return undefined;
    while (this.entries.length < this.count) {
      const entry = this.frames.next();
      if (entry === undefined) return undefined;
      this.entries.push(entry);
      this.bytes += lengthBytes + entry.length;
      if (this.bytes > this.frameBytesMax)
        throw withCode("transport/too-large", new RangeError(`a frame exceeds the limit of ${this.frameBytesMax}`));
    }
    const commit = this.frames.readUint64();
    if (commit === undefined) return undefined;
    this.count = undefined;
    this.bytes = 0;
    return { kind: "entries", entries: this.entries.splice(0), commit };
  }
}
