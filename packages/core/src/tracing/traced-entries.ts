import type { Span, SpanContext } from "@opentelemetry/api";
import type { Clock } from "@quorate/common";
import type { StageRecorder } from "./stages.js";

/** The most entries that are remembered. Beyond this, the oldest are forgotten. */
const entriesMax = 10_000;

/** The span of an entry's request, and that of its apply at this member once it has begun. */
type Contexts = Readonly<{ request: SpanContext; apply?: SpanContext }>;

/** Remembers the spans of recently committed entries, for the work that follows them or waits for them. */
export class TracedEntries {
  /** The highest index that has a span, or 0. */
  newestIndex = 0;
  readonly #byIndex = new Map<number, Contexts>();
  readonly #stages: Pick<StageRecorder, "slowestApply">;
  readonly #clock: Pick<Clock, "wallMs">;
  /** The last period in which apply waited for a flush of the store. */
  #flush = { sinceMs: 0, untilMs: 0 };

  constructor(stages: Pick<StageRecorder, "slowestApply">, ports: { clock: Pick<Clock, "wallMs"> }) {
    this.#stages = stages;
    this.#clock = ports.clock;
  }

  set(index: number, contexts: Contexts): void {
    this.#byIndex.set(index, contexts);
    if (this.#byIndex.size > entriesMax) this.#byIndex.delete(this.#byIndex.keys().next().value as number);
    this.newestIndex = Math.max(this.newestIndex, index);
  }

  requestOf(index: number): SpanContext | undefined {
    return this.#byIndex.get(index)?.request;
  }

  /** Apply stops because the write buffer is full. @returns the function to call when it continues. */
  awaitingFlush(): () => void {
    const flush = { sinceMs: this.#clock.wallMs(), untilMs: Number.POSITIVE_INFINITY };
    this.#flush = flush;
    return () => {
      flush.untilMs = this.#clock.wallMs();
    };
  }

  /** Adds to a `core.wait-applied` span, which is about to end, the entry or the flush that has held up apply. */
  explainWait(span: Span, sinceMs: number): void {
    const nowMs = this.#clock.wallMs();
    const flushMs = Math.min(nowMs, this.#flush.untilMs) - Math.max(sinceMs, this.#flush.sinceMs);
    if (flushMs > 0) span.setAttribute("wait.flush_ms", flushMs);
    const slowest = this.#stages.slowestApply(nowMs - sinceMs);
    if (slowest === undefined) return;
    span.setAttributes({
      "wait.entries": slowest.count,
      "wait.entry.index": slowest.index,
      "wait.entry_ms": slowest.ms,
    });
    const context = this.#byIndex.get(slowest.index)?.apply;
    if (context !== undefined) span.addLink({ context });
  }
}
