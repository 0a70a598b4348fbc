import type { Socket } from "node:net";
import { unmappedAddress } from "@quorate/common/internal";
import { DirectWriter } from "../direct-socket-io.js";
import type { PeerInfo } from "../http2/engine.js";
import type { Wire } from "../http2/output.js";
import { RecordWriter } from "./record-writer.js";

/** Adapts a TCP or TLS socket to `Wire`, the interface through which an HTTP/2 connection uses it. */
export class SocketWire implements Wire {
  private readonly socket: Socket;
  private readonly directWriter: DirectWriter;
  private readonly records: RecordWriter | undefined;
  private isPaused = false;
  private isHeld = false;

  /** With `savesMemory`, output is written one TLS record at a time, which keeps Node's write buffer small. */
  constructor(socket: Socket, { savesMemory = false }: { savesMemory?: boolean } = {}) {
    this.socket = socket;
    this.directWriter = new DirectWriter(socket);
    this.records = savesMemory ? new RecordWriter(socket) : undefined;
  }

  writeAtOnce(bytes: Buffer, length: number): number {
    return this.directWriter.write(bytes, length);
  }

  write(bytes: Buffer, written: () => void): void {
    (this.records ?? this.socket).write(bytes, written);
  }

  get backlog(): number {
    return this.socket.writableLength + (this.records?.waitingBytes ?? 0);
  }

  pause(): void {
    this.isPaused = true;
    this.socket.pause();
  }

  resume(): void {
    this.isPaused = false;
    if (!this.isHeld) this.socket.resume();
  }

  /**
   * Pauses reading while received input waits for its share of the thread (see `ScheduledInput`). The socket is read
   * only if neither this nor `pause` is in effect.
   */
  hold(isHeld: boolean): void {
    // Every hold pauses again: Node resumes a new socket by itself, one tick after its protocol was detected.
    if (!isHeld && !this.isHeld) return;
    this.isHeld = isHeld;
    if (isHeld) this.socket.pause();
    else if (!this.isPaused) this.socket.resume();
  }

  end(): void {
    this.records?.flush();
    this.socket.end();
  }

  destroy(): void {
    this.socket.destroy();
  }
}

/** Copies a socket's remote address, which Node no longer reports once the socket has closed. */
export function peerOf(socket: Socket, tls: { readonly commonName: string | undefined } | undefined): PeerInfo {
  return {
    remoteAddress: unmappedAddress(socket.remoteAddress ?? ""),
    remotePort: socket.remotePort ?? 0,
    isTls: tls !== undefined,
    commonName: tls?.commonName,
  };
}
