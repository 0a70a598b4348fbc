import { TraceFlags, trace } from "@opentelemetry/api";
import type { MemberId, SpanContext } from "@quorate/common";
import { equalBytes } from "@quorate/common/internal";
import { globalTracer } from "@quorate/common/internal/tracing";
import { encodeConfChange } from "../codec/conf-change-codec.js";
import type { RaftFault } from "../raft-error.js";
import type { RaftInput } from "../raft-input.js";
import type { Ready } from "../ready.js";
import { RaftSpans } from "./raft-spans.js";

/** Traced proposals that are not in the local log yet. Further ones get no spans. */
const pendingMax = 1000;

/**
 * Feeds `RaftSpans` for a node whose caller does not do so itself. Proposals and reads become children of the active
 * span.
 * The node knows no request IDs, so a proposal is recognized by its bytes when it reaches the local log.
 */
export class ActiveSpans {
  readonly #spans: RaftSpans<Uint8Array>;
  /** From the data of a log entry to that of its proposal, which is the key of its spans. */
  readonly #keys = new WeakMap<Uint8Array, Uint8Array>();
  /** The data of the traced proposals that have not reached the local log yet. */
  #pending: Uint8Array[] = [];

  constructor(id: MemberId) {
    const tracer = globalTracer("@quorate/raft");
    this.#spans = new RaftSpans({ id, keyOf: ({ data }) => this.#keys.get(data) ?? data }, { tracer });
  }

  /** Called after `RaftNode.step`. @param appended the number of entries that the input added to the log. */
  stepped(input: RaftInput, fault: RaftFault | undefined, appended: number): void {
    this.#spans.input(input);
    const parent = trace.getActiveSpan()?.spanContext();
    if (parent === undefined || (parent.traceFlags & TraceFlags.SAMPLED) === 0) return;
    if (input.kind === "read-index") this.#spans.readRequested(input.context, [parent]);
    else if (input.kind === "propose") this.#proposed(input.data, parent, fault);
    else if (input.kind === "propose-conf-change") this.#proposed(encodeConfChange(input.change), parent, fault);
    else if (input.kind === "propose-batch") {
      for (const [at, { data }] of input.proposals.entries())
        this.#proposed(data, parent, at < appended ? undefined : fault);
    }
  }

  ready(ready: Ready): void {
    if (this.#pending.length > 0) {
      this.#pending = this.#pending.filter((key) => this.#spans.isTraced(key));
      for (const { data } of ready.persist?.entries ?? []) {
        const at = this.#pending.findIndex((key) => equalBytes(key, data));
        if (at >= 0) this.#keys.set(data, this.#pending.splice(at, 1)[0] as Uint8Array);
      }
    }
    this.#spans.ready(ready);
  }

  #proposed(data: Uint8Array, parent: SpanContext, fault: RaftFault | undefined): void {
    if (this.#pending.length >= pendingMax) return;
    this.#spans.proposed(data, parent);
    if (fault === undefined) this.#pending.push(data);
    else this.#spans.dropped(data, fault.code);
  }
}
