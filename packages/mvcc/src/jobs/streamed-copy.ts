import { assert } from "@quorate/common";
import { withCode } from "@quorate/common/internal";
import { copyBytes, ring, type StreamMessage } from "../backend/copy/copy-stream.js";
import { backgroundCalls as files, SharedFile } from "../backend/file/file-calls.js";
import { readChunks } from "../backend/file/files.js";
import type { StoreCopy } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import type { FileUse, FileOwner } from "../owner/file-owner.js";

/**
 * The reading end of a `CopyOutput`: a copy thread writes into a shared ring buffer, which is read once, from the
 * start. If a slow client delays other work, the thread spills the rest to a file.
 */
export class StreamedCopy implements StoreCopy {
  readonly memory = new SharedArrayBuffer(ring.headerBytes + ring.chunks * ring.chunkBytes);
  sizeBytes = 0;
  readonly #header = new Int32Array(this.memory, 0, 2);
  readonly #overflowPath: string;
  readonly #stopping = new AbortController();
  /** The copy thread's messages that have not been processed. */
  readonly #messages: StreamMessage[] = [];
  #writing: Promise<void> | undefined;
  /** How the copy thread ended: with an error, or having "made" the whole copy. Undefined while it runs. */
  #outcome: { error: unknown } | "made" | undefined;
  #wake: (() => void) | undefined;
  /** The spill file, once the reader has reached it. `#spill` is the lock manager's reservation for that file. */
  #overflow: SharedFile | undefined;
  #isRead = false;
  readonly #owner: FileOwner;
  readonly #client: string | undefined;
  #receivedBytes = 0;
  #spill: FileUse | undefined;
  /** Why the file's lock manager has rejected a spill file. */
  #rejection: string | undefined;

  constructor(overflowPath: string, owner: FileOwner, client: string | undefined) {
    this.#owner = owner;
    this.#client = client;
    this.#overflowPath = overflowPath;
  }

  /** Aborts when the copy is closed. */
  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  /** Resolves once the size is known. @param writing settles when the thread has ended. */
  async start(writing: Promise<void>): Promise<void> {
    const end = (outcome: { error: unknown } | "made"): void => {
      this.#outcome = outcome;
      if (this.#spill !== undefined) this.#owner.written(this.#spill);
      this.#wake?.();
    };
    this.#writing = writing.then(
      () => end("made"),
      (error: unknown) => end({ error }),
    );
    const first = await this.#next();
    assert(first?.kind === "size", "a streamed copy begins with its size");
    this.sizeBytes = first.bytes;
  }

  receive(message: StreamMessage): void {
    if (message.kind === "piece") this.#receivedBytes += message.bytes;
    this.#messages.push(message);
    this.#wake?.();
  }

  /**
   * Called when this copy's slow client delays other work. It requests a spill file, or, on "end", stops the copy if
   * that request has been rejected. @see FileUse.applyPressure
   */
  applyPressure(pressure: "spill" | "end"): void {
    if (this.#messages.length < ring.chunks - 1) return; // The thread is not waiting for the reader.
    if (pressure === "end" && this.#rejection !== undefined) {
      const reason = `the client reads slowly while other work waits, and ${this.#rejection}`;
      this.stop(withCode("mvcc/copy-stalled", new Error(reason)));
    }
    if (this.#spill !== undefined) return;
    const bytes = this.sizeBytes - this.#receivedBytes;
    this.#spill = {
      kind: "spill",
      purpose: "client",
      client: this.#client,
      bytes,
      cancel: (error) => this.stop(error),
    };
    this.#owner.acquire(this.#spill, this.signal).then(
      () => Atomics.store(this.#header, ring.maySpillAt, 1),
      (error: Error) => {
        this.#rejection = error instanceof MvccError && "reason" in error.fault ? error.fault.reason : error.message;
      },
    );
  }

  async *chunks(bytes: number, fromByte = 0): AsyncGenerator<Uint8Array> {
    assert(!this.#isRead && fromByte === 0, "a streamed copy is read once, from its start");
    this.#isRead = true;
    for (let taken = 0; ;) {
      const message = await this.#next();
      if (message === undefined) return;
      if (message.kind === "overflow") {
        this.signal.throwIfAborted();
        this.#overflow = new SharedFile(files, files.open(this.#overflowPath, "r"));
        return yield* readChunks(this.#overflow, { bytes, fromByte, checksums: message.checksums });
      }
      const ringChunk = new Uint8Array(
        this.memory,
        ring.headerBytes + (taken % ring.chunks) * ring.chunkBytes,
        message.bytes,
      );
      for (let at = 0; at < ringChunk.length; at += bytes) {
        const part = ringChunk.subarray(at, at + bytes);
        const chunk = Buffer.allocUnsafeSlow(part.length);
        copyBytes(part, chunk, 0);
        yield chunk;
      }
      Atomics.store(this.#header, ring.takenAt, ++taken);
      Atomics.notify(this.#header, ring.takenAt);
    }
  }

  close(): void {
    this.stop(withCode("mvcc/copy-closed", new Error("the copy was closed while it was read")));
  }

  stop(reason: Error): void {
    if (this.signal.aborted) return;
    this.#stopping.abort(reason);
    void this.#writing?.then(async () => {
      await Promise.all([files.remove(this.#overflowPath), this.#overflow?.close()]);
      if (this.#spill !== undefined) this.#owner.release(this.#spill);
    });
  }

  /** @returns undefined when the thread has ended. @throws why it has failed. */
  async #next(): Promise<StreamMessage | undefined> {
    while (this.#messages.length === 0 && this.#outcome === undefined) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    if (typeof this.#outcome === "object") throw this.#outcome.error;
    return this.#messages.shift();
  }
}
