import type { MemberId } from "@quorate/common";
import { TraceSpan } from "@quorate/proto";
import { microseconds } from "../../core/tracing/microseconds.js";
import { type MemberPart, type Piece, pieceNamed } from "./entry-part.js";
import type { KeptRequest } from "./kept-request.js";

/** Returns a member's display name. */
export type NameOf = (member: MemberId) => string;

/**
 * The spans of a request at all members, arranged as in a verbose trace. For a forwarded write, the leader's spans are
 * children of the follower's `core.propose`. The followers' spans are children of the leader's `core.replicate`.
 */
export function spansOf(request: KeptRequest, self: MemberId, nameOf: NameOf): TraceSpan[] {
  const tree = new SpanTree(request, nameOf);
  addRequest(tree, request, self, { readIndex: "core.read-index", range: "core.range", addWrite });
  return tree.spans;
}

/** Adds the request's own span, its time in the queue, its stages and its steps. */
export function addRequest(
  tree: SpanTree,
  request: KeptRequest,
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
    const allowedMs = Math.min(servedMs ?? endMs, queued?.startMs ?? endMs);
    if (isLinearizable) tree.add(root, self, { name: style.readIndex, startMs, endMs: allowedMs });
    const name = isTxn ? "core.read-txn" : style.range;
    if (servedMs !== undefined) tree.add(root, self, { name, startMs: servedMs, endMs });
  }
  if (work.kind === "write") style.addWrite(tree, root, request, self);
  for (const step of request.steps ?? []) addRequest(tree, step, self, style, root);
}

function addWrite(tree: SpanTree, root: string, { parts, startMs, endMs }: KeptRequest, self: MemberId): void {
  const own = parts.find(({ member }) => member === self);
  const leader = parts.find(({ isLeader }) => isLeader);
  const proposed = pieceNamed(own, own?.isLeader === true ? "core.propose" : "core.sync");
  const applied = pieceNamed(own, "core.apply");
  const facts = proposed?.facts ?? [];
  const proposedMs = Math.min(proposed?.endMs ?? endMs, applied?.startMs ?? endMs);
  const propose = tree.add(root, self, { name: "core.propose", startMs, endMs: proposedMs, facts });
  let place = root;
  if (leader !== undefined && leader !== own) {
    tree.addNamed(propose, leader, "core.propose");
    addApply(tree, propose, leader);
    place = propose;
  }
  const replicate = leader === undefined ? undefined : tree.addNamed(place, leader, "core.replicate");
  for (const part of parts) {
    if (part.isLeader) continue;
    const parent = replicate ?? propose;
    for (const name of ["core.receive", "core.sync", "core.acknowledge"]) tree.addNamed(parent, part, name);
    if (part !== own) addApply(tree, parent, part);
  }
  if (own !== undefined) addApply(tree, root, own);
}

export function addApply(tree: SpanTree, parent: string, part: MemberPart): void {
  const apply = tree.addNamed(parent, part, "core.apply");
  if (apply !== undefined) tree.addNamed(apply, part, "core.watch");
}

export class SpanTree {
  readonly #request: KeptRequest;
  readonly #nameOf: NameOf;
  readonly #spans: TraceSpan[] = [];

  constructor(request: KeptRequest, nameOf: NameOf) {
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
  add(parentId: string, member: MemberId, { name, startMs, endMs, facts = [] }: Piece): string {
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

  addNamed(parent: string, part: MemberPart, name: string): string | undefined {
    const piece = pieceNamed(part, name);
    return piece && this.add(parent, part.member, piece);
  }
}
