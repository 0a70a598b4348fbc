import { type Attributes, ROOT_CONTEXT, TraceFlags, trace } from "@opentelemetry/api";
import type { Clock, Tracer } from "@quorate/common";
import type { Span } from "@quorate/common/internal";
import type { WalBatch } from "./wal.js";

/** The size of a written batch, and the duration of its sync if it had one. */
type Report = Readonly<{ bytes: number; syncMs: number | undefined }>;
/** The numbers of calls and of log entries that shared the batch. */
type Counts = Readonly<{ appends: number; entries: number }>;

/** Describes everything that was written and synced together. */
export function batchAttributes(report: Report, counts: Counts): Attributes {
  return { "wal.batch.bytes": report.bytes, "wal.batch.appends": counts.appends, "wal.batch.entries": counts.entries };
}

/**
 * Traces one append in each of its sampled requests. A `wal.append` span lasts from the call until the append is
 * complete, and its child `wal.sync` covers the sync that the append shared with others.
 */
export class TracedAppend {
  readonly #ports: Readonly<{ tracer: Tracer; clock: Clock }>;
  readonly #spans: readonly Span[];
  readonly #startMs: number;

  constructor({ links = [], entries }: WalBatch, ports: { tracer: Tracer; clock: Clock }) {
    this.#ports = ports;
    this.#startMs = ports.clock.wallMs();
    const attributes = { "wal.entries": entries.length, "wal.index": entries[0]?.index };
    const options = { attributes, startTime: this.#startMs };
    this.#spans = links
      .filter(({ traceFlags }) => (traceFlags & TraceFlags.SAMPLED) !== 0)
      .map((link) => ports.tracer.startSpan("wal.append", options, trace.setSpanContext(ROOT_CONTEXT, link)));
  }

  end(report: Report, counts: Counts): void {
    const { tracer, clock } = this.#ports;
    const endMs = clock.wallMs();
    for (const span of this.#spans) {
      if (report.syncMs !== undefined) {
        // The WAL thread reports only how long the sync took.
        const startTime = Math.max(this.#startMs, endMs - report.syncMs);
        const attributes = batchAttributes(report, counts);
        tracer.startSpan("wal.sync", { startTime, attributes }, trace.setSpan(ROOT_CONTEXT, span)).end(endMs);
      }
      span.end(endMs);
    }
  }
}
