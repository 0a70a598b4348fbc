import type { Writable } from "node:stream";

/** One TLS record, which fits into the 16 KiB that Node allocates in any case. */
const recordBytes = 16_000;

/**
 * Writes to a TLS socket one record at a time. Node keeps a buffer as large as a socket's largest write until the socket
 * closes, so one large response would otherwise multiply the memory of an idle connection.
 */
export class RecordWriter {
  /** Bytes that the socket has not been given yet. */
  waitingBytes = 0;
  readonly #socket: Writable;
  readonly #waiting: { bytes: Buffer; written(): void }[] = [];

  constructor(socket: Writable) {
    this.#socket = socket;
  }

  write(bytes: Buffer, written: () => void): void {
    if (this.#waiting.length === 0 && this.#socket.writableLength + bytes.length <= recordBytes)
      return void this.#socket.write(bytes, written);
    this.waitingBytes += bytes.length;
    if (this.#waiting.push({ bytes, written }) === 1) this.#writeNext();
  }

  /** Writes all queued bytes to the socket. Call it before ending the socket. */
  flush(): void {
    this.waitingBytes = 0;
    for (const { bytes, written } of this.#waiting.splice(0)) this.#socket.write(bytes, written);
  }

  #writeNext(): void {
    const [first] = this.#waiting;
    if (first === undefined) return;
    const record = first.bytes.subarray(0, recordBytes);
    first.bytes = first.bytes.subarray(record.length);
    this.waitingBytes -= record.length;
    this.#socket.write(record, (error) => {
      if (error) return;
      const finished = first.bytes.length === 0 ? this.#waiting.shift() : undefined;
      this.#writeNext();
      finished?.written();
    });
  }
}
