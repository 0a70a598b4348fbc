import type { MemberId } from "@quorate/common";
import { microseconds } from "@quorate/core/tracing";
import { TraceSpan } from "@quorate/proto/internal";
import { type MemberSpans, type SpanRecord, findSpan } from "./entry-spans.js";
import type { RetainedRequest } from "./retained-request.js";

/** Returns a member's display name. */
export type NameOf = (member: MemberId) => string;

/**
 * The spans of a request at all members, arranged as in a verbose trace. For a forwarded write, the leader's spans are
 * children of the follower's `core.propose`. The followers' spans are children of the leader's `core.replicate`.
 */
export function spansOf(request: RetainedRequest, self: MemberId, nameOf: NameOf): TraceSpan[] {
  const tree = new SpanTree(request, nameOf);
  addRequest(tree, request, self, { readIndex: "core.read-index", range: "core.range", addWrite });
  return tree.spans;
}

/**
 * Adds the request's own span, its time in the queue, its stages and its steps, which are the calls that the member has
 * made to itself for a lock or an election.
 * @param style the span names and the layout of a write, which differ between a verbose and an exported trace.
 */
export function addRequest(
  tree: SpanTree,
  request: RetainedRequest,
  self: MemberId,
  style: { readIndex: string; range: string; addWrite: typeof addWrite },
  parent = "",
): void {
  const { work, queued, startMs, endMs } = request;
  const root = tree.add(parent, self, { name: request.path.slice(1), startMs, endMs });
  if (queued !== undefined) {
    const facts = [{ name: "queue.total_ms", value: queued.totalMs.toFixed(1) }];
    tree.add(root, self, { name: "core.queue", startMs: queued.startMs, endMs: queued.endMs, facts });
  }
  if (work.kind === "read") {
    const { isLinearizable, isTxn, servedMs } = work;
    const readIndexEndMs = Math.min(servedMs ?? endMs, queued?.startMs ?? endMs);
    if (isLinearizable) tree.add(root, self, { name: style.readIndex, startMs, endMs: readIndexEndMs });
    const name = isTxn ? "core.read-txn" : style.range;
    if (servedMs !== undefined) tree.add(root, self, { name, startMs: servedMs, endMs });
  }
  if (work.kind === "write") style.addWrite(tree, root, request, self);
  for (const step of request.steps ?? []) addRequest(tree, step, self, style, root);
}

function addWrite(
  tree: SpanTree,
  root: string,
  { memberSpans, startMs, endMs }: RetainedRequest,
  self: MemberId,
): void {
  const own = memberSpans.find(({ member }) => member === self);
  const leader = memberSpans.find(({ isLeader }) => isLeader);
  const proposed = findSpan(own, own?.isLeader === true ? "core.propose" : "core.sync");
  const applied = findSpan(own, "core.apply");
  const facts = proposed?.facts ?? [];
  const proposedMs = Math.min(proposed?.endMs ?? endMs, applied?.startMs ?? endMs);
  const propose = tree.add(root, self, { name: "core.propose", startMs, endMs: proposedMs, facts });
  let leaderParent = root;
  if (leader !== undefined && leader !== own) {
    tree.addNamed(propose, leader, "core.propose");
    addApply(tree, propose, leader);
    leaderParent = propose;
  }
  const replicate = leader === undefined ? undefined : tree.addNamed(leaderParent, leader, "core.replicate");
  for (const part of memberSpans) {
    if (part.isLeader) continue;
    const parent = replicate ?? propose;
    for (const name of ["core.receive", "core.sync", "core.acknowledge"]) tree.addNamed(parent, part, name);
    if (part !== own) addApply(tree, parent, part);
  }
  if (own !== undefined) addApply(tree, root, own);
}

export function addApply(tree: SpanTree, parent: string, part: MemberSpans): void {
  const apply = tree.addNamed(parent, part, "core.apply");
  if (apply !== undefined) tree.addNamed(apply, part, "core.watch");
}

export class SpanTree {
  readonly #request: RetainedRequest;
  readonly #nameOf: NameOf;
  readonly #spans: TraceSpan[] = [];

  constructor(request: RetainedRequest, nameOf: NameOf) {
    this.#request = request;
    this.#nameOf = nameOf;
  }

  /** The spans in depth-first order, with siblings ordered by their start. */
  get spans(): TraceSpan[] {
    const below = Map.groupBy(this.#spans, ({ parentId }) => parentId);
    const inOrder = (parent: string): TraceSpan[] =>
      (below.get(parent) ?? [])
        .sort((a, b) => Number(a.offsetUs - b.offsetUs))
        .flatMap((span) => [span, ...inOrder(span.id)]);
    return inOrder("");
  }

  /** @returns the id of the span. */
  add(parentId: string, member: MemberId, { name, startMs, endMs, facts = [] }: SpanRecord): string {
    const id = (this.#spans.length + 1).toString(16).padStart(16, "0");
    const span = TraceSpan.create({
      id,
      parentId,
      name,
      memberId: member,
      memberName: this.#nameOf(member),
      offsetUs: microseconds(startMs - this.#request.startMs),
      durationUs: microseconds(Math.max(0, (endMs ?? this.#request.endMs) - startMs)),
      open: endMs === undefined,
      attributes: [...facts],
    });
    this.#spans.push(span);
    return id;
  }

  /** Adds the span of this name from one member's spans (`part`). @returns its ID, or undefined if there is none. */
  addNamed(parent: string, part: MemberSpans, name: string): string | undefined {
    const spanRecord = findSpan(part, name);
    return spanRecord && this.add(parent, part.member, spanRecord);
  }
}
