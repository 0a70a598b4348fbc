import { journalEntry, type LineFacts } from "./journal-entry.js";
import { BestEffortWriter } from "./best-effort-writer.js";

/** A connection to the systemd journal. It is injected, because Node cannot open Unix datagram sockets. */
export interface JournalSocket {
  /**
   * Sends one entry in the journal's native format, without blocking.
   * @returns false if the journal's queue is full.
   * @throws if the journal rejects the entry.
   */
  send(entry: Uint8Array): boolean;
  close(): void;
}

type StandardError = Pick<BestEffortWriter, "write" | "takeLostLines" | "close">;
/** A queued journal entry, with its plain line in case it has to go to stderr. */
type Waiting = Readonly<{ line: string; entry: Uint8Array }>;

/** Bytes that may wait for a journal that does not keep up. */
const waitingBytesMax = 1_048_576;
/** The journal's queue holds only a few lines, and drains in less time than this. */
const retryMs = 5;
/** How long `close` waits for the journal. */
const flushMsMax = 1000;

/**
 * Writes lines to the systemd journal. Lines that it does not accept go to stderr, as in etcd. Under systemd, stderr
 * ends up in the journal too.
 */
export class JournalWriter {
  readonly #socket: JournalSocket;
  readonly #identifier: string;
  readonly #stderr: StandardError;
  readonly #waiting: Waiting[] = [];
  #waitingBytes = 0;
  #retry: NodeJS.Timeout | undefined;

  /** @param identifier the program's name, which `journalctl -t` looks for. */
  constructor(
    socket: JournalSocket,
    identifier: string,
    stderr: StandardError = new BestEffortWriter(2, { ownsDescriptor: false }),
  ) {
    this.#socket = socket;
    this.#identifier = identifier;
    this.#stderr = stderr;
  }

  write(line: string, metadata: LineFacts = { level: "info", caller: "" }): void {
    const entry = journalEntry(line, metadata, this.#identifier);
    if (this.#waitingBytes + entry.length > waitingBytesMax) return this.#stderr.write(line);
    this.#waiting.push({ line, entry });
    this.#waitingBytes += entry.length;
    if (this.#retry === undefined) this.#flush();
  }

  takeLostLines(): number {
    return this.#stderr.takeLostLines();
  }

  /** Waits up to a second for the journal, and writes the remaining lines to stderr. */
  close(): void {
    const endMs = performance.now() + flushMsMax;
    // Nothing notifies this cell, so `Atomics.wait` on it is a synchronous sleep.
    const pause = new Int32Array(new SharedArrayBuffer(4));
    while (this.#waiting.length > 0 && performance.now() < endMs) {
      Atomics.wait(pause, 0, 0, retryMs);
      this.#flush();
    }
    clearTimeout(this.#retry);
    for (const { line } of this.#waiting.splice(0)) this.#stderr.write(line);
    this.#socket.close();
    this.#stderr.close();
  }

  #flush(): void {
    for (let first = this.#waiting[0]; first !== undefined; first = this.#waiting[0]) {
      const result = this.#send(first.entry);
      if (result === "later") {
        this.#retry ??= setTimeout(() => {
          this.#retry = undefined;
          this.#flush();
        }, retryMs).unref();
        return;
      }
      if (result === "refused") this.#stderr.write(first.line);
      this.#waiting.shift();
      this.#waitingBytes -= first.entry.length;
    }
  }

  #send(entry: Uint8Array): "taken" | "later" | "refused" {
    try {
      return this.#socket.send(entry) ? "taken" : "later";
    } catch {
      return "refused"; // For example, journald has stopped. The next line tries again.
    }
  }
}
