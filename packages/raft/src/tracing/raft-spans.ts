import type { LogIndex, MemberId, SpanContext, Term, Tracer } from "@quorate/common";
import type { Entry, ProposedEntry } from "../entry.js";
import type { Envelope } from "../message.js";
import type { RaftEvent } from "../raft-event.js";
import type { RaftInput } from "../raft-input.js";
import type { Ready } from "../ready.js";
import { ElectionSpans } from "./election-spans.js";
import { EntrySpans } from "./entry-spans.js";
import { ReadIndexSpans } from "./read-index-spans.js";

/** Proposals traced at once; further ones are not. */
const tracedMax = 10_000;
/** Spans that are still open after so many ticks end with `raft/no-response`. */
const ticksMax = 100;

/**
 * Creates trace spans from the inputs and outputs of a `RaftNode`, which itself knows nothing of tracing. The driver
 * passes in each input and each `Ready`, and registers the sampled requests.
 */
export class RaftSpans<Key = string> {
  readonly #tracer: Tracer;
  readonly #keyOf: (entry: ProposedEntry) => Key;
  readonly #options: Readonly<{ hasForwardSpan: boolean }>;
  readonly #entries = new Map<Key, EntrySpans>();
  readonly #reads: ReadIndexSpans;
  readonly #elections: ElectionSpans;

  /**
   * @param options `keyOf` finds the key of a proposal, such as its request id, in any entry, also an empty one.
   * With `hasForwardSpan`, a proposal that is forwarded to the leader has one span, `raft.forward`, in place of
   * `raft.propose` and `raft.commit`. That suits a driver whose leader adds those two to the same trace.
   */
  constructor(
    options: { id: MemberId; keyOf: (entry: ProposedEntry) => Key; hasForwardSpan?: boolean },
    ports: { tracer: Tracer },
  ) {
    this.#options = { hasForwardSpan: options.hasForwardSpan === true };
    this.#tracer = ports.tracer;
    this.#keyOf = options.keyOf;
    this.#reads = new ReadIndexSpans(ports.tracer);
    this.#elections = new ElectionSpans(ports.tracer, options.id);
  }

  /** True when no request is traced: `input` need not be called then. */
  get isIdle(): boolean {
    return this.#entries.size === 0 && this.#reads.isIdle;
  }

  /** True while a proposal has an open span. */
  isTraced(key: Key): boolean {
    return this.#entries.has(key);
  }

  /** Traces a proposal that is about to be stepped: `raft.propose`, `raft.replicate` for each peer, and `raft.commit`. */
  proposed(key: Key, parent: SpanContext): void {
    if (this.#entries.has(key) || this.#entries.size >= tracedMax) return;
    this.#entries.set(key, new EntrySpans(this.#tracer, parent));
  }

  /**
   * The open `raft.replicate` or `raft.forward` span of a proposal that leaves for `peer`. A driver sends it along with
   * the message, as the parent for that member's spans.
   */
  entryContext(key: Key, peer: MemberId): SpanContext | undefined {
    return this.#entries.get(key)?.contextFor(peer);
  }

  /** The driver gives a proposal up. @param errorType becomes `error.type`. */
  dropped(key: Key, errorType: string): void {
    this.#entries.get(key)?.abandon(errorType);
    this.#entries.delete(key);
  }

  /**
   * Traces a ReadIndex request that is about to be stepped: one `raft.read-index` for each read that shares it.
   * @param from the member that has sent it, when it came as a message.
   */
  readRequested(context: Uint8Array, parents: readonly SpanContext[], from?: MemberId): void {
    this.#reads.requested(context, parents, { "raft.peer": from?.toString(16) });
  }

  /** The spans of a ReadIndex request. A driver sends them along with its message, as parents for the leader's spans. */
  readContexts(context: Uint8Array): readonly SpanContext[] {
    return this.#reads.contextsOf(context);
  }

  /** Traces a read that `RaftNode.singleVoterReadIndex` has allowed without a request. */
  traceSingleVoterRead(parent: SpanContext, index: LogIndex): void {
    this.#reads.start(parent, { "raft.index": index }).end();
  }

  /** The `raft.election` span with which this member became the leader of that term, for other spans to link to. */
  electionContext(term: Term): SpanContext | undefined {
    const { lastWon } = this.#elections;
    return lastWon?.term === term ? lastWon.context : undefined;
  }

  /** An input is about to be stepped. */
  input(input: RaftInput): void {
    if (this.isIdle) return;
    if (input.kind === "tick") {
      this.#reads.ticked(ticksMax);
      for (const [key, spans] of this.#entries) if (++spans.age > ticksMax) this.dropped(key, "raft/no-response");
    } else if (input.kind === "message" && input.message.kind === "append-response") {
      const { index, rejection } = input.message;
      if (rejection === undefined) this.#each((spans) => spans.acknowledged(input.from, index));
    }
  }

  /** A `Ready` has been taken, and none of its messages has been sent yet. */
  ready(ready: Ready): void {
    for (const event of ready.events) this.#elections.recordEvent(event);
    if (this.isIdle) return;
    for (const event of ready.events) if (event.kind === "entries-replaced") this.#recordEvent(event);
    for (const entry of ready.persist?.entries ?? []) this.#find(entry)?.appended(entry);
    for (const envelope of ready.sendNow) this.sending(envelope);
    for (const envelope of ready.sendAfterPersist) this.sending(envelope);
    for (const event of ready.events) if (event.kind !== "entries-replaced") this.#recordEvent(event);
    const last: Entry | undefined = ready.committed.at(-1);
    if (last !== undefined) this.#each((spans) => spans.committed(last.index, undefined));
    for (const { context, index } of ready.readStates) this.#reads.end(context, { "raft.index": index });
    for (const fault of ready.refused) {
      if (fault.code === "raft/read-dropped") this.#reads.end(fault.context, { "error.type": fault.code });
    }
  }

  /** A message is about to be sent. `ready` calls this for those of a `Ready`, and a driver for those that it makes itself. */
  sending({ to, message }: Envelope): void {
    if (message.kind === "append") for (const entry of message.entries) this.#find(entry)?.sent(entry, to);
    else if (message.kind === "propose")
      for (const entry of message.entries) this.#find(entry)?.forwarded(to, this.#options);
    else if (message.kind === "read-index-response") this.#reads.end(message.context, { "raft.index": message.index });
  }

  /** Ends all open spans, so that they are exported. */
  stop(): void {
    this.#elections.end("stopped");
    this.#reads.abandon("raft/stopped");
    this.#each((spans) => spans.abandon("raft/stopped"));
  }

  #recordEvent(event: RaftEvent): void {
    if (event.kind === "commit-advanced") this.#each((spans) => spans.committed(event.commit, event.by));
    else if (event.kind === "entries-replaced") this.#each((spans) => spans.replaced(event.from));
    else if (event.kind === "leader-changed") this.#reads.abandon("raft/leader-changed");
  }

  #find(entry: ProposedEntry): EntrySpans | undefined {
    return this.#entries.size === 0 ? undefined : this.#entries.get(this.#keyOf(entry));
  }

  /** Visits the spans of every traced proposal, and forgets the proposals whose spans have all ended. */
  #each(visit: (spans: EntrySpans) => void): void {
    for (const [key, spans] of this.#entries) {
      visit(spans);
      if (spans.isDone) this.#entries.delete(key);
    }
  }
}
