import { ROOT_CONTEXT, SpanStatusCode, trace } from "@opentelemetry/api";
import type { Meter, SpanContext, Tracer } from "@quorate/common";
import type { Span } from "@quorate/common/internal";
import type { BackendJob, BackendResult, BackendSize } from "../backend/jobs.js";
import { RequestSpans } from "./request-spans.js";

/** The background spans of this package: one for each job of the store thread. */
export type MvccSpanName =
  "mvcc.flush" | "mvcc.checkpoint" | "mvcc.compact" | "mvcc.hash" | "mvcc.backup" | "mvcc.defragment";

type SpanCause = Readonly<{ parent?: SpanContext | undefined; links?: readonly SpanContext[] }>;

/** Histogram bucket bounds for the duration of a job. */
const seconds = [0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128, 0.256, 0.512, 1.024, 2.048, 4.096, 8.192];

const backupBuckets = Array.from({ length: 17 }, (_, power) => 0.01 * 2 ** power);

/** Spans and metrics of the store. Silent without a tracer. */
export class MvccTelemetry {
  readonly requests: RequestSpans | undefined;
  readonly #tracer: Tracer | undefined;
  readonly #metrics: ReturnType<typeof createMetrics>;

  constructor(tracer: Tracer | undefined, meter: Meter) {
    this.#tracer = tracer;
    this.requests = tracer && new RequestSpans(tracer);
    this.#metrics = createMetrics(meter);
  }

  /** @param cause `parent` is the one request that has asked for the work; `links` are requests that share it. */
  start(name: MvccSpanName, attributes: Readonly<Record<string, number>>, cause: SpanCause = {}): Span | undefined {
    const options = { attributes, links: cause.links?.map((context) => ({ context })) ?? [] };
    return this.#tracer?.startSpan(name, options, cause.parent && trace.setSpanContext(ROOT_CONTEXT, cause.parent));
  }

  /** A request waits until its job may begin. @returns the function that ends the wait, and may be called again. */
  startWait(parent: SpanContext | undefined): () => void {
    let span = parent && this.#tracer?.startSpan("mvcc.wait", {}, trace.setSpanContext(ROOT_CONTEXT, parent));
    return () => {
      span?.end();
      span = undefined;
    };
  }

  end(span: Span | undefined, result: BackendResult | undefined): void {
    if (span === undefined) return;
    if (result !== undefined) span.setAttribute("mvcc.work_ms", result.workMs);
    span.end();
  }

  fail(span: Span | undefined, error: Error): void {
    span?.setStatus({ code: SpanStatusCode.ERROR, message: error.message });
    span?.end();
  }

  /** Counts what every job has in common. */
  countJob(result: BackendResult, kind: BackendJob["kind"]): void {
    this.#metrics.workSeconds.add(result.workMs / 1000, { kind });
    this.recordSize(result.size);
  }

  recordSize({ pages, freePages, walBytes }: BackendSize): void {
    this.#metrics.usedPages.set(pages - freePages);
    this.#metrics.freePages.set(freePages);
    this.#metrics.logBytes.set(walBytes);
  }

  countFlush(result: BackendResult, flushed: { changes: number; bytes: number }): void {
    this.#metrics.flushSeconds.record(result.workMs / 1000);
    this.#metrics.flushedChanges.add(flushed.changes);
    this.#metrics.flushedBytes.add(flushed.bytes);
  }

  countCheckpoint(result: BackendResult): void {
    this.#metrics.checkpointSeconds.record(result.workMs / 1000);
  }

  countBackup(seconds: number): void {
    this.#metrics.backupSeconds.record(seconds);
  }

  countCompactionSlice(result: BackendResult): void {
    this.#metrics.compactionSliceSeconds.record(result.workMs / 1000);
    this.#metrics.compactedRows.add(result.removed ?? 0);
  }

  /** A compaction has finished. */
  countCompaction({ tookMs, wallMs }: { tookMs: number; wallMs: number }): void {
    this.#metrics.compactionSeconds.record(tookMs / 1000);
    this.#metrics.lastCompaction.set(Math.floor(wallMs / 1000));
  }

  countChanges(puts: number, deletes: number): void {
    if (puts > 0) this.#metrics.puts.add(puts);
    if (deletes > 0) this.#metrics.deletes.add(deletes);
  }
}

function createMetrics(meter: Meter) {
  return {
    workSeconds: meter.counter({
      name: "mvcc.work",
      unit: "s",
      description: "Time that the store thread has worked on the database, by kind of work.",
      labels: ["kind"],
    }),
    usedPages: meter.gauge({ name: "mvcc.pages.used", unit: "1", description: "Pages of the database in use." }),
    freePages: meter.gauge({
      name: "mvcc.pages.free",
      unit: "1",
      description: "Pages of the database that are free: new data uses them, defragmenting gives them back.",
    }),
    logBytes: meter.gauge({
      name: "mvcc.log",
      unit: "By",
      description: "Size of SQLite's own log, which a checkpoint empties.",
    }),
    flushSeconds: meter.histogram({
      name: "mvcc.flush.duration",
      unit: "s",
      description: "Time the store thread takes to write one run.",
      buckets: seconds,
    }),
    flushedChanges: meter.counter({
      name: "mvcc.flush.changes",
      unit: "1",
      description: "Changes written to the database file.",
    }),
    flushedBytes: meter.counter({
      name: "mvcc.flush.bytes",
      unit: "By",
      description: "Bytes flushed to the database.",
    }),
    checkpointSeconds: meter.histogram({
      name: "mvcc.checkpoint.duration",
      unit: "s",
      description: "Time of one checkpoint, its sync included.",
      buckets: seconds,
    }),
    backupSeconds: meter.histogram({
      name: "mvcc.backup.duration",
      unit: "s",
      description: "Time to write a copy of the database.",
      buckets: backupBuckets,
    }),
    compactionSliceSeconds: meter.histogram({
      name: "mvcc.compaction.slice.duration",
      unit: "s",
      description: "Time of one slice of a compaction.",
      buckets: seconds,
    }),
    compactionSeconds: meter.histogram({
      name: "mvcc.compaction.duration",
      unit: "s",
      description: "Time of a whole compaction.",
      buckets: backupBuckets,
    }),
    lastCompaction: meter.gauge({
      name: "mvcc.compaction.last",
      unit: "s",
      description: "Unix time at which the last compaction finished.",
    }),
    compactedRows: meter.counter({
      name: "mvcc.compaction.rows",
      unit: "1",
      description: "Rows removed by compaction.",
    }),
    puts: meter.counter({ name: "mvcc.puts", unit: "1", description: "Puts applied." }),
    deletes: meter.counter({ name: "mvcc.deletes", unit: "1", description: "Keys deleted." }),
  };
}
