import { type Context, ROOT_CONTEXT, type Span, type SpanContext, trace } from "@opentelemetry/api";
import type { LogIndex, MemberId } from "@quorate/common";
import type { Entry } from "@quorate/raft";
import type { VerboseTracer } from "./verbose-spans.js";

/** The most entries that are tracked at once. Beyond this, the oldest are dropped. */
const trackedMax = 10_000;

/** An entry of another member's request, and the span of its current stage at this member. */
type TrackedEntry = { readonly entry: Entry; readonly parent: Context; span: Span; state: "received" | "syncing" };

/**
 * Spans of a follower for entries that are traced at their leader: `core.receive` until the entry
 * is passed to the WAL, `core.sync` until it is on disk, `core.acknowledge` until the acknowledgement is sent. It
 * remembers the parent for the span of each entry's apply.
 */
export class FollowerSpans {
  readonly #tracer: VerboseTracer;
  /** By log index: the entries that are not on disk yet, and the parent spans of those that wait for apply. */
  readonly #tracked = new Map<number, TrackedEntry>();
  readonly #toApply = new Map<number, Context>();
  #acknowledging: Span[] = [];
  /** The commit index, if it has advanced since messages were last sent; otherwise 0. */
  #committed = 0;
  #applied = 0;

  constructor(tracer: VerboseTracer) {
    this.#tracer = tracer;
  }

  get isIdle(): boolean {
    return this.#tracked.size === 0 && this.#acknowledging.length === 0 && this.#toApply.size === 0;
  }

  /** Entries have come from a leader. @param traces their spans, by position among the entries. */
  received(from: MemberId, entries: readonly Entry[], traces: ReadonlyMap<number, SpanContext>): void {
    for (const [position, context] of traces) {
      const entry = entries[position];
      if (entry === undefined || this.#tracked.get(entry.index)?.entry.term === entry.term) continue;
      this.#end(entry.index);
      if (this.#tracked.size >= trackedMax) this.#end(this.#tracked.keys().next().value as number);
      const parent = trace.setSpanContext(ROOT_CONTEXT, context);
      const attributes = { "raft.index": entry.index, "raft.term": entry.term, "raft.leader": from.toString(16) };
      const span = this.#tracer.startSpan("core.receive", { attributes }, parent);
      this.#tracked.set(entry.index, { entry, parent, span, state: "received" });
    }
  }

  /**
   * Entries are on their way to the disk.
   * @param links gets the spans that the write should link to.
   */
  persisting(entries: readonly Entry[], links: SpanContext[]): void {
    for (const entry of entries) {
      const tracked = this.#find(entry);
      if (tracked === undefined) continue;
      tracked.span.end();
      tracked.span = this.#tracer.startSpan("core.sync", { attributes: { "raft.index": entry.index } }, tracked.parent);
      tracked.state = "syncing";
      links.push(tracked.span.spanContext());
    }
  }

  /** True when the entry came with its leader's trace context, and is not on disk yet. */
  isTracking(entry: Entry): boolean {
    return this.#find(entry) !== undefined;
  }

  /** The entries are on disk. */
  persisted(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const tracked = this.#find(entry);
      if (tracked === undefined) continue;
      this.#end(entry.index);
      const attributes = { "raft.index": entry.index };
      this.#acknowledging.push(this.#tracer.startSpan("core.acknowledge", { attributes }, tracked.parent));
      this.willApply(entry.index, tracked.parent);
    }
  }

  /** The entry's apply here belongs to another member's trace. */
  willApply(index: number, parent: Context): void {
    if (index <= this.#applied) return;
    if (this.#toApply.size >= trackedMax) this.#toApply.delete(this.#toApply.keys().next().value as number);
    this.#toApply.set(index, parent);
  }

  /**
   * An entry is being applied. Those before it have been applied, or were in a snapshot.
   * @returns the parent for the span of the apply.
   */
  applying(index: LogIndex): Context | undefined {
    // An entry that a quorum has stored without this member can be applied before it is on disk here.
    const parent = this.#toApply.get(index) ?? this.#tracked.get(index)?.parent;
    this.#applied = index;
    for (const earlier of this.#toApply.keys()) {
      if (earlier > index) break;
      this.#toApply.delete(earlier);
    }
    return parent;
  }

  /** The current `Ready` has been passed to the disk and to the network. */
  sent(): void {
    if (this.#committed > 0) this.#endAlreadyStored();
    if (this.#acknowledging.length === 0) return;
    for (const span of this.#acknowledging) span.end();
    this.#acknowledging = [];
  }

  committed(commit: LogIndex): void {
    this.#committed = commit;
  }

  /** The leader has changed, so the tracked entries may never be stored. */
  clear(): void {
    for (const index of [...this.#tracked.keys()]) this.#end(index);
    this.#toApply.clear();
    this.sent();
  }

  /** Ends the spans of committed entries that were not written. They were duplicates of entries already on disk. */
  #endAlreadyStored(): void {
    for (const [index, { state }] of this.#tracked) {
      if (index <= this.#committed && state === "received") this.#end(index);
    }
    this.#committed = 0;
  }

  #find(entry: Entry): TrackedEntry | undefined {
    const tracked = this.#tracked.get(entry.index);
    return tracked?.entry.term === entry.term ? tracked : undefined;
  }

  #end(index: number): void {
    this.#tracked.get(index)?.span.end();
    this.#tracked.delete(index);
  }
}
