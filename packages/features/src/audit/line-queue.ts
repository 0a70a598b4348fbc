import type { Clock, Logger, Timer } from "@quorate/common";
import { messageOf, RejectionLog } from "@quorate/common/internal";

/** The file of the audit log. It is called once at a time. */
export interface AuditFile {
  /** Appends all of the text, or else none of it and rejects. It never blocks the thread, but may never settle. */
  append(text: string): Promise<void>;
}

/** The characters that may wait for the disk, including those that are being written. Further lines are dropped. */
export const queuedMax = 8_388_608;
/** Lines are collected for this long, because a write costs more than a request. A crash loses them. */
const batchMs = 20;
const retryMs = 1000;
/** How long a stop waits for the disk. */
const closeMs = 1000;

/** Writes lines in batches, and never makes its caller wait. Each line is written, or is counted in a later one. */
export class LineQueue {
  /** The lines of requests since the start. */
  readonly totals = { written: 0, dropped: 0 };
  readonly #member: string;
  readonly #ports: Readonly<{ clock: Clock; logger: Logger; file: AuditFile }>;
  readonly #warnings: RejectionLog;
  #lines: string[] = [];
  #queued = 0;
  /** The lines of requests that are queued or being written. */
  #unwritten = 0;
  /** The dropped lines that the file does not report yet. */
  #unreported = 0;
  /** The line about the start, until it has been written. */
  #start: string;
  #timer: Timer | undefined;
  #writing: Promise<void> | undefined;
  #isClosed = false;
  #time = { wallMs: Number.NaN, text: "" };

  constructor(member: string, ports: Readonly<{ clock: Clock; logger: Logger; file: AuditFile }>) {
    this.#member = JSON.stringify(member);
    this.#ports = ports;
    this.#warnings = new RejectionLog("dropped lines of the audit log", ports);
    this.#start = this.#event({ event: "start" });
    this.#schedule(0);
  }

  add(wallMs: number, fields: Readonly<Record<string, unknown>>): void {
    const line = this.#format(wallMs, fields);
    if (this.#queued + line.length > queuedMax) return this.#drop(1, "the disk is too slow");
    this.#lines.push(line);
    this.#queued += line.length;
    this.#unwritten++;
    this.#schedule(batchMs);
  }

  /** Writes what is queued, and a last line by which a reader can tell a stop from a crash. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#timer?.cancel();
    const { clock, logger } = this.#ports;
    const timeout = Promise.withResolvers<void>();
    const timer = clock.after(closeMs, timeout.resolve);
    const written = Promise.resolve(this.#writing).then(() => this.#write(this.#event({ event: "stop" })));
    await Promise.race([written, timeout.promise]);
    timer.cancel();
    const lines = this.#unwritten + this.#unreported;
    if (lines > 0) logger.warn("stopped before the audit log was complete", { "missing-lines": lines });
  }

  #format(wallMs: number, fields: Readonly<Record<string, unknown>>): string {
    if (Math.floor(wallMs) !== this.#time.wallMs)
      this.#time = { wallMs: Math.floor(wallMs), text: new Date(wallMs).toISOString() };
    return `{"time":"${this.#time.text}","member":${this.#member},${JSON.stringify(fields).slice(1)}\n`;
  }

  #event(fields: Readonly<Record<string, unknown>>): string {
    return this.#format(this.#ports.clock.wallMs(), fields);
  }

  #drop(lines: number, reason: string): void {
    this.totals.dropped += lines;
    this.#unreported += lines;
    this.#warnings.add(reason, { "dropped-since-start": this.totals.dropped });
    this.#schedule(batchMs);
  }

  #schedule(delayMs: number): void {
    if (this.#timer !== undefined || this.#writing !== undefined || this.#isClosed) return;
    this.#timer = this.#ports.clock.after(delayMs, () => {
      this.#timer = undefined;
      this.#writing = this.#write("").then((isWritten) => {
        this.#writing = undefined;
        if (this.#lines.length > 0 || (isWritten && this.#unreported > 0)) this.#schedule(batchMs);
        else if (!isWritten) this.#schedule(retryMs);
      });
    });
  }

  async #write(last: string): Promise<boolean> {
    const [lines, size, reported] = [this.#lines, this.#queued, this.#unreported];
    this.#lines = [];
    const report = reported === 0 ? "" : this.#event({ event: "dropped", lines: reported });
    try {
      await this.#ports.file.append(this.#start + report + lines.join("") + last);
      this.#start = "";
      this.#unreported -= reported;
      this.totals.written += lines.length;
      return true;
    } catch (error) {
      if (lines.length > 0) this.#drop(lines.length, messageOf(error));
      return false;
    } finally {
      this.#queued -= size;
      this.#unwritten -= lines.length;
    }
  }
}
