import type { Clock, Logger, SpanContext, Tracer } from "@quorate/common";
import { formatGoDuration } from "@quorate/common/internal";
import { batchAttributes, TracedAppend } from "./traced-append.js";
import type { WalBatch, WalPorts } from "./wal.js";

/** What one batch cost. */
export type BatchReport = Readonly<{ bytes: number; writeMs: number; syncMs: number | undefined }>;

/** A sync that takes longer is logged, as in etcd. */
const slowSyncMs = 1000;

const entriesBuckets = Array.from({ length: 13 }, (_, power) => 2 ** power);
const secondsBuckets = Array.from({ length: 14 }, (_, power) => 0.001 * 2 ** power);

/** Metrics and spans of the log. */
export class Instruments {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #tracer: Tracer | undefined;
  /** Is told the duration of each sync, so that it can throttle other work on the disk. */
  readonly #pacing: WalPorts["pacing"];
  readonly #syncSeconds;
  readonly #writeSeconds;
  readonly #writtenBytes;
  readonly #batchEntries;

  constructor(ports: Pick<WalPorts, "clock" | "logger" | "meter" | "tracer" | "pacing">) {
    this.#pacing = ports.pacing;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#tracer = ports.tracer;
    this.#syncSeconds = ports.meter.histogram({
      name: "wal.sync.duration",
      unit: "s",
      description: "Time to make one batch durable.",
      buckets: secondsBuckets,
    });
    this.#writeSeconds = ports.meter.histogram({
      name: "wal.write.duration",
      unit: "s",
      description: "Time to write one batch, without its sync.",
      buckets: secondsBuckets,
    });
    this.#writtenBytes = ports.meter.counter({
      name: "wal.written",
      unit: "By",
      description: "Bytes written to the log.",
    });
    this.#batchEntries = ports.meter.histogram({
      name: "wal.batch.entries",
      unit: "1",
      description: "Entries that were written and synced together.",
      buckets: entriesBuckets,
    });
  }

  /**
   * Starts the spans of an append in the traces of its requests (`batch.links`). Returns undefined if none is traced.
   */
  beginAppend(batch: WalBatch): TracedAppend | undefined {
    if (this.#tracer === undefined || batch.links === undefined || batch.links.length === 0) return undefined;
    return new TracedAppend(batch, { tracer: this.#tracer, clock: this.#clock });
  }

  /** Counts a batch, and shows its sync as one span that links to every request inside. */
  recordBatch(
    report: BatchReport,
    counts: { appends: number; entries: number },
    requests: readonly Readonly<{ links: readonly SpanContext[] | undefined }>[],
  ): void {
    if (report.bytes > 0) {
      this.#writtenBytes.add(report.bytes);
      this.#writeSeconds.record(report.writeMs / 1000);
    }
    if (counts.entries > 0) this.#batchEntries.record(counts.entries);
    if (report.syncMs === undefined) return;
    this.#pacing?.noteSync(report.syncMs);
    this.#syncSeconds.record(report.syncMs / 1000);
    if (report.syncMs > slowSyncMs) {
      this.#logger.warn("slow fdatasync", {
        took: formatGoDuration(report.syncMs),
        "expected-duration": formatGoDuration(slowSyncMs),
      });
    }
    if (this.#tracer === undefined) return;
    const links = requests.flatMap((request) => request.links ?? []).map((context) => ({ context }));
    const endTime = this.#clock.wallMs();
    const attributes = batchAttributes(report, counts);
    const startTime = endTime - report.writeMs - report.syncMs;
    this.#tracer.startSpan("wal.sync", { startTime, links, attributes, root: true }).end(endTime);
  }
}
