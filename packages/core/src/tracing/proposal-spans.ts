import { type Context, ROOT_CONTEXT, type Span, type SpanContext, type Tracer, trace } from "@opentelemetry/api";
import type { Clock, LogIndex, MemberId } from "@quorate/common";
import type { Committed, LargeCommit } from "@quorate/mvcc";
import { decodeConfChange, type Entry, type RaftInput, type RaftMessage, RaftSpans, type Ready } from "@quorate/raft";
import { viewEntry } from "@quorate/state-machine";
import { readConfChange } from "../wire/conf-change-id.js";
import { FollowerSpans } from "./follower-spans.js";
import type { InternalOperation } from "./internal-operations.js";
import type { TracedEntries } from "./traced-entries.js";
import { startPastWait } from "./wait-span.js";
import type { WaitingRequest } from "./waiting-request.js";
import { isSampled } from "./sampled.js";
import { type VerboseTracer, withoutVerboseSpans } from "./verbose-spans.js";

/** The spans of one entry, from its arrival in the core until it is applied. */
type TracedEntry = {
  readonly key: Key;
  readonly parent: Context;
  readonly propose: Span;
  /** The root span of an internal proposal. It ends when the entry is applied. */
  readonly root: Span | undefined;
  /** Open from the moment the entry first leaves for a follower until a quorum has it. */
  replicate: Span | undefined;
  /** When it was proposed, on the wall clock. */
  readonly sinceMs: number;
  /** When this member learned of its commit, on the wall clock. */
  committedMs: number | undefined;
  index: number;
  isPersisted: boolean;
};

/** A request's serial, or `proposer/serial` for the request of another member. */
type Key = number | string;

const noLinks: readonly SpanContext[] = [];

/** Requests traced at once. With more, the oldest are not traced any further. */
const tracedMax = 10_000;

/** Nobody reports the loss of an internal or abandoned proposal, so one that is not committed by then is dropped. */
const lostAfterMs = 60_000;

/** A traced entry while it is applied. */
export interface ApplySpan {
  /** The span of the apply, for the store to link its flush to. */
  readonly context: SpanContext;
  /** The span of the call, if this member responds to it. */
  readonly call: SpanContext | undefined;
  /** @param outcome the error code of a rejected entry, or its changes. */
  end(outcome: { fault: string } | { committed: Committed | LargeCommit | undefined }): void;
}

/**
 * Traces the requests that go through the log. Only sampled requests cost anything: for the others, each hook finds an
 * empty map and returns.
 *
 * docs/tracing.md shows the tree of a put. Raft, the WAL and the store make most of it; this class
 * gives them their parents, carries trace contexts between members, and adds `core.wait-applied` and
 * `core.apply`. With a verbose tracer, which is for spans that repeat those of the packages, it also adds
 * `core.propose`, `core.replicate` and the spans of `FollowerSpans`, which then are the parents of the WAL's and the
 * other members' spans.
 */
export class ProposalSpans {
  /** Creates Raft's spans. */
  readonly raft: RaftSpans<Key> | undefined;
  readonly entries: TracedEntries;
  /** When the driver last took a `Ready` while a request was traced, on the wall clock. Raft's spans end then. */
  readyMs = 0;
  #commit = 0;
  #leaderChangedMs = 0;
  readonly #tracer: Tracer | undefined;
  readonly #verbose: VerboseTracer;
  readonly #bySerial = new Map<Key, TracedEntry>();
  readonly #byIndex = new Map<number, TracedEntry>();
  readonly #follower: FollowerSpans | undefined;
  readonly #proposer: number;
  readonly #clock: Pick<Clock, "wallMs">;

  /** @param options `proposer`: the number that this member puts into its request ids. */
  constructor(
    tracer: Tracer | undefined,
    options: {
      proposer: number;
      clock: Pick<Clock, "wallMs">;
      verboseTracer?: VerboseTracer | undefined;
      entries: TracedEntries;
    },
    raft?: { id: MemberId; tracer: Tracer | undefined },
  ) {
    const keyOf = (entry: Pick<Entry, "kind" | "data">): Key => this.#keyOf(entry);
    const hasForwardSpan = options.verboseTracer === undefined;
    this.raft = raft?.tracer && new RaftSpans({ id: raft.id, keyOf, hasForwardSpan }, { tracer: raft.tracer });
    this.#tracer = tracer;
    this.#verbose = options.verboseTracer ?? withoutVerboseSpans;
    this.#follower = tracer && new FollowerSpans(this.#verbose);
    this.#proposer = options.proposer;
    this.entries = options.entries;
    this.#clock = options.clock;
  }

  /** True when no entry is traced right now. */
  get isIdle(): boolean {
    return this.#bySerial.size === 0 && this.#follower?.isIdle !== false && this.raft?.isIdle !== false;
  }

  /** This member's own requests that are not committed yet. */
  get waitingRequests(): WaitingRequest[] {
    return [...this.#bySerial.values()].filter(
      ({ key, committedMs }) => typeof key === "number" && committedMs === undefined,
    );
  }

  /** These inputs are about to be stepped. */
  stepping(inputs: readonly RaftInput[]): void {
    if (this.#bySerial.size > 0 && inputs.some(({ kind }) => kind === "tick")) this.#dropLost();
    if (this.raft === undefined || this.raft.isIdle) return;
    for (const input of inputs) this.raft.input(input);
  }

  /** The driver has taken this `Ready`. */
  ready(ready: Ready): void {
    if (this.#tracer !== undefined && !this.isIdle) this.readyMs = this.#clock.wallMs();
    this.raft?.ready(ready);
  }

  stop(): void {
    for (const [key, { root }] of this.#bySerial) if (root !== undefined) this.dropped(key, "raft/stopped");
    this.raft?.stop();
  }

  /**
   * Entries are about to leave for another member.
   * @returns the spans they belong to, by position, or undefined when none is traced.
   */
  sending(message: RaftMessage, to: MemberId): ReadonlyMap<number, SpanContext> | undefined {
    if (this.#tracer === undefined) return undefined;
    if (message.kind === "read-index" && !this.isIdle) {
      const contexts = this.raft?.readContexts(message.context) ?? [];
      return contexts.length === 0 ? undefined : new Map(contexts.entries());
    }
    if (message.kind !== "append" && message.kind !== "propose") return undefined;
    // A follower that is behind gets entries after their commit, and its watchers belong to their traces too.
    const firstIndex = message.kind === "append" ? message.entries[0]?.index : undefined;
    const isLate = firstIndex !== undefined && firstIndex <= this.entries.newestIndex;
    if (this.#bySerial.size === 0 && !isLate) return undefined;
    let traces: Map<number, SpanContext> | undefined;
    for (let position = 0; position < message.entries.length; position++) {
      const entry = message.entries[position] as Pick<Entry, "kind" | "data">;
      const traced = this.#bySerial.size === 0 ? undefined : this.#bySerial.get(this.#keyOf(entry));
      const late = isLate ? this.entries.requestOf(firstIndex + position) : undefined;
      const parent = traced === undefined ? late : this.#remoteParentOf(traced, message.kind, to);
      if (parent === undefined) continue;
      traces ??= new Map();
      traces.set(position, parent);
    }
    return traces;
  }

  /** Entries have come from another member, with the spans they belong to. */
  received(from: MemberId, message: RaftMessage, traces: ReadonlyMap<number, SpanContext>): void {
    if (this.#tracer === undefined) return;
    if (message.kind === "append") return this.#follower?.received(from, message.entries, traces);
    if (message.kind === "read-index") return this.raft?.readRequested(message.context, [...traces.values()], from);
    if (message.kind !== "propose") return;
    for (const [position, context] of traces) {
      const entry = message.entries[position];
      const key = entry === undefined ? -1 : this.#keyOf(entry);
      if (typeof key === "string" && isSampled(context)) {
        this.#propose(key, trace.setSpanContext(ROOT_CONTEXT, context), undefined);
      }
    }
  }

  /**
   * A quorum has the entries up to here.
   * @param by on a leader, the member whose acknowledgement completed the quorum.
   */
  committed(commit: LogIndex, by: MemberId | undefined): void {
    this.#commit = commit;
    if (this.isIdle) return;
    this.#follower?.committed(commit);
    for (const [index, traced] of this.#byIndex) {
      if (index > commit || traced.committedMs !== undefined) continue;
      traced.committedMs = this.readyMs;
      if (by !== undefined) traced.replicate?.setAttribute("raft.quorum.member", by.toString(16));
      traced.replicate?.end();
      if (typeof traced.key !== "string") continue;
      endPropose(traced);
      this.#take(traced.key); // The proposer responds to the client. This member only applies the entry.
      this.#follower?.willApply(index, traced.parent);
      this.entries.set(index, { request: contextOf(traced.parent) });
    }
  }

  /** All messages of the current `Ready` have been passed to the network. */
  sent(): void {
    this.#follower?.sent();
  }

  /** Another member leads: entries of other members that are not stored here yet may never be. */
  leaderChanged(): void {
    if (this.#bySerial.size > 0) this.#leaderChangedMs = this.#clock.wallMs();
    this.#follower?.clear();
    for (const key of [...this.#bySerial.keys()]) if (typeof key === "string") this.dropped(key, "core/leader-changed");
  }

  /** A request is about to be proposed; most have no caller that is traced. */
  proposed(serial: number, caller: SpanContext | undefined): void {
    if (caller === undefined || !isSampled(caller)) return;
    this.#propose(serial, trace.setSpanContext(ROOT_CONTEXT, caller), undefined);
  }

  /** A request was lost with its leader. The spans of that attempt end, and those of the next one begin. */
  proposedAgain(serial: number): void {
    const traced = this.#bySerial.get(serial);
    if (traced === undefined) return;
    const { parent, index, sinceMs } = traced;
    // Raft's spans end when the entry is overwritten, but only an applied entry of the new term proves it lost.
    if (index !== 0) {
      const ports = { clock: this.#clock, tracer: this.#tracer };
      startPastWait(ports, "core.wait-applied", contextOf(parent), Math.max(sinceMs, this.#leaderChangedMs))?.end();
    }
    this.dropped(serial, "core/leader-changed");
    this.#propose(serial, parent, undefined);
  }

  /** These entries go back to the member that has forwarded them, because it may have checked outdated permissions. */
  returned(entries: readonly Pick<Entry, "kind" | "data">[]): void {
    for (const entry of entries) this.dropped(this.#keyOf(entry), "core/permissions-changed");
  }

  /** An internal request is about to be proposed, under a span from `start`. */
  proposedInternal(serial: number, root: Span): void {
    if (root.isRecording()) this.#propose(serial, trace.setSpan(ROOT_CONTEXT, root), root);
    else root.end();
  }

  /** Entries are on their way to the disk. @returns the spans that the sync should link to. */
  persisting(entries: readonly Entry[]): readonly SpanContext[] {
    if (this.isIdle) return noLinks;
    const links: SpanContext[] = [];
    this.#follower?.persisting(entries, links);
    if (this.#bySerial.size === 0) return links;
    for (const entry of entries) {
      const traced = this.#bySerial.get(this.#keyOf(entry));
      if (traced === undefined) continue;
      traced.index = entry.index;
      if (entry.index <= this.#commit && typeof traced.key === "number") traced.committedMs = this.readyMs;
      traced.propose.setAttribute("raft.index", entry.index).setAttribute("raft.term", entry.term);
      this.#byIndex.set(entry.index, traced);
      // A forwarded entry has come back from the leader, and its write belongs to the replication.
      if (this.#follower?.isTracking(entry) !== true) links.push(traced.propose.spanContext());
    }
    return links;
  }

  /** The entries are on disk. */
  persisted(entries: readonly Entry[]): void {
    if (this.isIdle) return;
    this.#follower?.persisted(entries);
    if (this.#byIndex.size === 0) return;
    for (const entry of entries) {
      const traced = this.#byIndex.get(entry.index);
      if (traced !== undefined) endPropose(traced);
    }
  }

  /**
   * An entry is being applied.
   * @param serial of the request, if this member responds to it.
   * @returns undefined when it is not traced.
   */
  applying(index: LogIndex, serial: number | undefined): ApplySpan | undefined {
    if (this.#tracer === undefined || this.isIdle) return undefined;
    // The parent span of an entry that belongs to another member's trace.
    const followed = this.#follower?.applying(index);
    const traced = serial === undefined ? undefined : this.#take(serial);
    const parent = traced?.parent ?? followed;
    if (parent === undefined) return undefined;
    if (traced !== undefined) endPropose(traced);
    traced?.replicate?.end();
    if (traced !== undefined) this.#traceApplyWait(traced);
    const span = this.#tracer.startSpan("core.apply", { attributes: { "raft.index": index } }, parent);
    this.entries.set(index, { request: contextOf(parent), apply: span.spanContext() });
    return {
      context: span.spanContext(),
      call: traced && trace.getSpanContext(traced.parent),
      end: (outcome) => {
        if ("fault" in outcome) span.setAttribute("error.type", outcome.fault);
        else if (outcome.committed !== undefined) setCommitAttributes(span, outcome.committed);
        span.end();
        traced?.root?.end();
      },
    };
  }

  /** A request will not be applied here, because it was rejected or its caller has gone. */
  dropped(serial: Key, fault: string): void {
    this.raft?.dropped(serial, fault);
    const traced = this.#take(serial);
    if (traced === undefined) return;
    this.#traceApplyWait(traced);
    traced.replicate?.end();
    traced.propose.setAttribute("error.type", fault);
    endPropose(traced);
    traced.root?.setAttribute("error.type", fault).end();
  }

  /** The caller no longer waits for a request. If that is already applied, its remaining spans end by themselves. */
  cancelled(serial: number): void {
    if (this.#bySerial.has(serial)) this.dropped(serial, "server/deadline");
  }

  /** Starts the root span of an internal operation. */
  start({ name, attributes, causes = [] }: InternalOperation): Span | undefined {
    return this.#tracer?.startSpan(name, { root: true, attributes, links: causes.map((context) => ({ context })) });
  }

  #traceApplyWait({ parent, index, committedMs }: TracedEntry): void {
    if (committedMs === undefined) return;
    const ports = { clock: this.#clock, tracer: this.#tracer };
    const span = startPastWait(ports, "core.wait-applied", contextOf(parent), committedMs);
    if (span === undefined) return;
    this.entries.explainWait(span, committedMs);
    span.setAttribute("raft.index", index).end();
  }

  #dropLost(): void {
    const nowMs = this.#clock.wallMs();
    for (const [key, { sinceMs, committedMs }] of this.#bySerial) {
      if (nowMs - sinceMs < lostAfterMs) return;
      // A committed entry is never applied if a snapshot has covered it.
      if (committedMs === undefined || nowMs - committedMs >= 10 * lostAfterMs) this.dropped(key, "raft/no-response");
    }
  }

  #propose(key: Key, parent: Context, root: Span | undefined): void {
    if (this.#tracer === undefined) return;
    if (this.#bySerial.size >= tracedMax) this.dropped(this.#bySerial.keys().next().value as Key, "core/untraced");
    const propose = this.#verbose.startSpan("core.propose", {}, parent);
    this.raft?.proposed(key, contextOf(parent));
    const sinceMs = this.#clock.wallMs();
    this.#bySerial.set(key, {
      key,
      parent,
      propose,
      root,
      sinceMs,
      replicate: undefined,
      committedMs: undefined,
      index: 0,
      isPersisted: false,
    });
  }

  /** Returns the parent for the spans of the member that receives the entry. */
  #remoteParentOf(traced: TracedEntry, kind: "append" | "propose", to: MemberId): SpanContext {
    if (this.#verbose === withoutVerboseSpans) {
      return this.raft?.entryContext(traced.key, to) ?? traced.propose.spanContext();
    }
    if (kind === "propose") return traced.propose.spanContext();
    traced.replicate ??= this.#verbose.startSpan("core.replicate", {}, traced.parent);
    return traced.replicate.spanContext();
  }

  #keyOf(entry: Pick<Entry, "kind" | "data">): Key {
    if (entry.data.length === 0) return -1;
    const id =
      entry.kind === "normal" ? viewEntry(entry.data) : readConfChange(decodeConfChange(entry.kind, entry.data)).id;
    if (id === undefined) return -1;
    const { proposer, serial } = id;
    return proposer === this.#proposer ? serial : `${proposer}/${serial}`;
  }

  #take(serial: Key): TracedEntry | undefined {
    const traced = this.#bySerial.get(serial);
    if (traced === undefined) return undefined;
    this.#bySerial.delete(serial);
    this.#byIndex.delete(traced.index);
    return traced;
  }
}

function setCommitAttributes(span: Span, committed: Committed | LargeCommit): void {
  const changes = "changes" in committed ? committed.changes.length : committed.changeCount;
  span.setAttribute("mvcc.revision", committed.revision).setAttribute("mvcc.changes", changes);
}

function endPropose(traced: TracedEntry): void {
  if (traced.isPersisted) return;
  traced.isPersisted = true;
  traced.propose.end();
}

function contextOf(parent: Context): SpanContext {
  return trace.getSpanContext(parent) as SpanContext;
}
