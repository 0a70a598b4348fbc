import { type Attributes, ROOT_CONTEXT, trace } from "@opentelemetry/api";
import type { LogIndex, MemberId, SpanContext, Tracer } from "@quorate/common";
import type { Span } from "@quorate/common/internal";
import type { Entry } from "../entry.js";

/** The spans of one proposal on one member. */
export class EntrySpans {
  /** Ticks since the proposal. */
  age = 0;
  readonly #tracer: Tracer;
  readonly #parent: SpanContext;
  /** `raft.propose` until the entry is in this member's log, then `raft.commit`; or `raft.forward` for both. */
  #currentSpan: Span | undefined;
  #isForwardSpan = false;
  /** The `raft.replicate` span of each peer, or undefined once that peer has acknowledged the entry. */
  readonly #replications = new Map<MemberId, Span | undefined>();
  #index: LogIndex | undefined;

  constructor(tracer: Tracer, parent: SpanContext) {
    this.#tracer = tracer;
    this.#parent = parent;
    this.#currentSpan = this.#start("raft.propose", {});
  }

  /** True when no span is open. */
  get isDone(): boolean {
    return this.#currentSpan === undefined && [...this.#replications.values()].every((span) => span === undefined);
  }

  /** The open span of sending the entry to a follower, or else of forwarding it to the leader. */
  contextFor(peer: MemberId): SpanContext | undefined {
    return (this.#replications.get(peer) ?? (this.#isForwardSpan ? this.#currentSpan : undefined))?.spanContext();
  }

  /** Records that the proposal was forwarded. With `hasForwardSpan`, one span covers it until it is committed. */
  forwarded(leader: MemberId, options: { hasForwardSpan: boolean }): void {
    if (this.#index !== undefined) return;
    this.#currentSpan?.setAttribute("raft.leader", leader.toString(16));
    this.#isForwardSpan = options.hasForwardSpan;
    if (this.#isForwardSpan) this.#currentSpan?.updateName("raft.forward");
  }

  appended({ index, term, data }: Entry): void {
    if (this.#index !== undefined) return;
    this.#index = index;
    const attributes = { "raft.index": index, "raft.term": term };
    this.#currentSpan?.setAttributes({ ...attributes, "raft.entry.bytes": data.length });
    if (this.#isForwardSpan) return;
    this.#currentSpan?.end();
    this.#currentSpan = this.#start("raft.commit", attributes);
  }

  sent(entry: Entry, peer: MemberId): void {
    this.appended(entry);
    if (this.#replications.has(peer)) return;
    const attributes = { "raft.index": entry.index, "raft.peer": peer.toString(16) };
    this.#replications.set(peer, this.#start("raft.replicate", attributes));
  }

  acknowledged(peer: MemberId, upTo: LogIndex): void {
    const span = this.#replications.get(peer);
    if (span === undefined || !this.#isWithin(upTo)) return;
    span.end();
    this.#replications.set(peer, undefined);
  }

  /** Ends the span if the entry is committed. `by` is the member whose acknowledgement completed the quorum. */
  committed(upTo: LogIndex, by: MemberId | undefined): void {
    if (!this.#isWithin(upTo)) return;
    this.#currentSpan?.setAttributes({ "raft.quorum.member": by?.toString(16) }).end();
    this.#currentSpan = undefined;
  }

  /** Ends the spans with an error if the entry is among those overwritten from index `from` on. */
  replaced(from: LogIndex): void {
    if (this.#index !== undefined && this.#index >= from) this.abandon("raft/entry-replaced");
  }

  /** Ends all open spans with an error, because the entry is no longer followed. */
  abandon(errorType: string): void {
    for (const span of [this.#currentSpan, ...this.#replications.values()])
      span?.setAttribute("error.type", errorType).end();
    this.#currentSpan = undefined;
    this.#replications.clear();
  }

  #isWithin(upTo: LogIndex): boolean {
    return this.#index !== undefined && this.#index <= upTo;
  }

  #start(name: string, attributes: Attributes): Span {
    return this.#tracer.startSpan(name, { attributes }, trace.setSpanContext(ROOT_CONTEXT, this.#parent));
  }
}
